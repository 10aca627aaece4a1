/**
 * Chooses the standbys of a volume group. The choice is stable, because a new standby must copy all files. It is
 * make-before-break: a standby that is replaced keeps its copy until its successors have theirs.
 */
import type { Node, NodeId } from '../model/node.ts'
import { hashText } from '../primitives/hash.ts'
import { probationLeftMs } from '../rules/nodes/probation.ts'
import { regionOf } from '../rules/nodes/region.ts'
import { staleAfterMs } from '../rules/volumes/alerts.ts'
import { groupCopyOf, standbyNodesOf, type VolumeGroup } from '../rules/volumes/groups.ts'
import { buildConflictCheck, findExclusion, isUnavailable, pickLowest } from '../rules/volumes/hosts.ts'
import { isFormerOwner } from '../rules/volumes/status.ts'
import { isPlainVolume } from '../rules/workloads/volume-policies.ts'
import type { State } from '../state/state.ts'

/** A standby whose attempts have failed for this long is replaced, if another node is available. */
const FAILING_MS_MAX = 300_000
/** Includes the standbys that are being replaced. Those with the oldest copies are dropped first. */
const STANDBYS_MAX = 8

export type StandbyChoice = { readonly standbys: readonly NodeId[]; readonly problem?: string }

type Moment = {
  readonly state: State
  readonly nowMs: number
  /** The number of groups of which each node is a standby. */
  readonly load: ReadonlyMap<NodeId, number>
}

/** Requires that the group's node is alive. */
export const chooseStandbys = (moment: Moment, group: VolumeGroup): StandbyChoice => {
  const { state, nowMs } = moment
  const wanted = group.replicas - 1
  if (wanted === 0) return { standbys: [] }
  const current = standbyNodesOf(group).filter(
    id =>
      id !== group.owner &&
      !isFormerOwner(group.volumes, id) &&
      (state.nodes.get(id)?.state ?? 'left') !== 'left',
  )
  const uncopyable = group.volumes.find(({ spec }) => !isPlainVolume(spec))
  if (uncopyable !== undefined)
    return {
      standbys: current,
      problem: `its pods also mount volume ${uncopyable.spec.name}, which has mount options and cannot be copied`,
    }
  const findConflict = buildConflictCheck(state, group)
  const chosen = pickNodes(moment, group, current, findConflict)
  const isFresh = ({ id }: Node): boolean =>
    nowMs - (groupCopyOf(group, id)?.asOfMs ?? Number.NEGATIVE_INFINITY) <= staleAfterMs(group)
  const isComplete = chosen.length === wanted && chosen.every(isFresh)
  const ids = chosen.map(({ id }) => id)
  const retained = (isComplete ? [] : current)
    // The record of a failure is retained too. Without it, the node would be chosen again at once.
    .filter(id => !ids.includes(id) && entriesOf(group, id).some(({ copy, error }) => copy ?? error))
    .sort((a, b) => (groupCopyOf(group, b)?.asOfMs ?? 0) - (groupCopyOf(group, a)?.asOfMs ?? 0))
  const all = [...ids, ...retained].slice(0, STANDBYS_MAX)
  const standbys = [...current.filter(id => all.includes(id)), ...all.filter(id => !current.includes(id))]
  const crowded = chosen.find(node => findConflict(node) !== null)
  if (chosen.length < wanted) return { standbys, problem: explainShortage(state, group, chosen) }
  return crowded
    ? { standbys, problem: `its standby ${crowded.name} ${findConflict(crowded)}` }
    : { standbys }
}

const entriesOf = ({ volumes }: VolumeGroup, id: NodeId) =>
  volumes.flatMap(({ status }) => status?.standbys.filter(({ node }) => node === id) ?? [])

const zoneKeyOf = (node: Node): string => `${regionOf(node) ?? ''}/${node.labels.zone ?? ''}`

const pickNodes = (
  { state, nowMs, load }: Moment,
  group: VolumeGroup,
  current: readonly NodeId[],
  findConflict: (node: Node) => string | null,
): readonly Node[] => {
  const owner = state.nodes.get(group.owner)!
  const candidates = [...state.nodes.values()].filter(
    node =>
      node !== owner &&
      findExclusion(group, node) === null &&
      (current.includes(node.id) || !isUnavailable(node)),
  )
  const chosen: Node[] = []
  const keyOf = (node: Node): readonly (number | boolean)[] => [
    entriesOf(group, node.id).some(({ failingSinceMs = nowMs }) => nowMs - failingSinceMs > FAILING_MS_MAX),
    node.cordoned === true || findConflict(node) !== null,
    [owner, ...chosen].filter(other => zoneKeyOf(other) === zoneKeyOf(node)).length,
    groupCopyOf(group, node.id) === null,
    current.includes(node.id) ? current.indexOf(node.id) : STANDBYS_MAX,
    probationLeftMs(node, nowMs) > 0,
    regionOf(node) !== regionOf(owner),
    load.get(node.id) ?? 0,
    hashText(`${group.volumes[0]!.spec.name} ${node.id}`, 0),
  ]
  while (chosen.length < group.replicas - 1) {
    const next = pickLowest(
      candidates.filter(node => !chosen.includes(node)),
      keyOf,
    )
    if (next === undefined) break
    chosen.push(next)
  }
  return chosen
}

const NAMED_MAX = 3

const explainShortage = (state: State, group: VolumeGroup, chosen: readonly Node[]): string => {
  const reasons = [...state.nodes.values()]
    .filter(node => node.id !== group.owner && node.state !== 'left' && !chosen.includes(node))
    .slice(0, NAMED_MAX)
    .map(node => `${node.name} ${findExclusion(group, node) ?? 'takes no new pods'}`)
  const why = reasons.length === 0 ? 'the cluster has no other node' : reasons.join('; ')
  return `only ${chosen.length + 1} of ${group.replicas} replicas have a node: ${why}`
}
