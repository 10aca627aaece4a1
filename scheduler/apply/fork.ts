/**
 * Tries commands on top of a state and leaves it as it is. Only rows that the commands write are copied, so this is cheap in a large cluster.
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

/** The index of rows that a tried command has written. It is later than any entry. */
export const TRIED_INDEX = Number.MAX_SAFE_INTEGER

export type Fork = {
  /** With the effects of all tried commands; another object after each. Other rows follow the original state. */
  state(): State
  /** Null: it was done. A refused command changes nothing. */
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
    podsBySlot: indexOf(base.podsBySlot),
    podsByNode: indexOf(base.podsByNode),
  }
  recorder.begin(TRIED_INDEX, 0)
  let seen: State = { ...tables }
  let count = 0
  return {
    state: () => seen,
    try(command) {
      recorder.beginPart(count++, command.atMs)
      const refusal = tryCommand(tables, command)
      // What is computed from a state is kept by its identity.
      seen = { ...tables }
      return refusal
    },
  }
}

/** A state for `apply` and plans that leaves the original unchanged. Objects are forked, because there may be many. Other tables are copied. */
export const copyState = (state: State): State => {
  const tables = tablesOf(restoreState(snapshotOf({ ...state, objects: emptyState().objects })))
  return { ...tables, objects: new ForkedObjects(state, tables.recorder) }
}

type Hooks<Row> = {
  /** For rows that are changed in place. */
  readonly copy?: (row: Row) => Row
  readonly record?: (before: Row | null, after: Row | null) => void
}

/** Its own entries replace those of the base. */
class ForkedMap<Key, Row> extends Map<Key, Row> {
  readonly #base: ReadonlyMap<Key, Row>
  readonly #hooks: Hooks<Row>
  /** Deleted, or moved to the end since. */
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

  /** Nothing that tries commands needs the order of a snapshot. */
  isSorted(): boolean {
    return true
  }

  sort(): void {}
}

/** Reads the indexes of the base, and corrects the result by its own few rows. */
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
    // A row that was deleted and written again has moved to the end.
    const kept = rows.map(({ spec }) => objectKey(spec)).filter(key => !this.isHidden(key))
    const keys = new Set([...kept, ...own])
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
