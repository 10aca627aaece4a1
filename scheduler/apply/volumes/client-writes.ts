/**
 * Protects the status of a volume when a client writes its spec (`object/Put`). Such a write may be based on a stale
 * read, and must never point the volume at a node that lacks the current files.
 */
import type { ClusterObject, ObjectSpec } from '../../model/object.ts'
import { VOLUME_KIND } from '../../objects/kinds.ts'
import { nodeNameOf } from '../../rules/volumes/status.ts'
import type { Refusal } from '../../state/commands.ts'
import type { Tables } from '../../state/tables.ts'
import type { ApplyContext } from '../step.ts'
import { statusAfterMove } from './moves.ts'
import { withSchedule } from './policies.ts'
import { checkTarget, patched, refuseVolume } from './rows.ts'

export const checkVolumeWrite = (
  tables: Tables,
  spec: ObjectSpec,
  before: ClusterObject | undefined,
): Refusal | null => {
  if (spec.type !== 'volume' || !VOLUME_KIND.is(before) || before.status === undefined) return null
  const { name, node, movingTo } = before.spec
  if (spec.movingTo !== undefined && spec.movingTo !== movingTo) {
    if (before.status.pending) return refuseVolume(name, 'is being promoted or restored')
    const refusal = checkTarget(tables, [before], spec.movingTo)
    if (refusal) return refusal
  }
  if (node === null || spec.node === node || spec.node === movingTo) return null
  const isMember = (id: typeof node): boolean => (tables.nodes.get(id)?.state ?? 'left') !== 'left'
  if (isMember(node)) return refuseVolume(name, `is on node ${nodeNameOf(tables, node)}`)
  // An empty volume would be copied over the last copy of the files.
  const standby = before.status.standbys.find(one => one.copy !== undefined && isMember(one.node))
  if (standby)
    return refuseVolume(
      name,
      `has a copy on node ${nodeNameOf(tables, standby.node)}: tutti volume promote ${name}`,
    )
  return spec.node === null ? null : checkTarget(tables, [before], spec.node)
}

/** Returns the row to store, with a status that matches its new spec. */
export const afterVolumeWrite = (
  before: ClusterObject | undefined,
  after: ClusterObject,
  step: ApplyContext,
): ClusterObject => {
  if (!VOLUME_KIND.is(after)) return after
  if (!VOLUME_KIND.is(before)) return withSchedule(undefined, after, step)
  const { status } = before
  const { node, movingTo } = after.spec
  if (status === undefined || (node === before.spec.node && movingTo === before.spec.movingTo))
    return withSchedule(before, after, step)
  const isAbandoned = before.spec.node !== null && node !== before.spec.node && node !== before.spec.movingTo
  const next = patched(status, {
    ...statusAfterMove(before, node),
    ...(movingTo !== undefined && movingTo === status.move?.to && { move: status.move }),
    ...(isAbandoned && { epoch: status.epoch + 1, pending: undefined, standbys: [] }),
  })
  return withSchedule(before, { ...after, status: next }, step)
}
