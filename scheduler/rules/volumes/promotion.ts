/**
 * Volume failover: which standby copy is promoted when a volume's node dies, or why its pods wait. The leader acts on
 * the result, and `tutti explain` shows it.
 */
import type { Node } from '../../model/node.ts'
import { isDormant } from '../../model/slots.ts'
import type { VolumeCopy } from '../../model/volume.ts'
import { VOLUME_KIND } from '../../objects/kinds.ts'
import type { State } from '../../state/state.ts'
import { slotKey } from '../../state/tables.ts'
import { silenceNeededMs } from '../pods/lease.ts'
import { spanOf } from '../workloads/batch-phrases.ts'
import { findWriters, writtenUntilMs } from './fencing.ts'
import { findVolumeGroup, groupCopyOf, standbyNodesOf, type VolumeGroup } from './groups.ts'
import { buildConflictCheck, findExclusion } from './hosts.ts'
import { nodeNameOf } from './status.ts'

export type Promotion = {
  readonly node: Node
  readonly copy: VolumeCopy
  /** The longest period of writes that promoting the copy may lose. */
  readonly lossMs: number
  /** Why the group's pods could not run on the node now, such as `is drained`. Null if they could. */
  readonly obstacle: string | null
}

/** Lists the standbys that have a copy of the whole group, newest copy first. */
export const listPromotions = (state: State, group: VolumeGroup, nowMs: number): readonly Promotion[] => {
  const untilMs = writtenUntilMs(state, group.volumes, nowMs)
  const findConflict = buildConflictCheck(state, group)
  return standbyNodesOf(group)
    .flatMap(id => {
      const node = state.nodes.get(id)
      const copy = groupCopyOf(group, id)
      if (node === undefined || node.state === 'left' || copy === null) return []
      const obstacle = findExclusion(group, node) ?? (node.cordoned ? 'is cordoned' : findConflict(node))
      return [{ node, copy, lossMs: Math.max(0, untilMs - copy.asOfMs), obstacle }]
    })
    .sort((a, b) => b.copy.asOfMs - a.copy.asOfMs)
}

export type Failover =
  | { readonly type: 'promote'; readonly promotion: Promotion }
  /** `reason` may be stored, so it does not change with time. */
  | { readonly type: 'wait'; readonly reason: string }

/** Decides for a group whose node is not alive. Returns null if the group has no standbys, and requires none. */
export const decideFailover = (state: State, group: VolumeGroup, nowMs: number): Failover | null => {
  const { volumes, owner, maxDataLossMs } = group
  const promotions = listPromotions(state, group, nowMs)
  if (promotions.length === 0 && group.replicas === 1) return null
  const wait = (reason: string): Failover => ({ type: 'wait', reason })
  if (promotions.length === 0) return wait('no standby has a complete copy, so it waits for that node')
  const newest = promotions.find(({ node }) => node.state === 'alive')
  if (newest === undefined)
    return wait(`its standby ${promotions[0]!.node.name} is dead too, so it waits for either node`)
  const manual = (why: string, flags = ''): Failover =>
    wait(
      `${why}. To start on the copy on ${newest.node.name}: tutti volume promote ${volumes[0]!.spec.name}${flags}`,
    )
  const { leased, fenced, unleased } = findWriters(state, volumes)
  const node = state.nodes.get(owner)
  if (unleased[0] !== undefined)
    return manual(
      `${slotKey(unleased[0].workload, unleased[0].slot)} has no lease, and may still write there`,
      ' --force',
    )
  if (node?.state !== 'dead') return manual('there is no automatic failover from a removed node')
  if (volumes.some(({ status }) => status?.pending?.type === 'restore'))
    return manual('a failover would undo its restore')
  if (maxDataLossMs === null) return manual('without maxDataLoss there is no automatic failover')
  if (![...group.users].some(([one, count]) => count > 0 && one.spec.kind !== 'global' && !isDormant(one)))
    return manual('no running workload requires a failover')
  if (newest.lossMs > maxDataLossMs)
    return manual(
      `a failover may lose ${spanOf(newest.lossMs)} of writes, and maxDataLoss is ${spanOf(maxDataLossMs)}`,
    )
  const promotion = promotions.find(({ obstacle, lossMs }) => obstacle === null && lossMs <= maxDataLossMs)
  if (promotion === undefined) return manual(`its standby ${newest.node.name} ${newest.obstacle}`)
  const neededMs = Math.max(0, ...[...leased, ...fenced].map(pod => silenceNeededMs(state, pod, node)))
  if (!Number.isFinite(neededMs)) return manual('its workload has unreachable.replaceAfter: never')
  if ((node.silentMs ?? 0) < neededMs)
    return wait(
      `the copy on ${promotion.node.name} is promoted ${spanOf(neededMs)} after the loss, when the old pod is fenced`,
    )
  return { type: 'promote', promotion }
}

/**
 * Explains why pods wait for a volume that has standbys or a pending activation, and which command ends the wait.
 * Returns null for any other volume. The text may be stored, so it does not change with time.
 */
export const explainVolumeWait = (state: State, name: string): string | null => {
  const group = VOLUME_KIND.get(state, name)?.status === undefined ? null : findVolumeGroup(state, name)
  if (group === null) return null
  const owner = nodeNameOf(state, group.owner)
  const nodeState = state.nodes.get(group.owner)?.state
  const waiting = group.volumes.find(({ status }) => status?.pending !== undefined)
  const pending = waiting?.status?.pending
  if (nodeState !== 'alive') {
    const failover = decideFailover(state, group, 0)
    if (failover === null) return null
    const next =
      failover.type === 'wait'
        ? failover.reason
        : `the copy on ${failover.promotion.node.name} is being promoted`
    return `its volume ${name} is on node ${owner}, which ${nodeState === 'dead' ? 'is dead' : 'has left the cluster'}: ${next}`
  }
  if (pending === undefined) return null
  const what = `the ${pending.type === 'promote' ? 'promoted copy' : 'restored backup'} of its volume ${waiting!.spec.name}`
  return pending.error === undefined
    ? `node ${owner} activates ${what}, once no pod uses the volume`
    : `node ${owner} failed to activate ${what}, and retries: ${pending.error}. To use other files: tutti volume promote or tutti volume restore`
}
