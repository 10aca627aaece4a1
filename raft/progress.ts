// The leader's replication progress for one peer, as in etcd: what the peer has, what to send next, and flow control.
import assert from 'node:assert'
import type { NodeId, SnapshotMetadata } from './saved.ts'
import { type SnapshotTransfer, startTransfer } from './snapshots/snapshot.ts'

export type ProgressState = 'probe' | 'replicate' | 'snapshot' | 'relay'

type Limits = { readonly inflightMessagesMax: number; readonly inflightBytesMax: number }

/**
 * - `probe`: it is unknown where the logs match. The leader sends one message and waits for a response.
 * - `replicate`: the leader pipelines appends within the in-flight window.
 * - `snapshot`: the peer needs entries that are compacted, so it receives a snapshot.
 * - `relay`: the peer pulls the log from other nodes and reports from time to time.
 *
 * Invariant: `0 <= match < next`.
 */
export class Progress {
  state: ProgressState = 'probe'
  /** Copied from the current configuration by `syncPeers`. Learners receive fewer heartbeats. */
  isVoter = false
  match = 0
  next: number
  isProbePaused = false
  transfer: SnapshotTransfer | null = null
  /** Starts at 0 for a new leader or member, so that each peer has time to respond. */
  ticksSinceHeard = 0
  wasHeard = false
  /** How long the peer may stall, according to its last heartbeat response. */
  stallTicks = 0
  /** The node that the peer pulls from, and the peer's report interval. Null and 0 in states other than `relay`. */
  upstream: NodeId | null = null
  reportTicks = 0
  /** Ticks since the peer left the `relay` state. Infinite if it was never in that state. */
  ticksSinceRelay = Number.POSITIVE_INFINITY
  /** The commit index in the last append. If that was lost, a heartbeat carries it again. */
  commitSent = 0
  /** The newest heartbeat round that the peer has acknowledged. */
  roundAcked = 0
  private inflight: { lastIndex: number; bytes: number }[] = []
  private inflightBytes = 0
  private readonly limits: Limits

  constructor(next: number, limits: Limits) {
    assert(next >= 1, 'next is at least 1')
    this.next = next
    this.limits = limits
  }

  get inflightMessages(): number {
    return this.inflight.length
  }

  get isWindowFull(): boolean {
    return (
      this.inflight.length >= this.limits.inflightMessagesMax ||
      this.inflightBytes >= this.limits.inflightBytesMax
    )
  }

  get isPaused(): boolean {
    if (this.state === 'probe') return this.isProbePaused
    return this.state !== 'replicate' || this.isWindowFull
  }

  tick(): void {
    this.ticksSinceHeard += 1
    this.ticksSinceRelay += 1
  }

  becomeProbe(): void {
    this.next = this.match + 1
    this.enter('probe')
  }

  becomeReplicate(): void {
    this.next = this.match + 1
    this.enter('replicate')
  }

  becomeSnapshot(snapshot: SnapshotMetadata): void {
    this.enter('snapshot')
    this.transfer = startTransfer(snapshot)
  }

  becomeRelay(upstream: NodeId, reportTicks: number): void {
    this.next = this.match + 1
    this.enter('relay')
    this.upstream = upstream
    this.reportTicks = reportTicks
  }

  /** Records that an `append` with `count` entries of `bytes` in total was sent. */
  sent(count: number, bytes: number): void {
    if (this.state === 'probe') {
      this.isProbePaused = true
      return
    }
    assert(this.state === 'replicate', 'appends are sent only in probe and replicate')
    if (count === 0) return
    this.next += count
    this.inflight.push({ lastIndex: this.next - 1, bytes })
    this.inflightBytes += bytes
  }

  /** The peer's disk has all entries up to `index`. Returns whether `match` moved. */
  advance(index: number): boolean {
    this.release(index)
    if (index <= this.match) return false
    this.match = index
    this.next = Math.max(this.next, index + 1)
    this.isProbePaused = false
    return true
  }

  /**
   * The peer rejected an append after `prevIndex`. The logs match up to `possibleMatch` at most. Returns false for an
   * outdated response, which changes nothing.
   */
  retreat(prevIndex: number, possibleMatch: number): boolean {
    if (this.state === 'replicate') {
      if (prevIndex <= this.match) return false
      this.next = this.match + 1
      return true
    }
    if (this.next - 1 !== prevIndex) return false
    this.next = Math.max(Math.min(prevIndex, possibleMatch + 1), this.match + 1)
    this.isProbePaused = false
    return true
  }

  private enter(state: ProgressState): void {
    this.state = state
    this.isProbePaused = false
    this.transfer = null
    this.upstream = null
    this.reportTicks = 0
    this.inflight = []
    this.inflightBytes = 0
    assert(this.match < this.next, 'next is greater than match')
  }

  private release(index: number): void {
    while (this.inflight.length > 0 && this.inflight[0]!.lastIndex <= index)
      this.inflightBytes -= this.inflight.shift()!.bytes
  }
}
