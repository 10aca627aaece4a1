// The data structures for pending linearizable reads. read-index.ts processes them.
import type { NodeId } from '../saved.ts'

/** Where a read comes from: this node, with the caller's key, or a follower, with the follower's read id. */
export type ReadOrigin =
  | { readonly type: 'local'; readonly key: string }
  | { readonly type: 'remote'; readonly from: NodeId; readonly id: number }

/** A read on the leader. `ticks` is its age. */
export type WaitingRead = { readonly origin: ReadOrigin; ticks: number }

/** A read that is confirmed at `index` once a quorum has acknowledged heartbeat `round`. */
export type StartedRead = WaitingRead & { readonly index: number; readonly round: number }

export type Reads = {
  /** The newest heartbeat round. Never reset, so that late responses cannot match a newer one. */
  round: number
  /** On the leader: reads that wait for the next round, or for the first commit of the term. */
  waiting: WaitingRead[]
  /** On the leader: reads that wait for a quorum to acknowledge their round, in ascending order of round. */
  started: StartedRead[]
  /** Reads that this node forwarded to the leader, by read id. */
  forwarded: Map<number, { readonly key: string; ticks: number }>
  nextId: number
  /** Confirmed reads that wait until `index` is applied. */
  confirmed: { readonly key: string; readonly index: number }[]
}

/** `firstId` is random, so that late responses from before a restart match no read. */
export const emptyReads = (firstId: number): Reads => ({
  round: 0,
  waiting: [],
  started: [],
  forwarded: new Map(),
  nextId: firstId,
  confirmed: [],
})

export const countReads = ({ waiting, started, forwarded, confirmed }: Reads): number =>
  waiting.length + started.length + forwarded.size + confirmed.length
