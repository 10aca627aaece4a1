/** Applies committed Raft entries to the store in bounded slices, and decides when a snapshot is due. */
import {
  type Configuration,
  type Entry,
  emptyConfiguration,
  type SnapshotMetadata,
} from '../../raft/index.ts'
import type { State } from '../../scheduler/index.ts'
import type { Steps } from '../actor/steps.ts'
import type { Startup } from './startup.ts'
import { decodeState, type RequestResult, type WritableStore } from './store.ts'

/**
 * These limits bound one slice, so that heartbeats are handled between slices. A plan with a thousand pods is hundreds
 * of kilobytes.
 */
const SLICE_ENTRIES_MAX = 256
const SLICE_BYTES_MAX = 128 * 1024
/** The fixed overhead that is counted for each entry. */
const ENTRY_BYTES_MIN = 64

export type Applied = {
  readonly settled: readonly RequestResult[]
  readonly index: number
  readonly term: number
}

/** A snapshot to take. `trailing` is the number of entries before the snapshot that compaction must retain. */
export type NextSnapshot = {
  readonly meta: SnapshotMetadata
  readonly trailing: number
  readonly data: Steps<Uint8Array>
}

export type SnapshotPolicy = {
  /** A snapshot is due after this many entries or bytes, whichever comes first. */
  readonly snapshotEntries: number
  readonly snapshotBytes: number
}

export class Applier {
  readonly #store: WritableStore
  readonly #policy: SnapshotPolicy
  #queue: Entry[] = []
  /** The configuration as of the last applied entry, for the next snapshot. */
  #configuration: Configuration = emptyConfiguration
  #appliedIndex = 0
  #snapshotIndex = 0
  #bytesSinceSnapshot = 0
  #bytesAtSnapshot = 0

  /**
   * If only the Raft core was restarted, the store may be ahead of the snapshot on disk. The store then keeps its
   * state.
   */
  constructor(store: WritableStore, policy: SnapshotPolicy, startup: Startup) {
    this.#store = store
    this.#policy = policy
    const meta = startup.saved.snapshot
    this.#appliedIndex = meta?.index ?? 0
    this.#snapshotIndex = this.#appliedIndex
    this.#configuration = meta?.configuration ?? emptyConfiguration
    if (startup.snapshot !== null && store.state().index < this.#appliedIndex)
      store.replace(decodeState(startup.snapshot.data))
  }

  queue(entries: readonly Entry[]): void {
    this.#queue.push(...entries)
  }

  /** Installs a snapshot from the leader, which replaces the state and all queued entries. */
  install(meta: SnapshotMetadata, state: State): void {
    this.#queue = []
    this.#appliedIndex = meta.index
    this.#snapshotIndex = meta.index
    this.#bytesSinceSnapshot = 0
    this.#bytesAtSnapshot = 0
    this.#configuration = meta.configuration
    this.#store.replace(state)
  }

  get hasMore(): boolean {
    return this.#queue.length > 0
  }

  /** Applies the next slice. Returns null if no entry is queued. */
  next(): Applied | null {
    const slice = this.#queue.splice(0, this.#sliceLength())
    const last = slice.at(-1)
    if (last === undefined) return null
    const settled = this.#store.applyAll(slice)
    for (const entry of slice) {
      if (entry.type === 'configuration') this.#configuration = entry.configuration
      this.#bytesSinceSnapshot += bytesOf(entry)
    }
    this.#appliedIndex = last.index
    return { settled, index: last.index, term: last.term }
  }

  #sliceLength(): number {
    let length = 0
    for (let bytes = 0; length < SLICE_ENTRIES_MAX && bytes < SLICE_BYTES_MAX; length++) {
      const entry = this.#queue[length]
      if (entry === undefined) break
      bytes += bytesOf(entry)
    }
    return length
  }

  get isSnapshotDue(): boolean {
    // After a restart of the core, the store can be ahead of the applied index. The snapshot must wait until they
    // match.
    if (this.#store.state().index !== this.#appliedIndex) return false
    const entries = this.#appliedIndex - this.#snapshotIndex
    return entries >= this.#policy.snapshotEntries || this.#bytesSinceSnapshot >= this.#policy.snapshotBytes
  }

  /**
   * Starts a snapshot. The log retains the entries since the previous snapshot, so that the node can fall back to that
   * one if the new one is damaged, and slow peers can catch up from the log.
   */
  snapshot(): NextSnapshot {
    const { index, term } = this.#store.state()
    this.#bytesAtSnapshot = this.#bytesSinceSnapshot
    const meta = { index, term, configuration: this.#configuration }
    return { meta, trailing: index - this.#snapshotIndex, data: this.#store.encoding() }
  }

  /** Records that a snapshot is durable. Returns false if a newer one was installed meanwhile. */
  snapshotTaken(index: number): boolean {
    if (index <= this.#snapshotIndex) return false
    this.#snapshotIndex = index
    this.#bytesSinceSnapshot -= this.#bytesAtSnapshot
    return true
  }
}

const bytesOf = (entry: Entry): number =>
  ENTRY_BYTES_MIN + (entry.type === 'normal' ? entry.data.byteLength : 0)
