/** Networks, names and namespaces of a container. Pure. */
import { type Dns, isHostAddress, type PodNetwork, type PodTemplate } from '../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { type JsonMap, omitUnset } from '../../../../api/manifests/json.ts'
import { invalid } from '../../../../diagnostics/errors.ts'
import { shownName } from '../../networks/names.ts'
import type { Surroundings } from './surroundings.ts'

type Settings = Partial<PodTemplate>
type Namespace = NonNullable<PodTemplate['hostNamespaces']>[number]

/** The field that shares it with the node. */
const NAMESPACES: readonly (readonly [field: string, namespace: Namespace])[] = [
  ['NetworkMode', 'network'],
  ['PidMode', 'pid'],
  ['IpcMode', 'ipc'],
  ['UTSMode', 'uts'],
  ['UsernsMode', 'user'],
]
const HOST = 'host'
const NONE = 'none'
/** The network of containers that ask for no other. */
const USUAL = ['', 'default', 'bridge']

export const readNetworking = (
  body: DocumentReader,
  host: DocumentReader,
  { networkName, workloadName }: Surroundings,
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
        ...linksOf(body, host).map(text => linkOf(text, workloadName)),
        ...host.texts('ExtraHosts').map(hostOf),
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

/** `db`, `db:database`, `/db:/web/database` */
const linkOf = (
  text: string,
  workloadName: Surroundings['workloadName'],
): readonly [alias: string, workload: string] => {
  const [name = '', alias = name] = text.split(':')
  return [alias.slice(alias.lastIndexOf('/') + 1), workloadName(name)]
}

/** `db:10.0.0.1`, `db:fe80::1`. */
const hostOf = (text: string): readonly [name: string, address: string] => {
  const at = text.indexOf(':')
  const address = text.slice(at + 1).replace(/^\[|\]$/g, '')
  if (!isHostAddress(address)) throw invalid(`invalid IP address in add-host: "${address}"`)
  return [text.slice(0, at), address]
}

/** Null: the usual one, or that of the node. */
const readNetworks = (
  body: DocumentReader,
  mode: string,
  networkName: Surroundings['networkName'],
): readonly PodNetwork[] | null => {
  if (mode === NONE || body.flag('NetworkDisabled')) return []
  if (mode === HOST) return null
  const endpoints = body.map('NetworkingConfig').map('EndpointsConfig')
  const others = endpoints.names().filter(name => !USUAL.includes(name))
  const names = [...new Set([...(USUAL.includes(mode) ? [] : [mode]), ...others])]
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
      NetworkMode: networks?.length === 0 ? NONE : isPlain && first !== undefined && shownName(first.name),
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
        shownName(name),
        omitUnset({ Aliases: aliases }),
      ]),
    ),
  }
}
