/** Transactions: applies a group of commands atomically. Each command sees the effects of the earlier ones. */

import { objectKey } from '../model/object-key.ts'
import type { RowChange } from '../state/changes.ts'
import type { Command, GroupableType, GroupedCommand, Refusal } from '../state/commands.ts'
import { comparePods, compareWorkloads } from '../state/order.ts'
import { addToIndexes, type Tables } from '../state/tables.ts'
import { type ApplyContext, refuse } from './step.ts'

type Group = Extract<Command, { type: 'group/Apply' }>

/** One command takes up to 0.1 ms, and a log entry must not block the event loop for more than 10 ms. */
export const GROUP_COMMANDS_MAX = 100

const GROUPABLE: Readonly<Record<GroupableType, true>> = {
  'cluster/SetVoters': true,
  'cluster/SetZoneLoss': true,
  'cluster/SetRegionLoss': true,
  'cluster/SetStallTimeout': true,
  'token/Create': true,
  'token/Revoke': true,
  'node/Drain': true,
  'node/Activate': true,
  'node/Set': true,
  'workload/Apply': true,
  'workload/Rollback': true,
  'workload/Scale': true,
  'workload/Stop': true,
  'workload/Restart': true,
  'workload/Remove': true,
  'workload/Rollout': true,
  'workload/Run': true,
  'workload/Rename': true,
  'pod/Remove': true,
  'object/Put': true,
  'object/Remove': true,
}

/**
 * Expands a group into its commands. Each gets a distinct timestamp, because a row is identified by its creation index
 * and time.
 */
export const expandGroup = (command: Command): readonly Command[] =>
  command.type === 'group/Apply'
    ? command.commands.map((each, part) => ({ ...each, atMs: command.atMs + part }))
    : [command]

/** `run` applies one command, and must change no row if it rejects the command. */
export const applyGroup = (
  tables: Tables,
  group: Group,
  step: ApplyContext,
  run: (command: Command, step: ApplyContext) => Refusal | null,
): Refusal | null => {
  const refusal = checkGroup(group.commands)
  if (refusal) return refusal
  for (const [part, command] of expandGroup(group).entries()) {
    tables.recorder.beginPart(part, command.atMs)
    const refused = runOrUndo(tables, () => run(command, { ...step, atMs: command.atMs }))
    if (refused !== null) return { ...refused, facts: { ...refused.facts, part } }
  }
  // The new rows share one creation index and were inserted in command order, so they must be sorted into snapshot
  // order.
  const { workloads, objects } = tables
  if (!workloads.isSorted(compareWorkloads)) workloads.sort(compareWorkloads)
  objects.sort()
  return null
}

const runOrUndo = (tables: Tables, run: () => Refusal | null): Refusal | null => {
  let isDone = false
  try {
    const refusal = run()
    isDone = refusal === null
    return refusal
  } finally {
    // Also rolls back when `run` throws on a malformed command.
    if (!isDone) undoChanges(tables)
  }
}

const checkGroup = (commands: readonly GroupedCommand[]): Refusal | null => {
  if (commands.length > GROUP_COMMANDS_MAX)
    return refuse('E_INVALID', `a group has at most ${GROUP_COMMANDS_MAX} commands, not ${commands.length}`, {
      commands: commands.length,
    })
  const other = commands.findIndex(({ type }) => !Object.hasOwn(GROUPABLE, type))
  return other < 0
    ? null
    : refuse('E_INVALID', `a group cannot have the command ${commands[other]?.type}`, { part: other })
}

/** Rolls back all changes that the entry has made so far, and restores the row order and the indexes. */
const undoChanges = (tables: Tables): void => {
  const { workloads, pods, objects } = tables
  // `take` stops recording, so the undo writes are not recorded as changes.
  const changes = tables.recorder.take()
  for (const change of changes.toReversed()) undo(tables, change)
  const hasMoved = (table: RowChange['table']): boolean =>
    changes.some(change => change.table === table && change.after === null)
  if (hasMoved('workload')) workloads.sort(compareWorkloads)
  if (hasMoved('object')) objects.sort()
  if (!changes.some(({ table }) => table === 'pod')) return
  if (!pods.isSorted(comparePods)) pods.sort(comparePods)
  for (const index of [tables.podsByWorkload, tables.podsBySlot, tables.podsByNode]) index.clear()
  for (const pod of pods.values()) addToIndexes(tables, pod)
}

const undo = (tables: Tables, change: RowChange): void => {
  switch (change.table) {
    case 'cluster':
      tables.cluster = change.before
      return
    case 'workload':
      return put(tables.workloads, (change.before ?? change.after)!.spec.name, change.before)
    case 'object':
      return put(tables.objects, objectKey((change.before ?? change.after)!.spec), change.before)
    case 'pod':
      return put(tables.pods, (change.before ?? change.after)!.id, change.before)
    case 'node':
      return put(tables.nodes, (change.before ?? change.after)!.id, change.before)
    case 'token':
      return put(tables.tokens, (change.before ?? change.after)!.id, change.before)
  }
}

const put = <Key, Row>(rows: Pick<Map<Key, Row>, 'set' | 'delete'>, key: Key, row: Row | null): void => {
  if (row === null) rows.delete(key)
  else rows.set(key, row)
}
