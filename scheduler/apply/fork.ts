/**
 * Dry runs: tries commands on a copy-on-write fork of the state. Only the rows that the commands write are copied, so a
 * fork is cheap even in a large cluster.
 */

import type { ClusterObject } from '../model/object.ts'
import { objectKey } from '../model/object-key.ts'
import { ChangeRecorder } from '../state/changes.ts'
import type { Command, Refusal } from '../state/commands.ts'
import { allObjects, type WritableObjects } from '../state/object-table.ts'
import { restoreState, snapshotOf } from '../state/snapshot.ts'
import type { IndexFunction, ObjectReader, State } from '../state/state.ts'
import { emptyState, type Tables, tablesOf } from '../state/tables.ts'
import { tryCommand } from './apply.ts'

/** The log index given to rows that a dry run writes. It is higher than any real index. */
export const TRIED_INDEX = Number.MAX_SAFE_INTEGER

export type Fork = {
  /**
   * Returns the state after all commands tried so far, as a new object after each command. Unwritten rows are read from
   * the live original.
   */
  state(): State
  /** Returns the rejection, or null on success. A rejected command changes nothing. */
  try(command: Command): Refusal | null
}

export const forkOf = (state: State): Fork => {
  const base = tablesOf(state)
  const recorder = new ChangeRecorder()
  const rowsOf = <Key, Row>(table: 'workload' | 'pod' | 'node' | 'token', rows: Map<Key, Row>) =>
    new ForkedMap(rows, {
      record: (before, after) => recorder.record(table, before as never, after as never),
    })
  const indexOf = <Key, Id>(index: Map<Key, Set<Id>>) => new ForkedMap(index, { copy: ids => new Set(ids) })
  const tables: Tables = {
    ...base,
    index: TRIED_INDEX,
    recorder,
    nodes: rowsOf('node', base.nodes),
    tokens: rowsOf('token', base.tokens),
    workloads: rowsOf('workload', base.workloads),
    pods: rowsOf('pod', base.pods),
    objects: new ForkedObjects(base, recorder),
    podsByWorkload: indexOf(base.podsByWorkload),
    podsBySlot: new ForkedMap(base.podsBySlot, { copy: slots => new Map(slots) }),
    podsByNode: indexOf(base.podsByNode),
  }
  recorder.begin(TRIED_INDEX, 0)
  let current: State = { ...tables }
  let count = 0
  return {
    state: () => current,
    try(command) {
      recorder.beginPart(count++, command.atMs)
      const refusal = tryCommand(tables, command)
      // Creates a new object, because derived values are cached by the state's identity.
      current = { ...tables }
      return refusal
    },
  }
}

/**
 * Returns an independent state for `apply` and planning. The objects table is forked, because it may be large. The
 * other tables are copied.
 */
export const copyState = (state: State): State => {
  const tables = tablesOf(restoreState(snapshotOf({ ...state, objects: emptyState().objects })))
  return { ...tables, objects: new ForkedObjects(state, tables.recorder) }
}

type Hooks<Row> = {
  /** Copies a value on first read. Needed for values that are mutated in place. */
  readonly copy?: (row: Row) => Row
  readonly record?: (before: Row | null, after: Row | null) => void
}

/** A copy-on-write overlay: its own entries shadow the entries of the base map. */
class ForkedMap<Key, Row> extends Map<Key, Row> {
  readonly #base: ReadonlyMap<Key, Row>
  readonly #hooks: Hooks<Row>
  /** Keys that are hidden in the base map, because they were deleted. A key that was then reinserted is listed last. */
  readonly #hidden = new Set<Key>()

  constructor(base: ReadonlyMap<Key, Row>, hooks: Hooks<Row>) {
    super()
    this.#base = base
    this.#hooks = hooks
  }

  override get(key: Key): Row | undefined {
    const own = super.get(key)
    if (own !== undefined || this.#hidden.has(key)) return own
    const row = this.#base.get(key)
    if (row === undefined || this.#hooks.copy === undefined) return row
    const copy = this.#hooks.copy(row)
    super.set(key, copy)
    return copy
  }

  override has(key: Key): boolean {
    return super.has(key) || (!this.#hidden.has(key) && this.#base.has(key))
  }

  override set(key: Key, row: Row): this {
    this.#hooks.record?.(this.get(key) ?? null, row)
    return super.set(key, row)
  }

  override delete(key: Key): boolean {
    const row = this.get(key)
    if (row === undefined) return false
    this.#hooks.record?.(row, null)
    this.#hidden.add(key)
    return super.delete(key)
  }

  override clear(): void {
    for (const key of this.#base.keys()) this.#hidden.add(key)
    super.clear()
  }

  override get size(): number {
    return this.keys().reduce(count => count + 1, 0)
  }

  override *entries(): MapIterator<[Key, Row]> {
    for (const [key, row] of this.#base) if (!this.#hidden.has(key)) yield [key, super.get(key) ?? row]
    for (const [key, row] of super.entries())
      if (this.#hidden.has(key) || !this.#base.has(key)) yield [key, row]
  }

  override keys(): MapIterator<Key> {
    return this.entries().map(([key]) => key)
  }

  override values(): MapIterator<Row> {
    return this.entries().map(([, row]) => row)
  }

  override [Symbol.iterator](): MapIterator<[Key, Row]> {
    return this.entries()
  }

  override forEach(act: (row: Row, key: Key, map: Map<Key, Row>) => void): void {
    for (const [key, row] of this.entries()) act(row, key, this)
  }

  protected isHidden(key: Key): boolean {
    return this.#hidden.has(key)
  }

  /** The keys that the fork has written or deleted. */
  protected ownKeys(): ReadonlySet<Key> {
    return new Set([...super.keys(), ...this.#hidden])
  }

  /** Sorting is a no-op, because dry runs do not depend on snapshot order. */
  isSorted(): boolean {
    return true
  }

  sort(): void {}
}

/** Queries the base table's indexes, and adjusts the results for the few rows that the fork has written. */
class ForkedObjects extends ForkedMap<string, ClusterObject> implements WritableObjects {
  readonly #base: ObjectReader

  constructor(base: Pick<State, 'objects'>, recorder: ChangeRecorder) {
    super(allObjects(base), { record: (before, after) => recorder.record('object', before, after) })
    this.#base = base.objects
  }

  select(index: IndexFunction, value: string): readonly ClusterObject[] {
    const rows = this.#base.select(index, value)
    const matches = (row?: ClusterObject): row is ClusterObject => row !== undefined && index(row) === value
    const own = [...this.ownKeys()].filter(key => matches(this.get(key)) || matches(this.#base.get(key)))
    if (own.length === 0) return rows
    // A row that was deleted and reinserted moves to the end.
    const visible = rows.map(({ spec }) => objectKey(spec)).filter(key => !this.isHidden(key))
    const keys = new Set([...visible, ...own])
    return [...keys].map(key => this.get(key)).filter(matches)
  }

  indexValues(index: IndexFunction): ReadonlySet<string> {
    const values = new Set(this.#base.indexValues(index).keys())
    for (const key of this.ownKeys()) {
      const [before, after] = [this.#base.get(key), this.get(key)].map(row => row && index(row))
      if (after !== undefined) values.add(after)
      if (before !== undefined && before !== after && this.select(index, before).length === 0)
        values.delete(before)
    }
    return values
  }
}
