/**
 * Replaces the files of volumes, by promoting a standby copy or restoring a backup. It takes two commands. The first
 * ends the old writers, names the new node and sets `pending`, which keeps pods away. The second, `volume/Activated`,
 * reports that the new files are in place. Until then the previous node keeps its files, so a promotion can be reversed.
 */
import type { NodeId } from '../../model/node.ts'
import type { PendingActivation, Standby } from '../../model/volume.ts'
import { VOLUME_KIND } from '../../objects/kinds.ts'
import { compareText } from '../../primitives/canonical.ts'
import { shortened } from '../../primitives/phrases.ts'
import { findWriters, type Writers, writtenUntilMs } from '../../rules/volumes/fencing.ts'
import { findVolumeGroup, groupCopyOf } from '../../rules/volumes/groups.ts'
import { findVolumeUsers, nodeNameOf, type VolumeObject, volumeStatusOf } from '../../rules/volumes/status.ts'
import type { Command, Refusal } from '../../state/commands.ts'
import { slotKey, type Tables, updatePod } from '../../state/tables.ts'
import { validateName } from '../../validate/names.ts'
import { createdMeta } from '../meta.ts'
import { type ApplyContext, refuse, refuseInvalid } from '../step.ts'
import { retirePod } from '../workloads/pods.ts'
import { checkTarget, findGuarded, refuseVolume, unlessEmpty, writeBinding, writeStatus } from './rows.ts'

type Promote = Extract<Command, { type: 'volume/Promote' }>
type Revert = Extract<Command, { type: 'volume/Revert' }>
type Restore = Extract<Command, { type: 'volume/Restore' }>
type Activated = Extract<Command, { type: 'volume/Activated' }>

export const promoteVolumes = (tables: Tables, command: Promote, step: ApplyContext): Refusal | null => {
  const { to, copyId, isForced = false, isAutomatic } = command
  const rows = findGuarded(tables, command.volumes)
  if ('code' in rows) return rows
  const { name } = rows[0]!.spec
  const group = findVolumeGroup(tables, name)
  const copy = groupCopyOf({ volumes: rows }, to)
  if (group === null || copy?.id !== copyId)
    return refuseVolume(name, `has no copy ${copyId} on node ${nodeNameOf(tables, to)}`)
  const missing = group.volumes.find(row => !rows.includes(row))
  if (missing) return refuseVolume(name, `can be promoted only together with ${missing.spec.name}`)
  const isStuck = rows.some(({ status }) => status?.pending?.error !== undefined)
  if (tables.nodes.get(group.owner)?.state === 'alive' && !isStuck && !isForced)
    return refuseVolume(name, `is on node ${nodeNameOf(tables, group.owner)}, which is alive`)
  const writers = findWriters(tables, rows)
  const refusal = checkTarget(tables, rows, to) ?? checkFenced(tables, name, writers, isForced)
  if (refusal) return refusal
  const untilMs = writtenUntilMs(tables, rows, step.atMs)
  if (isAutomatic && (group.maxDataLossMs === null || untilMs - copy.asOfMs > group.maxDataLossMs))
    return refuseVolume(name, 'would lose more writes than its maxDataLoss allows')
  const change = { type: 'promote', copyId, asOfMs: copy.asOfMs, writtenUntilMs: untilMs } as const
  for (const row of rows) beginActivation(tables, row, to, { ...change, from: lastOwnerOf(row) }, step)
  endWriters(tables, writers, `its volume ${name} was promoted on node ${nodeNameOf(tables, to)}`, step)
  return null
}

export const restoreVolumes = (tables: Tables, command: Restore, step: ApplyContext): Refusal | null => {
  const { id, node, volumes, isForced = false } = command
  const added = volumes.filter(({ createdIndex }) => createdIndex === 0).map(({ name }) => name)
  const existing = volumes.filter(({ createdIndex }) => createdIndex !== 0)
  if (volumes.length === 0 || new Set(volumes.map(({ name }) => name)).size < volumes.length)
    return refuse('E_INVALID', 'the command must name each of its volumes once')
  for (const name of added) {
    const [problem] = validateName(name)
    if (problem) return refuseInvalid(tables, problem)
    if (VOLUME_KIND.get(tables, name)) return refuseVolume(name, 'exists already')
  }
  const rows: VolumeObject[] = []
  // Checked one by one, because volumes of several nodes may be restored together.
  for (const ref of existing) {
    const found = findGuarded(tables, [ref])
    if ('code' in found) return found
    rows.push(...found)
  }
  const { name } = volumes[0]!
  const writers = findWriters(tables, rows)
  const refusal = checkTarget(tables, rows, node) ?? checkFenced(tables, name, writers, isForced)
  if (refusal) return refusal
  const change = { type: 'restore', id, writtenUntilMs: step.atMs } as const
  for (const row of rows) beginActivation(tables, row, node, { ...change, from: lastOwnerOf(row) }, step)
  // Objects are created in name order, which is their order in a snapshot.
  for (const each of added.sort(compareText))
    tables.objects.set(VOLUME_KIND.key(each), {
      ...createdMeta(tables, step),
      spec: { type: 'volume', name: each, node },
      status: { epoch: 1, standbys: [], pending: { ...change, from: null } },
    })
  endWriters(tables, writers, `its volume ${name} is restored from a backup`, step)
  return null
}

const checkFenced = (tables: Tables, name: string, writers: Writers, isForced: boolean): Refusal | null => {
  const [pod] = [...writers.leased, ...(isForced ? [] : writers.unleased)]
  if (pod === undefined) return null
  const why = pod.lease === undefined ? 'it has no lease' : 'its lease has not expired'
  const writer = `${slotKey(pod.workload, pod.slot)} on node ${nodeNameOf(tables, pod.node)}`
  return refuse('E_CONFLICT', `${writer} may still write to volume ${name}: ${why}`, {
    volume: name,
    pod: pod.id,
  })
}

const endWriters = (tables: Tables, writers: Writers, reason: string, step: ApplyContext): void => {
  for (const pod of writers.reachable) if (pod.desired === 'running') retirePod(tables, pod, { reason }, step)
  for (const pod of [...writers.fenced, ...writers.unleased])
    updatePod(tables, {
      ...pod,
      state: 'lost',
      reason,
      modifiedIndex: step.index,
      stateChangedAtMs: step.atMs,
    })
}

/** No pod runs while an activation is pending, so its node does not count. */
const lastOwnerOf = ({ spec, status }: VolumeObject): NodeId | null =>
  status?.pending === undefined ? spec.node : status.pending.from

/** Adds a node to the volume's former owners. Nodes that have left the cluster are dropped, which bounds the list. */
const withFormerOwner = (
  tables: Tables,
  row: VolumeObject,
  id: NodeId | null,
): readonly NodeId[] | undefined =>
  unlessEmpty(
    [...new Set([...(row.status?.formerOwners ?? []), ...(id === null ? [] : [id])])].filter(
      one => (tables.nodes.get(one)?.state ?? 'left') !== 'left',
    ),
  )

const beginActivation = (
  tables: Tables,
  row: VolumeObject,
  to: NodeId,
  pending: PendingActivation,
  step: ApplyContext,
): void => {
  const { epoch, standbys } = volumeStatusOf(row)
  // The node of a replaced activation may have activated its files without reporting that.
  const replaced = row.spec.node === pending.from || row.spec.node === to ? null : row.spec.node
  const status = {
    epoch: epoch + 1,
    pending,
    standbys: standbys.filter(({ node }) => node !== to),
    move: undefined,
    formerOwners: withFormerOwner(tables, row, replaced),
  }
  writeBinding(tables, row, { binding: { node: to }, status }, step)
}

/** Loses no writes, because the previous node has kept its files and no pod has run since. */
export const revertPromotion = (tables: Tables, { volumes }: Revert, step: ApplyContext): Refusal | null => {
  const rows = findGuarded(tables, volumes)
  if ('code' in rows) return rows
  const from = lastOwnerOf(rows[0]!)
  for (const { spec, status } of rows)
    if (status?.pending?.type !== 'promote' || status.pending.from !== from || from === spec.node)
      return refuseVolume(spec.name, 'has no promotion that could be reversed')
  if (from === null) return refuseVolume(rows[0]!.spec.name, 'has no previous node')
  const refusal = checkTarget(tables, rows, from)
  if (refusal) return refusal
  for (const row of rows) {
    const status = {
      epoch: volumeStatusOf(row).epoch + 1,
      pending: undefined,
      formerOwners: withFormerOwner(tables, row, row.spec.node),
    }
    writeBinding(tables, row, { binding: { node: from }, status }, step)
  }
  return null
}

export const reportActivation = (tables: Tables, { volumes, node, error }: Activated): Refusal | null => {
  const rows = findGuarded(tables, volumes)
  if ('code' in rows) return rows
  for (const { spec, status } of rows)
    if (status?.pending === undefined || spec.node !== node)
      return refuseVolume(spec.name, `awaits no activation on node ${nodeNameOf(tables, node)}`)
  const [user] = error === undefined ? findVolumeUsers(tables, rows) : []
  if (user) return refuseVolume(rows[0]!.spec.name, `is still in use by ${slotKey(user.workload, user.slot)}`)
  for (const row of rows) {
    const { standbys, pending } = volumeStatusOf(row)
    const { from, type } = pending!
    if (error !== undefined) writeStatus(tables, row, { pending: { ...pending!, error: shortened(error) } })
    else
      writeStatus(tables, row, {
        pending: undefined,
        formerOwners: withFormerOwner(tables, row, from === node ? null : from),
        // Promoting an earlier copy would undo a restore. After a promotion, other copies are still the best fallback.
        standbys: type === 'restore' ? standbys.map(({ node }): Standby => ({ node })) : standbys,
      })
  }
  return null
}
