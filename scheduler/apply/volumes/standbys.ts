/** Records the standbys that the leader chooses, and the copies that they report. */
import type { Standby } from '../../model/volume.ts'
import { shortened } from '../../primitives/phrases.ts'
import { isFormerOwner, nodeNameOf, volumeStatusOf } from '../../rules/volumes/status.ts'
import type { Command, Refusal } from '../../state/commands.ts'
import type { Tables } from '../../state/tables.ts'
import { type ApplyContext, refuse } from '../step.ts'
import { findGuarded, refuseVolume, writeStatus } from './rows.ts'

type SetStandbys = Extract<Command, { type: 'volume/SetStandbys' }>
type ReportCopy = Extract<Command, { type: 'volume/ReportCopy' }>

const COPY_ID_LENGTH_MAX = 64

/** Rejected while the volumes' node is not alive, because a standby may then have the only remaining copy. */
export const setStandbys = (tables: Tables, { volumes, standbys, problem }: SetStandbys): Refusal | null => {
  const rows = findGuarded(tables, volumes)
  if ('code' in rows) return rows
  const { name, owner } = volumes[0]!
  if (owner === null || tables.nodes.get(owner)?.state !== 'alive' || rows.some(row => row.status?.pending))
    return refuseVolume(name, 'has no live files that a standby could copy')
  const unfit = standbys.find(
    (id, number) => id === owner || standbys.indexOf(id) !== number || isFormerOwner(rows, id),
  )
  if (unfit !== undefined)
    return refuseVolume(name, `cannot have a standby on node ${nodeNameOf(tables, unfit)}`)
  for (const row of rows) {
    const known = volumeStatusOf(row).standbys
    writeStatus(tables, row, {
      standbys: standbys.map(node => known.find(one => one.node === node) ?? { node }),
      standbyProblem: problem === undefined ? undefined : shortened(problem),
    })
  }
  return null
}

export const reportCopy = (
  tables: Tables,
  { volumes, node, copy, error }: ReportCopy,
  { atMs }: ApplyContext,
): Refusal | null => {
  const rows = findGuarded(tables, volumes)
  if ('code' in rows) return rows
  if ((copy === undefined) === (error === undefined))
    return refuse('E_INVALID', 'a report has a copy or an error')
  if (copy && !(copy.id !== '' && copy.id.length <= COPY_ID_LENGTH_MAX && Number.isFinite(copy.asOfMs)))
    return refuse('E_INVALID', `a copy has a time, and an id of 1 to ${COPY_ID_LENGTH_MAX} characters`)
  for (const row of rows) {
    const { standbys, pending } = volumeStatusOf(row)
    const standby = standbys.find(one => one.node === node)
    if (standby === undefined)
      return refuseVolume(row.spec.name, `has no standby on node ${nodeNameOf(tables, node)}`)
    if (copy === undefined) continue
    if (pending !== undefined)
      return refuseVolume(row.spec.name, 'has no live files that a standby could copy')
    const known = standby.copy
    if (known && (copy.asOfMs < known.asOfMs || (copy.asOfMs === known.asOfMs && copy.id !== known.id)))
      return refuseVolume(row.spec.name, 'has a newer copy on that standby')
  }
  const next = (standby: Standby): Standby =>
    copy === undefined
      ? { ...standby, error: shortened(error!), failingSinceMs: standby.failingSinceMs ?? atMs }
      : { node, copy: { id: copy.id, asOfMs: copy.asOfMs } }
  for (const row of rows)
    writeStatus(tables, row, {
      standbys: volumeStatusOf(row).standbys.map(one => (one.node === node ? next(one) : one)),
    })
  return null
}
