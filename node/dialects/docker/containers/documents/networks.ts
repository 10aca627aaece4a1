/** Translates a container's networks, DNS settings, links and host namespaces. Pure. */
import { type Dns, isHostAddress, type PodNetwork, type PodTemplate } from '../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { type JsonMap, omitUnset } from '../../../../api/manifests/json.ts'
import { invalid } from '../../../../diagnostics/errors.ts'
import { unescapeName } from '../../networks/names.ts'
import type { CreateContext } from './context.ts'

type Settings = Partial<PodTemplate>
type Namespace = NonNullable<PodTemplate['hostNamespaces']>[number]

/** The `HostConfig` field that shares each Linux namespace with the host. */
const NAMESPACES: readonly (readonly [field: string, namespace: Namespace])[] = [
  ['NetworkMode', 'network'],
  ['PidMode', 'pid'],
  ['IpcMode', 'ipc'],
  ['UTSMode', 'uts'],
  ['UsernsMode', 'user'],
]
const HOST = 'host'
const NONE = 'none'
/** Names of the default network. */
const DEFAULT_NAMES = ['', 'default', 'bridge']

export const readNetworking = (
  body: DocumentReader,
  host: DocumentReader,
  { networkName, workloadName }: CreateContext,
): Settings => {
  const shared = NAMESPACES.filter(([field]) => host.text(field, '') === HOST)
  const dns: Dns = omitUnset({
    servers: host.texts('Dns'),
    search: host.texts('DnsSearch'),
    options: host.texts('DnsOptions'),
  })
  const networks = readNetworks(body, host.text('NetworkMode', ''), networkName)
  return {
    ...omitUnset({
      hostNamespaces: shared.map(([, namespace]) => namespace),
      dns,
      hostAliases: Object.fromEntries([
        ...linksOf(body, host).map(text => parseLink(text, workloadName)),
        ...host.texts('ExtraHosts').map(parseHost),
      ]),
      sysctls: host.textMap('Sysctls'),
    }),
    ...(networks === null ? {} : { networks }),
  }
}

const linksOf = (body: DocumentReader, host: DocumentReader): readonly string[] => {
  const endpoints = body.map('NetworkingConfig').map('EndpointsConfig')
  return [...host.texts('Links'), ...endpoints.names().flatMap(name => endpoints.map(name).texts('Links'))]
}

/** Parses a link such as `db`, `db:database` or `/db:/web/database`. */
const parseLink = (
  text: string,
  workloadName: CreateContext['workloadName'],
): readonly [alias: string, workload: string] => {
  const [name = '', alias = name] = text.split(':')
  return [alias.slice(alias.lastIndexOf('/') + 1), workloadName(name)]
}

/** Parses an `ExtraHosts` entry such as `db:10.0.0.1` or `db:fe80::1`. */
const parseHost = (text: string): readonly [name: string, address: string] => {
  const at = text.indexOf(':')
  const address = text.slice(at + 1).replace(/^\[|\]$/g, '')
  if (!isHostAddress(address)) throw invalid(`invalid IP address in add-host: "${address}"`)
  return [text.slice(0, at), address]
}

/** Returns null for the default network and for the host network. */
const readNetworks = (
  body: DocumentReader,
  mode: string,
  networkName: CreateContext['networkName'],
): readonly PodNetwork[] | null => {
  if (mode === NONE || body.flag('NetworkDisabled')) return []
  if (mode === HOST) return null
  const endpoints = body.map('NetworkingConfig').map('EndpointsConfig')
  const others = endpoints.names().filter(name => !DEFAULT_NAMES.includes(name))
  const names = [...new Set([...(DEFAULT_NAMES.includes(mode) ? [] : [mode]), ...others])]
  const networks = names.map(name => ({
    name: networkName(name),
    aliases: endpoints.map(name).texts('Aliases'),
  }))
  return networks.length === 0 ? null : networks
}

export const writeNetworking = ({
  hostNamespaces = [],
  networks,
  dns = {},
  hostAliases = {},
  sysctls,
}: Settings): { readonly host: JsonMap; readonly endpoints: JsonMap } => {
  const shared = NAMESPACES.filter(([, namespace]) => hostNamespaces.includes(namespace))
  const aliases = Object.entries(hostAliases)
  const [first, more] = networks ?? []
  const isPlain = more === undefined && !first?.aliases.length
  return {
    host: omitUnset({
      NetworkMode: networks?.length === 0 ? NONE : isPlain && first !== undefined && unescapeName(first.name),
      ...Object.fromEntries(shared.map(([field]) => [field, HOST])),
      Dns: dns.servers,
      DnsSearch: dns.search,
      DnsOptions: dns.options,
      ExtraHosts: aliases.filter(([, address]) => isHostAddress(address)).map(entry => entry.join(':')),
      Links: aliases.filter(([, name]) => !isHostAddress(name)).map(([alias, name]) => `${name}:${alias}`),
      Sysctls: sysctls,
    }) as JsonMap,
    endpoints: Object.fromEntries(
      (isPlain ? [] : (networks ?? [])).map(({ name, aliases }) => [
        unescapeName(name),
        omitUnset({ Aliases: aliases }),
      ]),
    ),
  }
}
