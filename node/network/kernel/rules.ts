/** Which packet filter rules this node needs: the members, the services and the ports of its pods. Pure; `rules-text.ts` writes them. */
import { isIPv4 } from 'node:net'
import { isLoopback, namespaceOf, type ServiceView } from '../../../scheduler/index.ts'
import { isForKernel, type NetworkView, reachOf } from '../view.ts'
import { chainName, macOf, markOf } from './names.ts'
import { policyRulesOf } from './policy-rules.ts'
import { peersOf } from './tunnel-lines.ts'

type Destination = { readonly address: string; readonly port: number; readonly isOwn: boolean }

export type Rules = {
  readonly pods: string
  readonly services: string
  /** Of this node, like its gateway. */
  readonly subnet: string
  readonly gateway: string
  readonly isEncrypted: boolean
  /** This machine routed nothing before Tutti. It must not begin to route for others. */
  readonly isNewRouter: boolean
  /** Connections to pods of dead nodes are refused, also those that only wait: nothing else would lead them to another pod. */
  readonly refusesWaiting: boolean
  /** The kernel keeps connections apart by the node that they came by. */
  readonly hasZones: boolean
  /** Some pods of this node don't take connections from everybody, or don't reach everything. */
  readonly hasPolicies: boolean
  /** By name of the set or map, by element: the value, which is empty in a set. */
  readonly elements: Readonly<Record<SetName, ReadonlyMap<string, string>>>
  /** Each leads to the pods of one port of a service. */
  readonly chains: ReadonlyMap<string, string>
}

export const SETS = [
  'members',
  'ingress',
  'dead',
  'services',
  'published',
  'hosts',
  'hairpin',
  'staying',
  'guarded',
  'leaving',
] as const
export type SetName = (typeof SETS)[number]

export type RulesOptions = Pick<Rules, 'isNewRouter' | 'refusesWaiting' | 'hasZones'> & {
  /** Published ports that no other program of this machine has. */
  holds(port: number, protocol: 'tcp' | 'udp'): boolean
}

export const rulesOf = (
  view: NetworkView,
  { isNewRouter, refusesWaiting, hasZones, holds }: RulesOptions,
): Rules => {
  const { ranges, self, hostPorts, staying } = view
  const policies = policyRulesOf(view.policies)
  const peers = peersOf(view)
  const chains = new Map<string, string>()
  const services = new Map<string, string>()
  const published = new Map<string, string>()
  const fitsBudget = createBudget()
  for (const service of view.services)
    for (const { chain, rule, size, protocol, virtual, nodePort } of portRulesOf(view, service)) {
      const isPublished = nodePort !== null && holds(nodePort, protocol)
      if ((virtual === null && !isPublished) || !fitsBudget(service.name, size)) continue
      if (virtual !== null) services.set(virtual, `goto ${chain}`)
      if (isPublished) published.set(`${protocol} . ${nodePort}`, `goto ${chain}`)
      chains.set(chain, rule)
    }
  const ownPrefix = self.subnet.replace('0/24', '')
  const ownPods = view.pods
    .map(({ address }) => address)
    .filter(address => address.startsWith(ownPrefix) && isIPv4(address))
  return {
    pods: ranges.pods,
    services: ranges.services,
    subnet: self.subnet,
    gateway: self.gateway,
    isEncrypted: ranges.isEncrypted === true,
    isNewRouter,
    refusesWaiting,
    hasZones,
    hasPolicies: policies.chains.size > 0,
    chains: new Map([...chains, ...policies.chains]),
    elements: {
      members: new Map(peers.map(({ address }) => [address, ''])),
      ingress: new Map(peers.map(({ number }) => [macOf(number), markOf(number)])),
      dead: new Map(peers.filter(({ isAlive }) => !isAlive).map(({ subnet }) => [subnet, ''])),
      services,
      published,
      hosts: new Map(
        hostPorts
          .filter(port => isIPv4(self.address) && isServable(port) && isDestination(port.pod))
          .map(({ protocol, port, pod }) => [
            `${self.address} . ${protocol} . ${port}`,
            `${pod.address} . ${pod.port}`,
          ]),
      ),
      hairpin: new Map(ownPods.map(address => [`${address} . ${address}`, ''])),
      staying: new Map(staying.filter(address => isIPv4(address)).map(address => [address, ''])),
      guarded: policies.guarded,
      leaving: policies.leaving,
    },
  }
}

/** Values from the state are checked again before they become text, because earlier versions and other nodes have written them. */
const isPort = (port: number): boolean => Number.isInteger(port) && port >= 1 && port <= 65_535

const isServable = ({ protocol, port }: { readonly protocol: string; readonly port: number }): boolean =>
  (protocol === 'tcp' || protocol === 'udp') && isPort(port)

const isDestination = ({ address, port }: Pick<Destination, 'address' | 'port'>): boolean =>
  isIPv4(address) && !isLoopback(address) && isPort(port)

/** For the services of one namespace, so that no namespace can make the shared transaction time out. The proxy serves the rest. */
const NAMESPACE_PORTS_MAX = 4_000
const NAMESPACE_DESTINATIONS_MAX = 100_000

const createBudget = (): ((service: string, destinations: number) => boolean) => {
  const used = new Map<string, { ports: number; destinations: number }>()
  return (service, destinations) => {
    // A service of the node itself: see `ownService`.
    if (service.includes(' ')) return true
    const own = used.get(namespaceOf(service)) ?? { ports: 0, destinations: 0 }
    used.set(namespaceOf(service), own)
    if (own.ports >= NAMESPACE_PORTS_MAX || own.destinations + destinations > NAMESPACE_DESTINATIONS_MAX)
      return false
    own.ports += 1
    own.destinations += destinations
    return true
  }
}

type PortRule = {
  readonly chain: string
  readonly rule: string
  /** The number of destinations. */
  readonly size: number
  readonly protocol: 'tcp' | 'udp'
  /** Its element. Null: the service has no virtual address. */
  readonly virtual: string | null
  /** Null: the kernel can't forward from there. */
  readonly nodePort: number | null
}

/** The view of a service stays the same object as long as nothing changes in it, and a cluster may have thousands. */
const known = new WeakMap<ServiceView, { readonly reader: string; readonly rules: readonly PortRule[] }>()

const portRulesOf = (view: NetworkView, service: ServiceView): readonly PortRule[] => {
  const reader = `${view.self.id} ${view.self.network?.pods}`
  const former = known.get(service)
  if (former?.reader === reader) return former.rules
  const rules = isForKernel(service) ? service.ports.flatMap(port => portRuleOf(view, service, port)) : []
  known.set(service, { reader, rules })
  return rules
}

type ServedPort = ServiceView['ports'][number]

const portRuleOf = (view: NetworkView, service: ServiceView, port: ServedPort): readonly PortRule[] => {
  const { name, address, spec } = service
  const { protocol, nodePort } = port
  const places = destinationsOf(view, service, port)
  if (places.length === 0 || !isServable(port)) return []
  return [
    {
      chain: chainName('svc', `${name} ${port.name}`),
      rule: forwardRule(protocol, places, spec.sessionAffinityMs !== undefined),
      size: places.length,
      protocol,
      virtual: address === null || !isIPv4(address) ? null : `${address} . ${protocol} . ${port.port}`,
      nodePort: nodePort !== null && isPort(nodePort) && places.every(({ isOwn }) => isOwn) ? nodePort : null,
    },
  ]
}

/**
 * Where a port of a service leads. Empty: the proxy serves it, because no pod is ready, or because an address is one that the kernel does
 * not forward to.
 */
const destinationsOf = (
  view: NetworkView,
  { spec }: ServiceView,
  { endpoints }: ServedPort,
): readonly Destination[] => {
  const places = endpoints
    .filter(({ node }) => spec.localOnly !== true || node === view.self.id)
    .flatMap(endpoint => {
      const place = reachOf(view, endpoint)
      return place === null ? [] : [{ ...place, isOwn: place === endpoint.own }]
    })
  return places.every(isDestination) ? places : []
}

/** All nodes choose the same pod for a client that is to stay with one. */
const AFFINITY_SEED = '0x7701'

const forwardRule = (
  protocol: 'tcp' | 'udp',
  places: readonly Destination[],
  hasAffinity: boolean,
): string => {
  const choice = hasAffinity
    ? `jhash ip saddr mod ${places.length} seed ${AFFINITY_SEED}`
    : `numgen random mod ${places.length}`
  const map = places.map(({ address, port }, position) => `${position} : ${address} . ${port}`)
  return `meta l4proto ${protocol} dnat ip to ${choice} map { ${map.join(', ')} }`
}

const NO_ELEMENTS: ReadonlyMap<string, string> = new Map()

/** Has one of each kind, to find out whether a kernel takes them. */
export const SAMPLE: Rules = {
  pods: '10.80.0.0/14',
  services: '10.84.0.0/16',
  subnet: '10.80.1.0/24',
  gateway: '10.80.1.1',
  isEncrypted: false,
  isNewRouter: true,
  refusesWaiting: true,
  hasZones: true,
  hasPolicies: true,
  elements: {
    members: NO_ELEMENTS,
    ingress: new Map([[macOf(1), markOf(1)]]),
    dead: NO_ELEMENTS,
    services: new Map([['10.84.0.1 . tcp . 80', 'goto svc-1']]),
    published: NO_ELEMENTS,
    hosts: new Map([['10.84.0.1 . tcp . 80', '10.80.1.2 . 80']]),
    hairpin: NO_ELEMENTS,
    staying: NO_ELEMENTS,
    guarded: new Map([['10.80.1.2', 'jump policy-1']]),
    leaving: NO_ELEMENTS,
  },
  chains: new Map([
    ['svc-1', forwardRule('tcp', [{ address: '10.80.1.2', port: 80, isOwn: true }], true)],
    ['policy-1', 'ip saddr { 10.80.1.3 } tcp dport 80 return\nreject with icmp type admin-prohibited'],
  ]),
}
