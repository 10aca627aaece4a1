/** Parses the networks of a Compose project, and each service's DNS aliases in them. Pure. */
import { classifyNetworkOptions } from '../../../node/api/manifests/network-options.ts'
import { NAMELESS_NETWORK, type PodNetwork } from '../../../scheduler/index.ts'
import { isTree, type Tree, type TreeReader } from './values.ts'

const DEFAULT = 'default'
/**
 * Network names that are reserved by the cluster or by Docker's API, or are invalid there. They get the prefix
 * `network.`.
 */
const RESERVED = new RegExp(`^(?:${NAMELESS_NETWORK}|host|none|ingress|docker_gwbridge)$|^[._-]`)

export type ProjectNetworks = {
  /** The networks by their keys in the file. Two keys with the same `name` refer to one network. */
  readonly declared: ReadonlyMap<string, Omit<PodNetwork, 'aliases'>>
  /** Whether the services must be isolated: they use several networks, or an internal network. */
  readonly isSeparated: boolean
}

const nameOfKey = (key: string): string => (RESERVED.test(key) ? `network.${key}` : key)

const keysOf = (networks: unknown): readonly string[] => {
  const keys = isTree(networks) ? Object.keys(networks) : []
  return keys.length === 0 ? [DEFAULT] : keys
}

/** `services` are the services in active profiles. */
export const readNetworks = (
  readers: readonly (readonly [string, TreeReader])[],
  services: readonly unknown[],
): ProjectNetworks => {
  const declared = new Map<string, Omit<PodNetwork, 'aliases'>>()
  const byName = new Map<string | null, Omit<PodNetwork, 'aliases'>>()
  for (const [key, reader] of readers) {
    for (const field of ['driver', 'labels', 'attachable', 'ipam', 'enable_ipv4', 'enable_ipv6'])
      reader.value(field)
    if (isTree(reader.value('external')) || reader.flag('external') === true)
      reader.warn('external', 'has no effect: services of other projects are found as SERVICE.PROJECT')
    const { refused } = { refused: null, ...classifyNetworkOptions(reader.pairs('driver_opts')) }
    if (refused !== null) reader.refuse('driver_opts', `is not supported: ${refused}`)
    const name = reader.text('name')
    const own = {
      name: nameOfKey(key),
      ...(reader.flag('internal') === true ? { internal: true as const } : {}),
    }
    if (name !== null && !byName.has(name)) byName.set(name, own)
    declared.set(key, byName.get(name) ?? own)
    reader.end()
  }
  const used = services
    .filter(isTree)
    .filter(({ network_mode: mode }) => !/^(?:host|none|service:.*)$/.test(String(mode)))
    .flatMap(({ networks }) => keysOf(networks).map(key => declared.get(key) ?? { name: nameOfKey(key) }))
  const isSeparated =
    new Set(used.map(({ name }) => name)).size > 1 || used.some(network => 'internal' in network)
  return { declared, isSeparated }
}

export type ServiceNetworks = {
  /**
   * The networks for the pod template: a single network with all aliases. Earlier Tutti versions stored this form, and
   * changing it would replace the pods.
   */
  readonly merged: readonly PodNetwork[]
  /** The real networks, for the workload's `networks` field, which takes precedence over the pod template. */
  readonly separate: readonly PodNetwork[]
}

/** `linked`: the aliases that other services give this service through `links`. */
export const networksOf = (
  service: TreeReader,
  { declared }: ProjectNetworks,
  linked: readonly string[],
): ServiceNetworks => {
  const container = service.text('container_name')
  const section = service.map('networks')
  const entries = keysOf(service.value('networks') as Tree | null).map(key => {
    const settings = section?.map(key)
    const aliases = settings?.texts('aliases') ?? []
    for (const field of ['priority', 'gw_priority', 'interface_name', 'driver_opts']) settings?.value(field)
    for (const field of ['ipv4_address', 'ipv6_address', 'link_local_ips', 'mac_address'])
      if (settings != null && settings.value(field) !== null)
        settings.warn(field, 'has no effect: pods have no fixed addresses')
    settings?.end()
    return { network: declared.get(key) ?? { name: nameOfKey(key) }, aliases }
  })
  const namesIn = (own: typeof entries): readonly string[] => [
    ...new Set([
      ...(container === null ? [] : [container]),
      ...own.flatMap(({ aliases }) => aliases),
      ...linked,
    ]),
  ]
  return {
    merged: [{ name: DEFAULT, aliases: namesIn(entries) }],
    separate: [...Map.groupBy(entries, ({ network }) => network)].map(([network, own]) => ({
      ...network,
      aliases: namesIn(own),
    })),
  }
}
