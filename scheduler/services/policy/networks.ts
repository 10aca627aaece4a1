/**
 * Separate and internal networks as packet rules. They narrow what policies allow, whereas policies add to each other.
 *
 * A pod connects to others before the state has its address. So separate networks are deny lists, enforced at both ends: each pod's own rules
 * are installed before it starts. An internal network is an allow list, which has the unreported addresses of the nodes where members start.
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
/** After a node's gateway. */
const POD_ADDRESSES_MAX = 253
/** For one namespace on one node, beside the budget of its policies. Pods beyond it are closed. `steps`: networks and pods looked at. */
const NAMESPACE_BUDGET = { steps: 200_000, rules: 1_000, intervals: 50_000 } as const

type Budget = { -readonly [Name in keyof typeof NAMESPACE_BUDGET]: number }
type Rules = readonly Allowed[] | null
type Limits = { readonly from: Rules; readonly to: Rules }

type Known = {
  version: number
  /** All workloads with networks, by namespace and name. */
  readonly networked: Map<string, Map<string, WorkloadSpec>>
  readonly isolated: Set<string>
}

const knownOf = new WeakMap<State, Known>()

const follow = (state: State): Known => {
  const known: Known = knownOf.get(state) ?? { version: -1, networked: new Map(), isolated: new Set() }
  knownOf.set(state, known)
  const { networked, isolated } = known
  const names = () => [...networked.values()].flatMap(own => [...own.keys()])
  for (const name of writtenSince(state.workloads, known.version, names)) {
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
  known.version = versionOfRows(state.workloads)
  return known
}

/** The names of the workloads with separate or only internal networks. */
export const isolatedWorkloads = (state: State): ReadonlySet<string> => follow(state).isolated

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

/** The addresses that these pods have, or may have got without the state knowing yet. */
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

/** Everybody reaches these through a node anyway, and the rules see such connections with the client's address. */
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
  const [tcp = [], udp = []] = ['tcp', 'udp'].map(wanted =>
    mergeIntervals(
      ports.flatMap(({ protocol, container }) =>
        protocol === wanted && container > 0 ? single(container) : [],
      ),
    ),
  )
  return tcp.length + udp.length === 0 ? null : { tcp, udp }
}

/** Null: the namespace is beyond its budget. */
const resolveLimits = (state: State, spec: WorkloadSpec, budget: Budget): Limits | null => {
  if (budget.steps < 0) return null
  const own = new Set(podNetworks(spec).map(({ name }) => name))
  const others = [...(follow(state).networked.get(namespaceOf(spec.name))?.values() ?? [])]
  const isMember = (other: WorkloadSpec): boolean => podNetworks(other).some(({ name }) => own.has(name))
  for (const other of others)
    budget.steps -= podNetworks(other).length + (state.podsByWorkload.get(other.name)?.size ?? 0)
  if (budget.steps < 0) return null
  const podsOf = (specs: readonly WorkloadSpec[]) => specs.flatMap(({ name }) => podsOfWorkload(state, name))
  const everybodyTo = (ports: Ports | null): readonly Allowed[] =>
    ports === null ? [] : [{ peers: null, ports }]
  const published = everybodyTo(publishedPortsOf([spec]))
  if (isInternalOnly(podNetworks(spec))) {
    const members = { peers: possibleAddressesOf(state, podsOf(others.filter(isMember))), ports: null }
    // Other nodes answer DNS while this node's program restarts.
    const gateways = [...state.nodes.values()].flatMap(node => gatewayNumberOf(state, node)).map(single)
    return { from: [members, ...published], to: [members, { peers: mergeIntervals(gateways), ports: DNS }] }
  }
  const strangers = others.filter(other => hasSeparateNetworks(other) && !isMember(other))
  if (strangers.length === 0) return { from: null, to: null }
  const rest = { peers: subtractIntervals(EVERYWHERE, addressesOf(podsOf(strangers))), ports: null }
  // The rules of each stranger admit only its own published ports.
  return { from: [rest, ...published], to: [rest, ...everybodyTo(publishedPortsOf(strangers))] }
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

/** What both allow. `limits` has at most two entries. */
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

/** `pods`: those of one namespace on one node, oldest first. `policies`: what policies allow them. */
export const isolateNetworks = (
  state: State,
  pods: readonly Pod[],
  policies: readonly PodPolicy[],
): readonly PodPolicy[] => {
  const isolated = isolatedWorkloads(state)
  if (!pods.some(({ workload }) => isolated.has(workload))) return policies
  const budget: Budget = { ...NAMESPACE_BUDGET }
  const byPod = new Map(policies.map(policy => [policy.pod, policy]))
  /** Pods of one revision share their rules, which are charged once. Null: beyond the budget. */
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
