/** The leader's decisions about volumes, as log commands: standbys, failover, stranded moves and alerts. */
import type { NodeId } from '../model/node.ts'
import { isSame } from '../primitives/canonical.ts'
import { shortened } from '../primitives/phrases.ts'
import { isBackupOverdue, isCopyStale, type NextBackupTime } from '../rules/volumes/alerts.ts'
import { findReplicatedGroups, standbyNodesOf, type VolumeGroup } from '../rules/volumes/groups.ts'
import { decideFailover } from '../rules/volumes/promotion.ts'
import { isFormerOwner, managedVolumes, volumeRefOf, volumeStatusOf } from '../rules/volumes/status.ts'
import type { State } from '../state/state.ts'
import type { VolumeCommand } from '../state/volume-commands.ts'
import { chooseStandbys } from './standbys.ts'

/** How long stopped pods wait for the dead target of a move. It outlasts the restart of a daemon. */
const TARGET_DEAD_MS_MAX = 60_000

type Moment = { readonly nowMs: number; readonly nextTime: NextBackupTime }

/** Returns the commands that are due, failovers first. They are independent of each other. */
export const planVolumes = (state: State, { nowMs, nextTime }: Moment): readonly VolumeCommand[] => {
  const groups = findReplicatedGroups(state)
  const load = new Map<NodeId, number>()
  const addLoad = (ids: readonly NodeId[], change: number): void => {
    for (const id of ids) load.set(id, (load.get(id) ?? 0) + change)
  }
  for (const group of groups) addLoad(standbyNodesOf(group), 1)
  const commands = groups.flatMap(group => planFailover(state, group, nowMs) ?? [])
  for (const group of groups) {
    if (state.nodes.get(group.owner)?.state !== 'alive' || group.volumes.some(row => row.status?.pending))
      continue
    const choice = chooseStandbys({ state, nowMs, load }, group)
    const problem = choice.problem && shortened(choice.problem)
    const isCurrent = group.volumes.map(volumeStatusOf).every(
      one =>
        one.standbyProblem === problem &&
        isSame(
          one.standbys.map(({ node }) => node),
          choice.standbys,
        ),
    )
    if (isCurrent) continue
    addLoad(standbyNodesOf(group), -1)
    addLoad(choice.standbys, 1)
    commands.push({ type: 'volume/SetStandbys', volumes: group.volumes.map(volumeRefOf), ...choice })
  }
  const stale = new Set(groups.flatMap(group => group.volumes.filter(row => isCopyStale(group, row, nowMs))))
  for (const row of managedVolumes(state)) {
    const { isStale: wasStale = false, backup } = volumeStatusOf(row)
    const alerts = { isStale: stale.has(row), isOverdue: isBackupOverdue(row, nextTime, nowMs) }
    if (alerts.isStale !== wasStale || alerts.isOverdue !== (backup?.isOverdue ?? false))
      commands.push({ type: 'volume/Alert', name: row.spec.name, createdIndex: row.createdIndex, ...alerts })
  }
  return [...commands, ...planCancellations(state, nowMs)]
}

/** Cancels the moves whose target is gone. The volume's node still has all files, so its pods can resume there. */
const planCancellations = (state: State, nowMs: number): readonly VolumeCommand[] => {
  const stranded = managedVolumes(state).filter(({ spec, status }) => {
    if (status?.move === undefined || state.nodes.get(spec.node!)?.state !== 'alive') return false
    const target = state.nodes.get(status.move.to)
    if (target === undefined || target.state === 'left') return true
    const isOverdue = target.state === 'dead' && nowMs - target.stateChangedAtMs > TARGET_DEAD_MS_MAX
    return isOverdue && spec.movingTo !== undefined
  })
  return [...Map.groupBy(stranded, ({ spec, status }) => `${spec.node} ${status?.move?.id}`).values()].map(
    rows => ({ type: 'volume/Move', volumes: rows.map(volumeRefOf), to: null }),
  )
}

const planFailover = (state: State, group: VolumeGroup, nowMs: number): VolumeCommand | null => {
  const volumes = group.volumes.map(volumeRefOf)
  if (shouldRevert(state, group)) return { type: 'volume/Revert', volumes }
  const failover = state.nodes.get(group.owner)?.state === 'dead' ? decideFailover(state, group, nowMs) : null
  if (failover?.type !== 'promote') return null
  const { node, copy } = failover.promotion
  return { type: 'volume/Promote', volumes, to: node.id, copyId: copy.id, isAutomatic: true }
}

/**
 * Whether a promotion is stuck while the previous node has returned. A node that was alive at the promotion does not
 * count: a user replaced it on purpose, perhaps because it had lost the files.
 */
const shouldRevert = ({ nodes }: State, { owner, volumes }: VolumeGroup): boolean =>
  volumes.every(({ status }) => {
    const pending = status?.pending
    if (pending?.type !== 'promote' || pending.from === null || pending.from === owner) return false
    const previous = nodes.get(pending.from)
    const isBack = previous?.state === 'alive' && previous.stateChangedAtMs > pending.writtenUntilMs
    const isStuck = pending.error !== undefined || nodes.get(owner)?.state !== 'alive'
    return isBack && isStuck && !isFormerOwner(volumes, pending.from)
  })
