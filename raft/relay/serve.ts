// The relay's side of log relaying: serves the learners that pull the committed log from this node.
import type { Core } from '../core.ts'
import type { PullRefusalReason } from '../facts.ts'
import { isMember } from '../membership.ts'
import type { Pull } from '../message.ts'
import type { NodeId } from '../saved.ts'
import { type Downstream, hasNewsFor, type ReplicationPosition, startDownstream } from './relay.ts'

/** Holds the pull, as a long poll, until there is something new. */
export const onPull = (core: Core, from: NodeId, message: Pull): void => {
  const refusal = checkPull(core, from)
  if (refusal !== null) return refuse(core, from, refusal)
  core.downstreams.set(from, startDownstream(message, core.downstreams.get(from)?.ticksSinceReply))
}

/** Responds to the pulls for which there is something new. Called at the end of each step. */
export const servePulls = (core: Core): void => {
  if (core.downstreams.size === 0) return
  const { replicationPosition } = core
  for (const [id, downstream] of core.downstreams)
    if (!downstream.isAnswered && isResponseDue(core, downstream, replicationPosition))
      serve(core, id, downstream)
}

/** Forgets nodes that stopped pulling. */
export const tickDownstreams = (core: Core): void => {
  for (const [id, downstream] of core.downstreams) {
    downstream.ticks += 1
    downstream.ticksSinceReply += 1
    if (downstream.ticks >= core.options.electionTicksMax) core.downstreams.delete(id)
  }
}

/**
 * Ticks until the next heartbeat may be forwarded. Forwarding is limited to the rate of heartbeats to learners, because
 * many reads can cause thousands of rounds.
 */
export const ticksToHeartbeat = ({ options }: Core, { ticksSinceReply }: Downstream): number =>
  Math.max(0, options.idleHeartbeatTicks - options.heartbeatTicks / 2 - ticksSinceReply)

/** New commits are forwarded at once, but heartbeats alone are rate-limited. */
const isResponseDue = (core: Core, downstream: Downstream, own: ReplicationPosition): boolean => {
  const { requested } = downstream
  if (!hasNewsFor(requested, own)) return false
  const isHeartbeatOnly = own.term === requested.term && own.commit <= requested.commit
  return !isHeartbeatOnly || ticksToHeartbeat(core, downstream) === 0
}

/** Sends only entries that are known to be committed, because the receiver may apply them. */
const serve = (core: Core, to: NodeId, downstream: Downstream): void => {
  const prevIndex = Math.min(downstream.requested.commit, core.commitIndex)
  const prevTerm = core.log.termAt(prevIndex)
  if (prevTerm === null) return refuse(core, to, 'compacted')
  downstream.isAnswered = true
  downstream.ticksSinceReply = 0
  core.send(to, {
    type: 'pulled',
    term: core.term,
    leader: core.leader,
    round: core.roundHeard,
    age: core.ticksSinceLeader,
    commit: Math.max(core.commitHeard, core.commitIndex),
    commitAge: Number.isFinite(core.ticksSinceCommitHeard) ? core.ticksSinceCommitHeard : null,
    prevIndex,
    prevTerm,
    entries: core.log.slice(prevIndex + 1, core.commitIndex, core.options.appendBytesMax),
    ...(core.quietTicks > 0 ? { quietTicks: core.quietTicks } : {}),
  })
}

const checkPull = (core: Core, from: NodeId): PullRefusalReason | null => {
  if (core.role === 'leader') return 'leading'
  if (!isMember(core.configuration, from)) return 'notMember'
  // Accept twice as many as the leader assigns, to leave capacity for the downstreams of a dead relay.
  const isFull = core.downstreams.size >= 2 * core.options.relayFanOut
  return isFull && !core.downstreams.has(from) ? 'full' : null
}

const refuse = (core: Core, to: NodeId, reason: PullRefusalReason): void => {
  core.downstreams.delete(to)
  core.fact({ type: 'pullRefused', to, reason })
  core.send(to, { type: 'pullRefused', term: core.term })
}
