/** Moves with pre-copy: the target copies the files while the pods run, and then the rest while they are stopped. */
import type { NodeId } from '../../model/node.ts'
import type { VolumeStatus } from '../../model/volume.ts'
import { shortened } from '../../primitives/phrases.ts'
import { findVolumeUsers, nodeNameOf, type VolumeObject, volumeStatusOf } from '../../rules/volumes/status.ts'
import type { Command, Refusal } from '../../state/commands.ts'
import { slotKey, type Tables } from '../../state/tables.ts'
import type { ApplyContext } from '../step.ts'
import {
  checkTarget,
  findGuarded,
  type Patch,
  patched,
  refuseVolume,
  writeBinding,
  writeStatus,
} from './rows.ts'

type Move = Extract<Command, { type: 'volume/Move' }>
type ReportMove = Extract<Command, { type: 'volume/ReportMove' }>

/** How long stopped pods wait for a final transfer that keeps failing. */
const FAILING_MS_MAX = 60_000

export const moveVolumes = (tables: Tables, { volumes, to }: Move, step: ApplyContext): Refusal | null => {
  const rows = findGuarded(tables, volumes)
  if ('code' in rows) return rows
  const { name, owner } = volumes[0]!
  if (to !== null) {
    if (owner === null || owner === to) return refuseVolume(name, 'has no files on another node')
    if (rows.some(({ status }) => status?.pending)) return refuseVolume(name, 'is being promoted or restored')
    const refusal = checkTarget(tables, rows, to)
    if (refusal) return refusal
    const id = rows[0]!.status?.move?.id
    if (rows.every(({ status }) => status?.move?.to === to && status.move.id === id)) return null
  }
  const move = to === null ? undefined : { to, id: step.index, sinceMs: step.atMs }
  for (const row of rows) writeBinding(tables, row, { binding: { node: owner }, status: { move } }, step)
  return null
}

export const reportMove = (tables: Tables, command: ReportMove, step: ApplyContext): Refusal | null => {
  const { volumes, node, id, error = 'unknown error' } = command
  const rows = findGuarded(tables, volumes)
  if ('code' in rows) return rows
  for (const { spec, status } of rows)
    if (
      status?.move?.to !== node ||
      status.move.id !== id ||
      (command.step === 'done' && spec.movingTo !== node)
    )
      return refuseVolume(spec.name, `no longer moves to node ${nodeNameOf(tables, node)}`)
  const [user] = command.step === 'done' ? findVolumeUsers(tables, rows) : []
  if (user) return refuseVolume(volumes[0]!.name, `is still in use by ${slotKey(user.workload, user.slot)}`)
  const { spec, status } = rows[0]!
  const isFinalFailure = command.step === 'failed' && spec.movingTo === node
  const failingSinceMs = isFinalFailure ? (status?.move?.failingSinceMs ?? step.atMs) : undefined
  for (const row of rows) {
    const move = patched(row.status!.move!, {
      error: command.step === 'failed' ? shortened(error) : undefined,
      failingSinceMs,
    })
    // Only a failure cancels the move, so a retry that makes progress may take any time.
    if (failingSinceMs !== undefined && step.atMs - failingSinceMs >= FAILING_MS_MAX)
      writeBinding(tables, row, { binding: { node: row.spec.node }, status: { move: undefined } }, step)
    else if (command.step === 'failed') writeStatus(tables, row, { move })
    else if (command.step === 'ready')
      writeBinding(tables, row, { binding: { node: row.spec.node, movingTo: node }, status: { move } }, step)
    else writeBinding(tables, row, { binding: { node }, status: statusAfterMove(row, node) }, step)
  }
  return null
}

export const statusAfterMove = (row: VolumeObject, to: NodeId | null): Patch<VolumeStatus> => ({
  move: undefined,
  standbys: volumeStatusOf(row).standbys.filter(({ node }) => node !== to),
})
