/**
 * Change data capture: records what each log entry did to the rows. All events and watches derive from these changes.
 */
import type { Cluster, Token } from '../model/access.ts'
import type { Node } from '../model/node.ts'
import type { ClusterObject } from '../model/object.ts'
import type { Pod } from '../model/pod.ts'
import type { Workload } from '../model/workload.ts'
import type { Command } from './commands.ts'

/** The size of the watch history. A reader that falls further behind must list the state again. */
export const CHANGES_KEPT_MAX = 10_000
/**
 * Limits the total size of the log entries behind the retained changes. It matters when clients repeatedly write large
 * documents.
 */
export const CHANGES_KEPT_BYTES_MAX = 64 * 1024 * 1024

/**
 * A lower limit on that size, which spares the newest entries. An entry takes about three times its size on the heap,
 * so without this limit a steady stream of ordinary writes would hold a hundred megabytes on every node.
 */
const OLDER_BYTES_MAX = 4 * 1024 * 1024
const NEWEST_ENTRIES = 1_000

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

/**
 * One write to one row. An entry may write the same row several times, as when a pod terminates and is then deleted.
 */
export type RowChange = {
  [Name in TableName]: {
    /** The index of the log entry that made the change. */
    readonly index: number
    readonly atMs: number
    readonly table: Name
    /** Null if the row was created. */
    readonly before: Rows[Name] | null
    /** Null if the row was deleted. */
    readonly after: Rows[Name] | null
    /**
     * The zero-based position of the command within its group (transaction). Absent if the entry is a single command.
     */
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
  /**
   * Where the current command's changes start in `#changes`. Earlier changes belong to previous commands of the group.
   */
  #partStart = 0

  /**
   * Starts recording an entry. Nothing is recorded before the first call, so restoring a snapshot produces no changes.
   */
  begin(index: number, atMs: number): void {
    this.#index = index
    this.#atMs = atMs
    this.#changes = []
    this.#part = {}
    this.#partStart = 0
  }

  /** Starts the next command of a group. */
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

  /** All changes since `begin`. Empty after `take`. */
  get all(): readonly RowChange[] {
    return this.#changes ?? []
  }

  /** The changes of the current command only. */
  get recorded(): readonly RowChange[] {
    return this.#partStart === 0 ? this.all : this.all.slice(this.#partStart)
  }

  /** Returns the changes since `begin`, and stops recording. */
  take(): readonly RowChange[] {
    const changes = this.#changes ?? []
    this.#changes = null
    return changes
  }
}

/** How many written keys a table remembers. A reader that falls further behind must rescan all rows. */
const WRITTEN_KEPT_MAX = 10_000

/** A table whose writes are recorded. */
export class Table<Key, Name extends TableName> extends Map<Key, Rows[Name]> {
  readonly #name: Name
  readonly #recorder: ChangeRecorder
  /** The keys of the most recent writes, oldest first. */
  #written: Key[] = []
  #forgottenCount = 0

  constructor(name: Name, recorder: ChangeRecorder) {
    super()
    this.#name = name
    this.#recorder = recorder
  }

  /** Increases with each write. A value computed from the rows stays valid while the version is unchanged. */
  get version(): number {
    return this.#forgottenCount + this.#written.length
  }

  /** Returns the keys written after this version, or null if the history no longer goes back that far. */
  writtenSince(version: number): ReadonlySet<Key> | null {
    return version < this.#forgottenCount
      ? null
      : new Set(this.#written.slice(version - this.#forgottenCount))
  }

  /** Advances the version, so that readers discard what they have cached about this key. */
  protected noteWrite(key: Key): void {
    this.#written.push(key)
    if (this.#written.length <= 2 * WRITTEN_KEPT_MAX) return
    this.#written = this.#written.slice(WRITTEN_KEPT_MAX)
    this.#forgottenCount += WRITTEN_KEPT_MAX
  }

  override set(key: Key, row: Rows[Name]): this {
    this.noteWrite(key)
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

  /** Reorders the table. No row changes, so nothing is recorded. */
  sort(compare: (a: Rows[Name], b: Rows[Name]) => number): void {
    const entries = [...this].sort(([, a], [, b]) => compare(a, b))
    this.clear()
    for (const [key, row] of entries) super.set(key, row)
  }

  override delete(key: Key): boolean {
    const row = this.get(key)
    if (row === undefined) return false
    this.noteWrite(key)
    this.#recorder.record(this.#name, row, null)
    return super.delete(key)
  }
}

/** Returns a cache key that changes with each write to the table. */
export const versionOfRows = (rows: { readonly size: number }): number =>
  rows instanceof Table ? rows.version : 0

/**
 * Returns the keys written after this version, including deleted ones. A reader that is too far behind gets all current
 * keys, plus the keys that it already knows (`known`), because those rows may have been deleted.
 */
export const writtenSince = <Key>(
  rows: ReadonlyMap<Key, unknown>,
  version: number,
  known: () => Iterable<Key>,
): Iterable<Key> =>
  (rows instanceof Table ? rows.writtenSince(version) : null) ?? new Set([...known(), ...rows.keys()])

type SizedEntry = EntryChanges & { readonly bytes: number }

/**
 * The watch history: the recent changes, grouped by log entry. A node starts a new history after it installs a
 * snapshot.
 */
export class ChangeLog {
  readonly #changesMax: number
  readonly #bytesMax: number
  #entries: SizedEntry[] = []
  #changeCount = 0
  #bytes = 0
  #firstIndex: number

  /** `firstIndex` is the index of the first entry whose changes will be added. */
  constructor(firstIndex: number, { changesMax = CHANGES_KEPT_MAX, bytesMax = CHANGES_KEPT_BYTES_MAX } = {}) {
    this.#firstIndex = firstIndex
    this.#changesMax = changesMax
    this.#bytesMax = bytesMax
  }

  /** The history is complete from this log index on. */
  get firstIndex(): number {
    return this.#firstIndex
  }

  /** `bytes` is the size of the entry in the Raft log. */
  add(entry: EntryChanges, bytes: number): void {
    // Audit notes are retained because they produce events, although they change no rows.
    if (entry.changes.length === 0 && entry.command.type !== 'audit/Note') return
    this.#entries.push({ ...entry, bytes })
    this.#changeCount += entry.changes.length
    this.#bytes += bytes
    // Trims in batches of 10 %, because removing from the front of an array moves all remaining elements.
    if (this.#exceeds(1.1, this.#entries.length)) this.#deleteOldest()
  }

  #exceeds(factor: number, entryCount: number): boolean {
    if (this.#changeCount > this.#changesMax * factor || this.#bytes > this.#bytesMax * factor) return true
    return entryCount > NEWEST_ENTRIES * factor && this.#bytes > OLDER_BYTES_MAX * factor
  }

  #deleteOldest(): void {
    let count = 0
    while (this.#exceeds(1, this.#entries.length - count)) {
      const { index, changes, bytes } = this.#entries[count++]!
      this.#changeCount -= changes.length
      this.#bytes -= bytes
      this.#firstIndex = index + 1
    }
    this.#entries.splice(0, count)
  }

  /** Returns up to `entriesMax` entries, oldest first, starting at this log index. */
  from(index: number, entriesMax: number): readonly EntryChanges[] {
    // Searches backwards, because most readers are nearly caught up.
    let start = this.#entries.length
    while (start > 0 && this.#entries[start - 1]!.index >= index) start--
    return this.#entries.slice(start, start + entriesMax)
  }
}
