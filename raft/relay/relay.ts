// The state for log relaying, in which learners pull the committed log from another node (their upstream) instead of
// the leader. Without relays, the leader's traffic for each commit grows with the number of nodes
// (cli/docs/reference/performance.md).
import type { AssignUpstreams, Pull } from '../message.ts'
import type { NodeId } from '../saved.ts'

/** How up to date a node is: its term, commit index and heartbeat round. */
export type ReplicationPosition = {
  readonly term: number
  readonly commit: number
  /** The newest known heartbeat round of this term's leader. */
  readonly round: number
}

/** The state of a learner that pulls the log. Ages are in ticks. */
export type PullState = {
  /** The term of the leader that assigned the upstreams. */
  readonly term: number
  /** The upstreams in failover order. Never empty. */
  readonly upstreams: readonly NodeId[]
  readonly reportTicks: number
  readonly patienceTicks: number
  position: number
  /** True if every upstream was tried and none forwarded a new heartbeat. */
  isExhausted: boolean
  /** The replication position sent in the last pull. */
  requested: ReplicationPosition
  ticksSincePull: number
  ticksSinceReport: number
  /** Ticks since the current upstream forwarded a new heartbeat. */
  ticksSinceNews: number
}

/**
 * A relay's record of the last pull from a downstream node. The pull is a long poll: it gets one response, as soon as
 * there is something new.
 */
export type Downstream = {
  readonly requested: ReplicationPosition
  isAnswered: boolean
  ticks: number
  /** Ticks since the last response to this downstream node. */
  ticksSinceReply: number
}

export const startPull = (assignment: AssignUpstreams, requested: ReplicationPosition): PullState => ({
  term: assignment.term,
  upstreams: assignment.upstreams,
  reportTicks: assignment.reportTicks,
  patienceTicks: assignment.patienceTicks,
  position: 0,
  isExhausted: false,
  requested,
  ticksSincePull: 0,
  ticksSinceReport: 0,
  ticksSinceNews: 0,
})

export const startDownstream = (
  { term, commit, round }: Pull,
  ticksSinceReply = Number.POSITIVE_INFINITY,
): Downstream => ({
  requested: { term, commit, round },
  isAnswered: false,
  ticks: 0,
  ticksSinceReply,
})

/** Whether `own` is ahead of `requested` in term, commit index or heartbeat round. */
export const hasNewsFor = (requested: ReplicationPosition, own: ReplicationPosition): boolean =>
  own.term > requested.term || own.commit > requested.commit || own.round > requested.round
