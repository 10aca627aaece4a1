// Tracks the disk writes of the Raft log: what is durable, what is in flight, and what to write next.
import assert from 'node:assert'
import type { Log } from './log.ts'
import type { Persist } from './ready.ts'
import type { HardState, SnapshotMetadata } from './saved.ts'

/**
 * Writes are numbered, and the disk carries them out in order. A truncated entry may be appended again, with the same
 * index and term, by another leader. An acknowledgement of the first write must not count for the second (etcd's append
 * ABA race). So a truncation also lowers what the writes in progress confirm.
 */
export class Writes {
  /** The log is durable up to this index. */
  persistedIndex: number
  private sequence = 0
  /** Entries up to this index were returned in `Ready.persist`. */
  private handedIndex: number
  private handedState: HardState
  private underWay: { sequence: number; lastIndex: number }[] = []
  private snapshot: SnapshotMetadata | null = null
  private truncateFrom: number | null = null
  private compaction: Persist['compact'] = null

  constructor(lastIndex: number, hardState: HardState) {
    this.persistedIndex = lastIndex
    this.handedIndex = lastIndex
    this.handedState = hardState
  }

  /** The sequence number of this step's write. */
  get nextSequence(): number {
    return this.sequence + 1
  }

  truncated(from: number): void {
    if (from <= this.handedIndex) {
      this.truncateFrom = Math.min(this.truncateFrom ?? from, from)
      this.handedIndex = from - 1
    }
    this.forget(from - 1)
  }

  /** A snapshot replaced the log. Of the old log, only entries up to `commitIndex` still count as durable. */
  replaced(snapshot: SnapshotMetadata, commitIndex: number): void {
    this.snapshot = snapshot
    this.truncateFrom = null
    this.compaction = null
    this.handedIndex = snapshot.index
    this.forget(commitIndex)
  }

  compacted(snapshot: SnapshotMetadata, firstIndex: number): void {
    this.compaction = { snapshot, firstIndex }
  }

  /** Returns this step's write, or null if there is none. A new commit index alone does not cause a write. */
  take(log: Log, hardState: HardState): Persist | null {
    const mustSaveVote = hardState.term !== this.handedState.term || hardState.vote !== this.handedState.vote
    const hasContent =
      this.snapshot !== null ||
      this.truncateFrom !== null ||
      this.compaction !== null ||
      log.lastIndex > this.handedIndex
    if (!mustSaveVote && !hasContent) return null

    const hasNewCommit = hardState.commit !== this.handedState.commit
    this.sequence += 1
    const persist: Persist = {
      sequence: this.sequence,
      hardState: mustSaveVote || hasNewCommit ? hardState : null,
      snapshot: this.snapshot,
      truncateFrom: this.truncateFrom,
      entries: log.slice(this.handedIndex + 1, log.lastIndex, Number.POSITIVE_INFINITY),
      compact: this.compaction,
    }
    this.handedIndex = log.lastIndex
    this.handedState = hardState
    this.snapshot = null
    this.truncateFrom = null
    this.compaction = null
    this.underWay.push({ sequence: this.sequence, lastIndex: this.handedIndex })
    return persist
  }

  /** All writes up to `sequence` are durable. */
  acknowledge(sequence: number): void {
    assert(sequence <= this.sequence, 'only writes handed to the disk are acknowledged')
    while (this.underWay.length > 0 && this.underWay[0]!.sequence <= sequence)
      this.persistedIndex = Math.max(this.persistedIndex, this.underWay.shift()!.lastIndex)
  }

  private forget(through: number): void {
    this.persistedIndex = Math.min(this.persistedIndex, through)
    for (const write of this.underWay) write.lastIndex = Math.min(write.lastIndex, through)
  }
}
