/**
 * The virtual disk of a machine. Acknowledged writes survive a crash. Any prefix of the pending writes may also
 * survive, each one atomically, as the log store's contract allows. The disk can be slow or full.
 */

import type { Clock } from '../../../node/async/clock.ts'
import {
  byAge,
  type LogStore,
  type LogWrite,
  SNAPSHOTS_KEPT,
  type SnapshotReader,
  type SnapshotStore,
  type StoredSnapshot,
} from '../../../node/consensus/storage.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import type { Entry, HardState, SavedState, SnapshotMetadata } from '../../../raft/index.ts'
import type { Prng } from '../../harness/prng.ts'

type Content = {
  readonly hardState: HardState
  readonly snapshot: SnapshotMetadata | null
  readonly entries: readonly Entry[]
}

type Waiting = {
  readonly write: LogWrite
  readonly resolve: () => void
  readonly reject: (thrown: Failure) => void
}

export type DiskCopy = { readonly content: Content | null; readonly snapshots: readonly StoredSnapshot[] }

const EMPTY: Content = { hardState: { term: 0, vote: null, commit: 0 }, snapshot: null, entries: [] }

/** Applies one write, in the order of the parts of `Persist`. */
export const applyWrite = (content: Content, write: LogWrite): Content => {
  let { hardState, snapshot, entries } = content
  if (write.hardState !== null) hardState = write.hardState
  if (write.snapshot !== null) {
    snapshot = write.snapshot
    entries = []
  }
  const cut = write.truncateFrom
  if (cut !== null) entries = entries.filter(entry => entry.index < cut)
  entries = [...entries, ...write.entries]
  const compact = write.compact
  if (compact !== null) {
    snapshot = compact.snapshot
    entries = entries.filter(entry => entry.index >= compact.firstIndex)
  }
  return { hardState, snapshot, entries }
}

export class SimulatedDisk {
  #content: Content | null = null
  #snapshots: readonly StoredSnapshot[] = []
  #waiting: Waiting[] = []
  #isSyncing = false
  #isBroken = false
  #life = 0
  #slownessFactor = 1
  #isFull = false
  readonly #clock: Clock
  readonly #rng: Prng
  readonly #onWriting: (writes: readonly LogWrite[]) => void

  /** `onWriting` is called with each group of writes when its fsync begins. */
  constructor(clock: Clock, rng: Prng, onWriting: (writes: readonly LogWrite[]) => void = () => undefined) {
    this.#clock = clock
    this.#rng = rng
    this.#onWriting = onWriting
  }

  setSlowness(factor: number): void {
    this.#slownessFactor = factor
  }

  setFull(isFull: boolean): void {
    this.#isFull = isFull
  }

  /** Simulates a process crash or power cut. A prefix of the unacknowledged writes may survive. */
  crash(): void {
    this.#life++
    for (const { write } of this.#waiting) {
      // After a failed write, no later write may succeed, or the log would have a gap.
      if (this.#isBroken || !this.#rng.chance(0.5)) break
      this.#content = applyWrite(this.#content ?? EMPTY, write)
    }
    this.#waiting = []
    this.#isSyncing = false
    this.#isBroken = false
  }

  /** Returns the log that would survive a power cut now. For checkers. */
  durable(): SavedState | null {
    return this.#content
  }

  /** Whether no write is pending. For checkers. */
  isIdle(): boolean {
    return this.#waiting.length === 0
  }

  /** Returns the index of the newest snapshot file. For checkers. */
  snapshotIndex(): number {
    return this.#snapshots[0]?.meta.index ?? 0
  }

  /** A copy of the durable content. */
  copy(): DiskCopy {
    return { content: this.#content, snapshots: this.#snapshots }
  }

  /** Replaces the content by an older copy. */
  restore({ content, snapshots }: DiskCopy): void {
    this.#content = content
    this.#snapshots = snapshots
  }

  logStore(): LogStore {
    const life = this.#life
    const isGone = () => life !== this.#life
    return {
      load: async () => {
        await this.#delay(1)
        if (isGone()) return never()
        this.#isBroken = false
        return this.#content === null ? null : { ...this.#content }
      },
      write: write =>
        new Promise((resolve, reject) => {
          if (isGone()) return
          this.#waiting.push({ write, resolve, reject })
          this.#sync()
        }),
      close: async () => {},
    }
  }

  snapshotStore(): SnapshotStore {
    const life = this.#life
    return {
      load: async () => {
        await this.#delay(1)
        return this.#snapshots
      },
      open: async meta => {
        await this.#delay(1)
        if (life !== this.#life) return never()
        const found = this.#snapshots.find(
          stored => stored.meta.index === meta.index && stored.meta.term === meta.term,
        )
        return found === undefined ? null : this.#readerOf(found.data)
      },
      save: async snapshot => {
        await this.#delay(2 + this.#rng.between(0, 6))
        if (life !== this.#life) return never()
        if (this.#isFull) throw diskIsFull()
        const others = this.#snapshots.filter(stored => byAge(stored.meta, snapshot.meta) !== 0)
        this.#snapshots = [...others, { meta: snapshot.meta, data: snapshot.data.slice() }]
          .sort((left, right) => byAge(left.meta, right.meta))
          .slice(0, SNAPSHOTS_KEPT)
      },
    }
  }

  #readerOf(whole: Uint8Array): SnapshotReader {
    return {
      read: async (offset, bytesMax) => {
        await this.#delay(0.2)
        const data = whole.slice(offset, offset + bytesMax)
        return { data, isLast: offset + data.byteLength >= whole.byteLength }
      },
      close: async () => {},
    }
  }

  /** Group commit: one fsync covers all writes that are pending when it starts. */
  #sync(): void {
    if (this.#isSyncing) return
    this.#isSyncing = true
    const life = this.#life
    const delayMs = (0.2 + this.#rng.random() * 2) * this.#slownessFactor
    const group = this.#waiting.length
    this.#onWriting(this.#waiting.map(({ write }) => write))
    this.#clock.after(delayMs, () => {
      if (life !== this.#life) return
      this.#isSyncing = false
      const done = this.#waiting.splice(0, group)
      if (this.#isFull || this.#isBroken) {
        this.#isBroken = true
        for (const { reject } of done) reject(diskIsFull())
      } else {
        for (const { write } of done) this.#content = applyWrite(this.#content ?? EMPTY, write)
        for (const { resolve } of done) resolve()
      }
      if (this.#waiting.length > 0) this.#sync()
    })
  }

  #delay(ms: number): Promise<void> {
    return new Promise(resolve => this.#clock.after(ms * this.#slownessFactor, resolve))
  }
}

/** Calls from a process that has exited never complete. */
const never = (): Promise<never> => new Promise(() => undefined)

const diskIsFull = (): Failure =>
  new Failure('E_DISK_FULL', {
    message: 'the disk is full',
    why: 'the simulation filled it',
    try: 'free disk space',
  })
