/**
 * Generates hosts, hostname and resolv.conf for a pod with its own IP, in the form that engines write for their own
 * networks.
 */
import { hostname } from 'node:os'
import type { Dns } from '../../../../scheduler/index.ts'
import type { PodIp } from '../../pod-network.ts'
import type { MountedFile, PodSandbox } from '../../pod-sandbox.ts'

/** Each file is mounted under its name in `/etc`. */
const NAMES = ['hosts', 'hostname', 'resolv.conf'] as const
const MODE = 0o644
const LOCAL = `127.0.0.1\tlocalhost
::1\tlocalhost ip6-localhost ip6-loopback
fe00::\tip6-localnet
ff00::\tip6-mcastprefix
ff02::1\tip6-allnodes
ff02::2\tip6-allrouters
`
export const nameFilesOf = (settings: PodSandbox, ip: PodIp): readonly MountedFile[] => {
  const aliases = Object.entries(aliasesIn(ip, settings)).map(
    ([name, address]) => [name === settings.hostname ? namesOf(settings) : name, address] as const,
  )
  const contents = {
    hosts: `${LOCAL}${aliases.map(([name, address]) => `${address}\t${name}\n`).join('')}`,
    hostname: `${hasOwnName(settings) ? settings.hostname : hostname()}\n`,
    'resolv.conf': formatResolvConf(dnsOf(ip, settings.dns)),
  }
  return NAMES.map(name => ({ name, bytes: Buffer.from(contents[name]), mode: MODE }))
}

/** The FQDN comes first, because `hostname -f` prints the first name on the line. */
const namesOf = ({ hostname, fullHostname }: PodSandbox): string => {
  if (fullHostname === undefined) return hostname
  return `${fullHostname} ${hostname === fullHostname ? hostname.replace(/\..*$/, '') : hostname}`
}

/** `directory` contains the generated files. */
export const nameMounts = (directory: string) =>
  NAMES.map(name => ({ Type: 'bind' as const, Source: `${directory}/${name}`, Target: `/etc/${name}` }))

/**
 * The entries of /etc/hosts, as in the engine's own networks: the pod's hostname resolves, and `host-gateway` means the
 * node.
 */
export const aliasesIn = (
  { address, gateway }: PodIp,
  settings: PodSandbox,
): Readonly<Record<string, string>> => ({
  ...(hasOwnName(settings) ? { [settings.hostname]: address } : {}),
  ...Object.fromEntries(
    Object.entries(settings.hostAliases ?? {}).map(([name, alias]) => [
      name,
      alias === 'host-gateway' ? gateway : alias,
    ]),
  ),
})

const hasOwnName = ({ hostNamespaces = [] }: PodSandbox): boolean => !hostNamespaces.includes('uts')

const formatResolvConf = ({ servers = [], search = [], options = [] }: Dns): string => {
  const domains = search.filter(domain => domain !== NO_SEARCH)
  return [
    ...(domains.length === 0 ? [] : [`search ${domains.join(' ')}`]),
    ...servers.map(server => `nameserver ${server}`),
    ...(options.length === 0 ? [] : [`options ${options.join(' ')}`]),
  ]
    .map(line => `${line}\n`)
    .join('')
}

/** This search domain stops the engine from adding its host's search domains. */
const NO_SEARCH = '.'

/**
 * The pod's resolver settings. No search domains are needed, because the cluster's DNS servers resolve short names by
 * the client's address. The second server fails only if its node is down. Without `ndots:0`, a pod with the hostname
 * `db.2` would first query `web` as `web.2`, because a resolver without a `search` line uses the hostname's domain.
 */
export const dnsOf = ({ dns: servers }: PodIp, custom: Dns = {}): Dns => ({
  servers,
  search: [NO_SEARCH],
  options: custom.search === undefined ? ['timeout:1', 'ndots:0'] : ['timeout:1'],
  ...custom,
})
