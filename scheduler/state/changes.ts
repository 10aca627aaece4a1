/** Row changes: what each log entry did to the rows. The source of all events and watches. */
import type { Cluster, Token } from '../model/access.ts'
import type { Node } from '../model/node.ts'
import type { ClusterObject } from '../model/object.ts'
import type { Pod } from '../model/pod.ts'
import type { Workload } from '../model/workload.ts'
import type { Command } from './commands.ts'

/** Readers that are further behind must read the state again. */
export const CHANGES_KEPT_MAX = 10_000
/** Of the entries that made the changes. It matters when clients write large documents again and again. */
export const CHANGES_KEPT_BYTES_MAX = 64 * 1024 * 1024

/** The row type of each table. */
type Rows = {
  readonly workload: Workload
  readonly pod: Pod
  readonly node: Node
  readonly object: ClusterObject
  readonly token: Token
  readonly cluster: Cluster
}
export type TableName = keyof Rows

/** One write to one row. An entry may write a row several times, such as a pod that ends and is deleted. */
export type RowChange = {
  [Name in TableName]: {
    /** The log entry that made it. */
    readonly index: number
    readonly atMs: number
    readonly table: Name
    /** Null: the row is new. */
    readonly before: Rows[Name] | null
    /** Null: the row was deleted. */
    readonly after: Rows[Name] | null
    /** Which command of a group made it, from 0. Absent: the entry is no group. */
    readonly part?: number
  }
}[TableName]

/** The changes of one log entry, in order. */
export type EntryChanges = {
  readonly index: number
  readonly command: Command
  readonly changes: readonly RowChange[]
}

/** Collects the changes of the entry that is being applied. */
export class ChangeRecorder {
  #index = 0
  #atMs = 0
  #changes: RowChange[] | null = null
  #part: { readonly part?: number } = {}
  /** The changes before it belong to earlier commands of the group. */
  #partStart = 0

  /** Nothing is recorded before the first call: restoring a snapshot changes no row. */
  begin(index: number, atMs: number): void {
    this.#index = index
    this.#atMs = atMs
    this.#changes = []
    this.#part = {}
    this.#partStart = 0
  }

  /** The next command of a group begins. */
  beginPart(part: number, atMs: number): void {
    this.#atMs = atMs
    this.#part = { part }
    this.#partStart = this.#changes?.length ?? 0
  }

  record(table: TableName, before: RowChange['before'], after: RowChange['after']): void {
    this.#changes?.push({
      index: this.#index,
      atMs: this.#atMs,
      table,
      before,
      after,
      ...this.#part,
    } as RowChange)
  }

  /** The changes since `begin`, while it records. */
  get all(): readonly RowChange[] {
    return this.#changes ?? []
  }

  /** Those of the present command. */
  get recorded(): readonly RowChange[] {
    return this.#partStart === 0 ? this.all : this.all.slice(this.#partStart)
  }

  /** The changes since `begin`; recording ends. */
  take(): readonly RowChange[] {
    const changes = this.#changes ?? []
    this.#changes = null
    return changes
  }
}

/** Of writes to a table: whoever follows it from further behind looks at all its rows. */
const WRITTEN_KEPT_MAX = 10_000

/** A table whose writes are recorded. */
export class Table<Key, Name extends TableName> extends Map<Key, Rows[Name]> {
  readonly #name: Name
  readonly #recorder: ChangeRecorder
  /** The keys of the newest writes, oldest first. */
  #written: Key[] = []
  #forgottenCount = 0

  constructor(name: Name, recorder: ChangeRecorder) {
    super()
    this.#name = name
    this.#recorder = recorder
  }

  /** Grows with each write. What is computed from the rows holds until then. */
  get version(): number {
    return this.#forgottenCount + this.#written.length
  }

  /** The keys written after this version; null: nobody knows any more. */
  writtenSince(version: number): ReadonlySet<Key> | null {
    return version < this.#forgottenCount
      ? null
      : new Set(this.#written.slice(version - this.#forgottenCount))
  }

  #noteWrite(key: Key): void {
    this.#written.push(key)
    if (this.#written.length <= 2 * WRITTEN_KEPT_MAX) return
    this.#written = this.#written.slice(WRITTEN_KEPT_MAX)
    this.#forgottenCount += WRITTEN_KEPT_MAX
  }

  override set(key: Key, row: Rows[Name]): this {
    this.#noteWrite(key)
    this.#recorder.record(this.#name, this.get(key) ?? null, row)
    return super.set(key, row)
  }

  isSorted(compare: (a: Rows[Name], b: Rows[Name]) => number): boolean {
    let before: Rows[Name] | null = null
    for (const row of this.values()) {
      if (before !== null && compare(before, row) > 0) return false
      before = row
    }
    return true
  }

  /** No row changes, so nothing is recorded. */
  sort(compare: (a: Rows[Name], b: Rows[Name]) => number): void {
    const entries = [...this].sort(([, a], [, b]) => compare(a, b))
    this.clear()
    for (const [key, row] of entries) super.set(key, row)
  }

  /** No row changes, so nothing is recorded. It counts as a write for readers that cache the order. */
  protected moveToEnd(key: Key): void {
    const row = this.get(key)!
    this.#noteWrite(key)
    super.delete(key)
    super.set(key, row)
  }

  override delete(key: Key): boolean {
    const row = this.get(key)
    if (row === undefined) return false
    this.#noteWrite(key)
    this.#recorder.record(this.#name, row, null)
    return super.delete(key)
  }
}

/** Another one after each write to the table. */
export const versionOfRows = (rows: { readonly size: number }): number =>
  rows instanceof Table ? rows.version : 0

/**
 * The keys of the rows written after this version, deleted ones too. Whoever is too far behind gets all, and those that it knows: their
 * rows may be gone.
 */
export const writtenSince = <Key>(
  rows: ReadonlyMap<Key, unknown>,
  version: number,
  known: () => Iterable<Key>,
): Iterable<Key> =>
  (rows instanceof Table ? rows.writtenSince(version) : null) ?? new Set([...known(), ...rows.keys()])

type SizedEntry = EntryChanges & { readonly bytes: number }

/** The recent changes, by entry. A node that installs a snapshot begins a new log after it. */
export class ChangeLog {
  readonly #changesMax: number
  readonly #bytesMax: number
  #entries: SizedEntry[] = []
  #changeCount = 0
  #bytes = 0
  #firstIndex: number

  /** `firstIndex`: the changes of this entry and all later ones will be added. */
  constructor(firstIndex: number, { changesMax = CHANGES_KEPT_MAX, bytesMax = CHANGES_KEPT_BYTES_MAX } = {}) {
    this.#firstIndex = firstIndex
    this.#changesMax = changesMax
    this.#bytesMax = bytesMax
  }

  /** The log has every change of this entry and all later ones. */
  get firstIndex(): number {
    return this.#firstIndex
  }

  /** `bytes`: the length of the entry in the Raft log. */
  add(entry: EntryChanges, bytes: number): void {
    // Notes tell what happened without a change of rows.
    if (entry.changes.length === 0 && entry.command.type !== 'audit/Note') return
    this.#entries.push({ ...entry, bytes })
    this.#changeCount += entry.changes.length
    this.#bytes += bytes
    // Deletes a tenth at a time, because deleting from the front moves all that stays.
    if (this.#changeCount > this.#changesMax * 1.1 || this.#bytes > this.#bytesMax * 1.1) this.#deleteOldest()
  }

  #deleteOldest(): void {
    let count = 0
    while (this.#changeCount > this.#changesMax || this.#bytes > this.#bytesMax) {
      const { index, changes, bytes } = this.#entries[count++]!
      this.#changeCount -= changes.length
      this.#bytes -= bytes
      this.#firstIndex = index + 1
    }
    this.#entries.splice(0, count)
  }

  /** Up to `entriesMax` entries with changes, oldest first, from this index on. */
  from(index: number, entriesMax: number): readonly EntryChanges[] {
    // Most readers are close to the end.
    let start = this.#entries.length
    while (start > 0 && this.#entries[start - 1]!.index >= index) start--
    return this.#entries.slice(start, start + entriesMax)
  }
}
