/**
 * Enforces Docker-style network isolation as packet filter rules. Workloads with separate networks reach each other
 * only through a shared network. Pods with only internal networks reach only members of those networks. These rules
 * intersect with what network policies allow, whereas policies are additive.
 *
 * A pod can open connections before its address is in the replicated state. So separate networks use deny lists that
 * are enforced at both ends, and each pod's own rules are installed before it starts. An internal network uses an allow
 * list, which includes the unassigned addresses of the nodes on which members are starting.
 */
import { isEnded } from '../../model/lifecycle.ts'
import type { Pod } from '../../model/pod.ts'
import type { WorkloadSpec } from '../../model/workload.ts'
import { namespaceOf } from '../../names/namespace.ts'
import { gatewayOf, isLoopback, numberOfAddress } from '../../rules/network/ranges.ts'
import { hasSeparateNetworks, isInternalOnly, podNetworks } from '../../rules/workloads/pod-networks.ts'
import { versionOfRows, writtenSince } from '../../state/changes.ts'
import type { State } from '../../state/state.ts'
import { podsOfNode, podsOfWorkload } from '../../state/tables.ts'
import type { Allowed } from './allowed.ts'
import { type Interval, intersectIntervals, mergeIntervals, subtractIntervals } from './intervals.ts'
import type { Ports } from './parse.ts'
import type { PodPolicy } from './pod-policy.ts'

const EVERYWHERE: Interval = { first: 0, last: 2 ** 32 - 1 }
const DNS: Ports = { tcp: [{ first: 53, last: 53 }], udp: [{ first: 53, last: 53 }] }
/** The number of pod addresses that follow the gateway in a node's /24. */
const POD_ADDRESSES_MAX = 253
/**
 * Limits the cost of one namespace on one node, separately from the budget for its policies. Pods beyond the budget
 * fail closed. `steps` counts the networks and pods that are examined.
 */
const NAMESPACE_BUDGET = { steps: 200_000, rules: 1_000, intervals: 50_000 } as const

type Budget = { -readonly [Name in keyof typeof NAMESPACE_BUDGET]: number }
type Rules = readonly Allowed[] | null
type Limits = { readonly from: Rules; readonly to: Rules }

type Cache = {
  version: number
  /** The specs of all workloads with networks, by namespace and name. */
  readonly networked: Map<string, Map<string, WorkloadSpec>>
  readonly isolated: Set<string>
}

const caches = new WeakMap<State, Cache>()

const refreshCache = (state: State): Cache => {
  const cache: Cache = caches.get(state) ?? { version: -1, networked: new Map(), isolated: new Set() }
  caches.set(state, cache)
  const { networked, isolated } = cache
  const names = () => [...networked.values()].flatMap(own => [...own.keys()])
  for (const name of writtenSince(state.workloads, cache.version, names)) {
    const [spec, namespace] = [state.workloads.get(name)?.spec, namespaceOf(name)]
    isolated.delete(name)
    if (spec === undefined || podNetworks(spec).length === 0) {
      if (networked.get(namespace)?.delete(name) && networked.get(namespace)?.size === 0)
        networked.delete(namespace)
      continue
    }
    networked.set(namespace, (networked.get(namespace) ?? new Map()).set(name, spec))
    if (hasSeparateNetworks(spec) || isInternalOnly(podNetworks(spec))) isolated.add(name)
  }
  cache.version = versionOfRows(state.workloads)
  return cache
}

/** Returns the names of the workloads that have separate networks, or only internal networks. */
export const isolatedWorkloads = (state: State): ReadonlySet<string> => refreshCache(state).isolated

const single = (number: number): Interval => ({ first: number, last: number })

const addressesOf = (pods: readonly Pod[]): readonly Interval[] =>
  pods
    .flatMap(({ address, state }) =>
      address === undefined || isEnded(state) ? [] : numberOfAddress(address),
    )
    .filter(number => !Number.isNaN(number))
    .map(single)

const gatewayNumberOf = (
  { cluster }: State,
  node: { readonly number?: number } | undefined,
): readonly number[] =>
  cluster?.network === undefined || node?.number === undefined
    ? []
    : [numberOfAddress(gatewayOf(cluster.network, node.number))]

/**
 * Returns the addresses of these pods. For a starting pod whose address is not reported yet, includes all unassigned
 * addresses of its node.
 */
const possibleAddressesOf = (state: State, pods: readonly Pod[]): readonly Interval[] => {
  const starting = pods.filter(
    pod => pod.address === undefined && !isEnded(pod.state) && pod.state !== 'running',
  )
  const unreported = [...new Set(starting.map(({ node }) => node))].flatMap(node =>
    gatewayNumberOf(state, state.nodes.get(node)).flatMap(gateway =>
      subtractIntervals(
        { first: gateway + 1, last: gateway + POD_ADDRESSES_MAX },
        addressesOf(podsOfNode(state, node)),
      ),
    ),
  )
  return mergeIntervals([...addressesOf(pods), ...unreported])
}

/**
 * Returns the container ports that are published on nodes, or null. They stay open to all peers, because any client can
 * reach them through a node, and the packet filter sees such connections with the client's address.
 */
const publishedPortsOf = (specs: readonly WorkloadSpec[]): Ports | null => {
  const ports = specs.flatMap(({ pod, service }) => {
    const open = (service?.ports ?? []).filter(({ nodePort }) => nodePort !== undefined)
    const declared = pod.containers
      .flatMap(container => container.ports)
      .filter(
        ({ name, internal, hostAddress }) =>
          (!internal && !isLoopback(hostAddress ?? '')) || open.some(({ targetPort }) => targetPort === name),
      )
    return [
      ...declared,
      ...open.map(({ protocol, targetPort }) => ({ protocol, container: Number(targetPort) })),
    ]
  })
  const [tcp = [], udp = []] = ['tcp', 'udp'].map(kind =>
    mergeIntervals(
      ports.flatMap(({ protocol, container }) =>
        protocol === kind && container > 0 ? single(container) : [],
      ),
    ),
  )
  return tcp.length + udp.length === 0 ? null : { tcp, udp }
}

/**
 * Computes the ingress and egress rules that a workload's networks impose. Returns null if the namespace has exceeded
 * its budget.
 */
const resolveLimits = (state: State, spec: WorkloadSpec, budget: Budget): Limits | null => {
  if (budget.steps < 0) return null
  const own = new Set(podNetworks(spec).map(({ name }) => name))
  const others = [...(refreshCache(state).networked.get(namespaceOf(spec.name))?.values() ?? [])]
  const isMember = (other: WorkloadSpec): boolean => podNetworks(other).some(({ name }) => own.has(name))
  for (const other of others)
    budget.steps -= podNetworks(other).length + (state.podsByWorkload.get(other.name)?.size ?? 0)
  if (budget.steps < 0) return null
  const podsOf = (specs: readonly WorkloadSpec[]) => specs.flatMap(({ name }) => podsOfWorkload(state, name))
  const allowAllTo = (ports: Ports | null): readonly Allowed[] =>
    ports === null ? [] : [{ peers: null, ports }]
  const published = allowAllTo(publishedPortsOf([spec]))
  if (isInternalOnly(podNetworks(spec))) {
    const members = { peers: possibleAddressesOf(state, podsOf(others.filter(isMember))), ports: null }
    // Allow DNS to every node, because other nodes serve DNS while the local daemon restarts.
    const gateways = [...state.nodes.values()].flatMap(node => gatewayNumberOf(state, node)).map(single)
    return { from: [members, ...published], to: [members, { peers: mergeIntervals(gateways), ports: DNS }] }
  }
  const nonMembers = others.filter(other => hasSeparateNetworks(other) && !isMember(other))
  if (nonMembers.length === 0) return { from: null, to: null }
  const rest = { peers: subtractIntervals(EVERYWHERE, addressesOf(podsOf(nonMembers))), ports: null }
  // Egress may allow the union of the published ports, because the ingress rules of each non-member admit only that
  // pod's own.
  return { from: [rest, ...published], to: [rest, ...allowAllTo(publishedPortsOf(nonMembers))] }
}

const intersect = <Value>(
  a: Value | null,
  b: Value | null,
  both: (a: Value, b: Value) => Value,
): Value | null => (a === null || b === null ? (a ?? b) : both(a, b))

const intersectPorts = (a: Ports, b: Ports): Ports => ({
  tcp: intersectIntervals(a.tcp, b.tcp),
  udp: intersectIntervals(a.udp, b.udp),
})

/** Intersects two rule lists. `limits` has at most two entries, which bounds the size of the result. */
const narrow = (rules: Rules, limits: Rules): Rules =>
  intersect(rules, limits, (a, b) =>
    a.flatMap(rule =>
      b.map(limit => ({
        peers: intersect(rule.peers, limit.peers, intersectIntervals),
        ports: intersect(rule.ports, limit.ports, intersectPorts),
      })),
    ),
  )

const charge = (budget: Budget, { from, to }: Limits): boolean => {
  for (const { peers, ports } of [...(from ?? []), ...(to ?? [])]) {
    const sets = ports === null ? [[]] : [ports.tcp, ports.udp].filter(set => set.length > 0)
    budget.rules -= sets.length
    for (const set of sets) budget.intervals -= set.length + (peers?.length ?? 0)
  }
  return budget.rules >= 0 && budget.intervals >= 0
}

/**
 * Restricts `policies`, which is what network policies allow each pod, by network isolation. `pods` are the pods of one
 * namespace on one node, oldest first.
 */
export const isolateNetworks = (
  state: State,
  pods: readonly Pod[],
  policies: readonly PodPolicy[],
): readonly PodPolicy[] => {
  const isolated = isolatedWorkloads(state)
  if (!pods.some(({ workload }) => isolated.has(workload))) return policies
  const budget: Budget = { ...NAMESPACE_BUDGET }
  const byPod = new Map(policies.map(policy => [policy.pod, policy]))
  /**
   * Pods of one revision share their rules, which are charged to the budget once. Null if the rules exceed the budget.
   */
  const shared = new Map<string, Limits | null>()
  const resolve = (spec: WorkloadSpec, policy: Limits): Limits | null => {
    const limits = budget.rules < 0 || budget.intervals < 0 ? null : resolveLimits(state, spec, budget)
    const narrowed = limits && { from: narrow(policy.from, limits.from), to: narrow(policy.to, limits.to) }
    return narrowed !== null && charge(budget, narrowed) ? narrowed : null
  }
  return pods.flatMap((row): readonly PodPolicy[] => {
    const [pod, spec] = [row.resumes ?? row.id, state.workloads.get(row.workload)?.spec]
    const own = byPod.get(pod)
    if (spec === undefined || !isolated.has(row.workload)) return own === undefined ? [] : [own]
    const policy = own ?? { pod, address: row.address ?? null, from: null, to: null }
    const key = `${row.workload} ${row.generation}`
    if (!shared.has(key)) shared.set(key, resolve(spec, policy))
    const rules = shared.get(key) ?? null
    if (rules === null)
      return [
        { ...policy, from: [], to: [], overLimit: [...(own?.overLimit ?? []), `workload/${row.workload}`] },
      ]
    return rules.from === null && rules.to === null ? [] : [{ ...policy, ...rules }]
  })
}
