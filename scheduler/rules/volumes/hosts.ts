/** Whether the pods of a volume group could run on another node. Standbys, promotions and moves prefer such nodes. */
import type { Resources } from '../../model/container.ts'
import type { Node } from '../../model/node.ts'
import type { Pod } from '../../model/pod.ts'
import type { WorkloadSpec } from '../../model/workload.ts'
import type { State } from '../../state/state.ts'
import { podsOfNode } from '../../state/tables.ts'
import { declaredPorts, fitsResources, reservedOn, resourceRequestsOf } from '../nodes/capacity.ts'
import { nodeMatcher } from '../nodes/match.ts'
import { repellingTaint } from '../nodes/taints.ts'
import { PodTopology } from '../pods/pod-topology.ts'
import type { VolumeGroup } from './groups.ts'
import { isFormerOwner } from './status.ts'

const specsOf = ({ users }: VolumeGroup): readonly WorkloadSpec[] => [...users.keys()].map(({ spec }) => spec)

/** Returns why the node is ruled out, as a predicate such as `is drained`. Null if it is not. */
export const findExclusion = (group: VolumeGroup, node: Node): string | null => {
  if (node.state !== 'alive') return node.state === 'dead' ? 'is dead' : 'has left the cluster'
  if (!node.schedulable) return 'is drained'
  if (node.diskProblem !== undefined) return 'has a disk problem'
  if (isFormerOwner(group.volumes, node.id)) return 'has diverged files that are not set aside yet'
  const spec = specsOf(group).find(
    one => !nodeMatcher(one)(node) || repellingTaint(node, one.place, ['no-schedule']),
  )
  return spec === undefined ? null : `does not match the constraints, tolerations or runtime of ${spec.name}`
}

/** Whether the node takes no new pods for a reason that usually passes. */
export const isUnavailable = ({ cordoned, stopped, stalled }: Node): boolean =>
  cordoned !== undefined || stopped !== undefined || stalled !== undefined

/** The resources that all pods of the group request. */
export const requestsOfGroup = ({ users }: VolumeGroup): Resources => {
  const sum = { cpuMillis: 0, memoryBytes: 0 }
  for (const [{ spec }, count] of users)
    for (const key of ['cpuMillis', 'memoryBytes'] as const)
      sum[key] += count * resourceRequestsOf(spec.pod)[key]
  return sum
}

/**
 * Returns a function that says why a node's current pods keep the group's pods away, or null if they do not. Pods of
 * lower priority do not count against capacity, because they would be preempted.
 */
export const buildConflictCheck = (state: State, group: VolumeGroup): ((node: Node) => string | null) => {
  const specs = specsOf(group)
  const requests = requestsOfGroup(group)
  const priority = Math.min(...specs.map(spec => spec.priority ?? 0))
  const isPreemptible = ({ workload }: Pod): boolean =>
    (state.workloads.get(workload)?.spec.priority ?? 0) < priority
  const ports = specs.flatMap(({ pod }) => declaredPorts(pod).map(({ port }) => port))
  const isRepelled = buildAntiAffinityCheck(state, group, specs)
  return node => {
    if (!fitsResources(node.capacity, reservedOn(state, node, isPreemptible), requests))
      return 'has too little free capacity for the pods'
    const pods = podsOfNode(state, node.id)
    const taken = pods
      .flatMap(pod => pod.ports)
      .find(({ host, protocol }) => ports.some(port => port.host === host && port.protocol === protocol))
    if (taken !== undefined) return `has no free port ${taken.host}`
    const full = specs.find(
      ({ name, place: { maxPerNode } }) =>
        maxPerNode !== null && pods.filter(({ workload }) => workload === name).length >= maxPerNode,
    )
    if (full !== undefined) return `runs as many pods of ${full.name} as maxPerNode allows`
    return isRepelled(node) ? 'is ruled out by an anti-affinity of the pods' : null
  }
}

const buildAntiAffinityCheck = (
  state: State,
  { owner }: VolumeGroup,
  specs: readonly WorkloadSpec[],
): ((node: Node) => boolean) => {
  const rules = specs.flatMap(({ name, place: { podAffinity = [] } }) =>
    podAffinity.filter(({ hard, atMost }) => hard && atMost !== undefined).map(rule => ({ name, rule })),
  )
  if (rules.length === 0) return () => false
  const nodes = [...state.nodes.values()]
  const topology = new PodTopology(state, nodes, new Map(nodes.map(({ id }, row) => [id, row])))
  return ({ id }) =>
    rules.some(({ name, rule }) => {
      const census = topology.censusOf(rule, name)
      const domain = census.domains[topology.rowOf.get(id)!]
      // Within the topology domain of their present node, the pods would only replace themselves.
      if (domain === undefined || domain === census.domains[topology.rowOf.get(owner) ?? -1]) return false
      return census.live(domain) > rule.atMost!
    })
}

/** Returns the item whose key is lowest, comparing the key's numbers in order. Ties go to the first item. */
export const pickLowest = <Item>(
  items: readonly Item[],
  keyOf: (item: Item) => readonly (number | boolean)[],
): Item | undefined => {
  let best: { readonly item: Item; readonly key: readonly number[] } | undefined
  for (const item of items) {
    const key = keyOf(item).map(Number)
    const position = key.findIndex((part, at) => part !== best?.key[at])
    if (best === undefined || (position >= 0 && key[position]! < best.key[position]!)) best = { item, key }
  }
  return best?.item
}
