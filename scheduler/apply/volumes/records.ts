/** Records facts about a volume that change no placement: backups, set-aside files and alerts. */
import { isSame } from '../../primitives/canonical.ts'
import { shortened } from '../../primitives/phrases.ts'
import { volumeStatusOf } from '../../rules/volumes/status.ts'
import type { Command, Refusal } from '../../state/commands.ts'
import type { Tables } from '../../state/tables.ts'
import type { ApplyContext } from '../step.ts'
import { findIdentified, patched, refuseVolume, unlessEmpty, writeStatus } from './rows.ts'

type BackedUp = Extract<Command, { type: 'volume/BackedUp' }>
type ReportAside = Extract<Command, { type: 'volume/ReportAside' }>
type Alert = Extract<Command, { type: 'volume/Alert' }>

/** Beyond these limits the oldest records are dropped. The files that they describe remain. */
const REPOSITORIES_MAX = 20
const SET_ASIDE_MAX = 50

export const reportBackup = (tables: Tables, command: BackedUp, { atMs }: ApplyContext): Refusal | null => {
  const row = findIdentified(tables, command)
  if ('code' in row) return row
  const { last, failure, repository } = command
  const before = row.status?.backup ?? { sinceMs: atMs, repositories: [] }
  const others = before.repositories.filter(one => !isSame(one, repository))
  const backup = patched(before, {
    ...(last && { last, failure: undefined, isOverdue: undefined }),
    ...(failure && { failure: { ...failure, message: shortened(failure.message) } }),
    ...(repository && { repositories: [repository, ...others].slice(0, REPOSITORIES_MAX) }),
  })
  writeStatus(tables, row, { backup })
  return null
}

export const reportAside = (tables: Tables, command: ReportAside, { atMs }: ApplyContext): Refusal | null => {
  const row = findIdentified(tables, command)
  if ('code' in row) return row
  const { node, added, removed, clearedEpoch } = command
  const { epoch, formerOwners = [], setAside = [] } = volumeStatusOf(row)
  if (clearedEpoch !== undefined && clearedEpoch !== epoch)
    return refuseVolume(command.name, 'was promoted or restored meanwhile')
  const rest = setAside.filter(one => one.node !== node || one.label !== removed)
  const isNew = added !== undefined && !rest.some(one => one.node === node && one.label === added)
  writeStatus(tables, row, {
    setAside: unlessEmpty((isNew ? [...rest, { node, label: added, atMs }] : rest).slice(-SET_ASIDE_MAX)),
    formerOwners: unlessEmpty(formerOwners.filter(one => one !== node || clearedEpoch === undefined)),
  })
  return null
}

export const setAlerts = (tables: Tables, command: Alert): Refusal | null => {
  const row = findIdentified(tables, command)
  if ('code' in row) return row
  const { backup } = volumeStatusOf(row)
  writeStatus(tables, row, {
    isStale: command.isStale || undefined,
    backup: backup && patched(backup, { isOverdue: command.isOverdue || undefined }),
  })
  return null
}
