/** The files of a pod with an address of its own that name hosts, as engines write them for the networks that they make. */
import { hostname } from 'node:os'
import type { Dns } from '../../../../scheduler/index.ts'
import type { PodPlace } from '../../pod-network.ts'
import type { MountedFile, PodSandbox } from '../../pod-sandbox.ts'

/** Each is mounted at its name in `/etc`. */
const NAMES = ['hosts', 'hostname', 'resolv.conf'] as const
const MODE = 0o644
const LOCAL = `127.0.0.1\tlocalhost
::1\tlocalhost ip6-localhost ip6-loopback
fe00::\tip6-localnet
ff00::\tip6-mcastprefix
ff02::1\tip6-allnodes
ff02::2\tip6-allrouters
`
export const nameFilesOf = (settings: PodSandbox, place: PodPlace): readonly MountedFile[] => {
  const aliases = Object.entries(aliasesIn(place, settings)).map(
    ([name, address]) => [name === settings.hostname ? namesOf(settings) : name, address] as const,
  )
  const texts = {
    hosts: `${LOCAL}${aliases.map(([name, address]) => `${address}\t${name}\n`).join('')}`,
    hostname: `${hasOwnName(settings) ? settings.hostname : hostname()}\n`,
    'resolv.conf': resolverText(dnsOf(place, settings.dns)),
  }
  return NAMES.map(name => ({ name, bytes: Buffer.from(texts[name]), mode: MODE }))
}

/** The whole name comes first: `hostname -f` tells the first one of the line. */
const namesOf = ({ hostname, fullHostname }: PodSandbox): string => {
  if (fullHostname === undefined) return hostname
  return `${fullHostname} ${hostname === fullHostname ? hostname.replace(/\..*$/, '') : hostname}`
}

/** `directory`: with the files. */
export const nameMounts = (directory: string) =>
  NAMES.map(name => ({ Type: 'bind' as const, Source: `${directory}/${name}`, Target: `/etc/${name}` }))

/** As in the engine's own networks: programs look up the name of their host, and `host-gateway` is the machine. */
export const aliasesIn = (
  { address, gateway }: PodPlace,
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

const resolverText = ({ servers = [], search = [], options = [] }: Dns): string => {
  const domains = search.filter(domain => domain !== NO_SEARCH)
  return [
    ...(domains.length === 0 ? [] : [`search ${domains.join(' ')}`]),
    ...servers.map(server => `nameserver ${server}`),
    ...(options.length === 0 ? [] : [`options ${options.join(' ')}`]),
  ]
    .map(line => `${line}\n`)
    .join('')
}

/** Keeps an engine from adding the domains of its machine. */
const NO_SEARCH = '.'

/**
 * The name servers know from the asker's address what a short name means. The second one is silent only when its node is. Without
 * `ndots:0`, `web` would first be asked for as `web.2` in a pod with the host name `db.2`: its resolver finds no line `search`.
 */
export const dnsOf = ({ dns: servers }: PodPlace, wanted: Dns = {}): Dns => ({
  servers,
  search: [NO_SEARCH],
  options: wanted.search === undefined ? ['timeout:1', 'ndots:0'] : ['timeout:1'],
  ...wanted,
})
