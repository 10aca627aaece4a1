/** Resolves the selectors and named ports of a network policy rule to IP addresses and port numbers. */
import type { Labels } from '../../model/meta.ts'
import type { Pod } from '../../model/pod.ts'
import { isTemplate } from '../../model/slots.ts'
import { bareName, inNamespace, namespaceOf } from '../../names/namespace.ts'
import { numberOfAddress } from '../../rules/network/ranges.ts'
import { revisionOf } from '../../rules/pods/replacement.ts'
import { ONE_OFF_LABEL } from '../../rules/workloads/one-off.ts'
import type { State } from '../../state/state.ts'
import { namedPodsOf } from '../named-pods.ts'
import { WORKLOAD_LABEL } from '../selected.ts'
import { containsNumber, type Interval, mergeIntervals } from './intervals.ts'
import type { ParsedRule, Ports, Protocol } from './parse.ts'
import { NAMESPACE_LABEL } from './policy-cache.ts'

/** A resolved rule: it allows connections with any of these peers, to any of these ports. */
export type Allowed = {
  /** Merged intervals of IPv4 addresses. Null allows all peers. */
  readonly peers: readonly Interval[] | null
  /** Null allows all ports. */
  readonly ports: Ports | null
}

/** The attributes of a pod that policies can match. */
export type PodTraits = {
  readonly namespace: string
  readonly labels: Labels
  readonly ports: readonly {
    readonly name: string
    readonly protocol: Protocol
    readonly container: number
  }[]
}

/** The pods of one revision of a workload, so that each selector is evaluated once for all of them. */
export type PeerGroup = PodTraits & { readonly namespaceLabels: Labels; readonly addresses: Interval[] }

export type PodRevision = Pick<Pod, 'workload' | 'generation'>

export const revisionKey = ({ workload, generation }: PodRevision): string => `${workload} ${generation}`

/** Policies treat a run, such as `backup-7`, as its job template, because users cannot know its name in advance. */
const policyNameOf = (workloads: State['workloads'], name: string): string => {
  const owner = workloads.get(name)?.owner
  const spec = owner?.startsWith('workload/')
    ? workloads.get(owner.slice('workload/'.length))?.spec
    : undefined
  const isRun = spec !== undefined && isTemplate(spec) && namespaceOf(spec.name) === namespaceOf(name)
  return bareName(isRun ? spec.name : name)
}

export const traitsOf = ({ workloads }: State, { workload, generation }: PodRevision): PodTraits => {
  const template = revisionOf(workloads.get(workload), generation)?.pod
  const namespace = namespaceOf(workload)
  // A one-off command (`tutti run --like`) lacks the labels of the workload that it copies, so that no service selects
  // it. Policies still treat it as that workload.
  const like = template?.labels[ONE_OFF_LABEL]
  const model = like ? workloads.get(inNamespace(namespace, like))?.spec : undefined
  return {
    namespace,
    labels: {
      [WORKLOAD_LABEL]: policyNameOf(workloads, model?.name ?? workload),
      ...(model?.pod ?? template)?.labels,
    },
    ports: template?.containers.flatMap(({ ports }) => ports) ?? [],
  }
}

/** Groups all pods of the cluster that have an IP address by workload revision. */
export const groupPeers = (state: State): readonly PeerGroup[] => {
  const groups = new Map<string, PeerGroup>()
  for (const { pod, address } of namedPodsOf(state)) {
    const [row, number] = [state.pods.get(pod), numberOfAddress(address)]
    if (row === undefined || Number.isNaN(number)) continue
    const group = groups.get(revisionKey(row)) ?? emptyGroup(state, traitsOf(state, row))
    groups.set(revisionKey(row), group)
    group.addresses.push({ first: number, last: number })
  }
  return [...groups.values()]
}

export const emptyGroup = ({ objects }: State, traits: PodTraits): PeerGroup => ({
  ...traits,
  namespaceLabels: {
    ...objects.get(`namespaces/${traits.namespace}`)?.spec.labels,
    [NAMESPACE_LABEL]: traits.namespace,
  },
  addresses: [],
})

export type RuleContext = {
  /** The pod that the rule applies to. */
  readonly pod: PodTraits
  readonly direction: 'from' | 'to'
  readonly groups: readonly PeerGroup[]
}

/** Omits results with no peer or no port, because they allow nothing. */
export const resolveRule = (rule: ParsedRule, context: RuleContext): readonly Allowed[] => {
  const { pod, direction, groups } = context
  const selected = new Set(groups.filter(group => isSelected(rule, pod.namespace, group)))
  const addresses = [...selected].flatMap(group => group.addresses)
  const ranges = rule.peers?.ranges ?? null
  const peers = ranges === null || addresses.length === 0 ? ranges : mergeIntervals([...ranges, ...addresses])
  const all =
    direction === 'from'
      ? [{ peers, ports: rule.ports && withNamedPorts(rule.ports, rule, pod) }]
      : [{ peers, ports: rule.ports }, ...resolveNamedDestinations(rule, groups, selected)]
  return all.filter(
    ({ peers, ports }) => peers?.length !== 0 && (ports === null || ports.tcp.length + ports.udp.length > 0),
  )
}

const isSelected = ({ peers }: ParsedRule, namespace: string, group: PeerGroup): boolean =>
  peers?.selectors.some(
    ({ pods, namespaces }) =>
      (namespaces === null ? group.namespace === namespace : namespaces(group.namespaceLabels)) &&
      pods(group.labels),
  ) === true

const NO_PORTS: Ports = { tcp: [], udp: [] }

const withNamedPorts = (ports: Ports, { namedPorts }: ParsedRule, pod: PodTraits): Ports => {
  const found = pod.ports.filter(
    port =>
      port.container > 0 &&
      namedPorts.some(({ name, protocol }) => name === port.name && protocol === port.protocol),
  )
  if (found.length === 0) return ports
  const merge = (protocol: Protocol): readonly Interval[] =>
    mergeIntervals([
      ...ports[protocol],
      ...found.flatMap(port =>
        port.protocol === protocol ? { first: port.container, last: port.container } : [],
      ),
    ])
  return { tcp: merge('tcp'), udp: merge('udp') }
}

/**
 * Resolves the named ports of an egress rule. A name can map to a different number on each destination pod, and allows
 * that number only on that pod.
 */
const resolveNamedDestinations = (
  rule: ParsedRule,
  groups: readonly PeerGroup[],
  selected: ReadonlySet<PeerGroup>,
): readonly Allowed[] => {
  if (rule.namedPorts.length === 0) return []
  const found = groups.flatMap(group => {
    const ports = withNamedPorts(NO_PORTS, rule, group)
    if (ports === NO_PORTS) return []
    const peers = group.addresses.filter(
      ({ first }) => rule.peers === null || selected.has(group) || containsNumber(rule.peers.ranges, first),
    )
    return [{ peers, ports }]
  })
  return [...Map.groupBy(found, ({ ports }) => JSON.stringify(ports)).values()].map(same => ({
    peers: mergeIntervals(same.flatMap(({ peers }) => peers)),
    ports: same[0]!.ports,
  }))
}
