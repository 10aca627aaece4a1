// The learner's side of log relaying: it pulls the committed log from its upstream (a relay node) and reports its
// progress to the leader.
import type { Core } from '../core.ts'
import { isMember } from '../membership.ts'
import type { AssignUpstreams, Envelope, Pulled } from '../message.ts'
import { idleDelayTicks } from '../quiesce.ts'
import { adopt, followLeader } from '../roles/follower.ts'
import type { NodeId } from '../saved.ts'
import { hasNewsFor, type PullState, startPull } from './relay.ts'

/**
 * Handles the leader's assignment of upstreams. Voters ignore it, because only direct contact with the leader may reset
 * their election timer.
 */
export const onAssignUpstreams = (core: Core, envelope: Envelope, message: AssignUpstreams): void => {
  if (message.upstreams.length === 0) return leaveUpstreams(core)
  if (message.upstreams.includes(core.id)) return core.drop(envelope, 'pullsFromItself')
  core.pullState = null
  if (core.mayCampaign) return report(core)
  const pullState = startPull(message, core.replicationPosition)
  core.pullState = pullState
  core.fact({ type: 'upstreamChanged', upstream: upstreamOf(pullState) })
  pull(core, pullState)
  report(core)
  // A new leader assigns hundreds of learners at once. A random offset spreads their reports.
  pullState.ticksSinceReport = core.draw(0, Math.max(0, pullState.reportTicks - 1))
}

/** Stops pulling, because the leader replicates directly again or this node is no longer a learner. */
export const leaveUpstreams = (core: Core): void => {
  if (core.pullState === null) return
  core.pullState = null
  core.fact({ type: 'upstreamChanged', upstream: null })
}

/**
 * Handles committed entries and heartbeats from an upstream. The entries may overwrite conflicting local ones, because
 * they are known to be committed. Only a newer heartbeat round proves that the leader is alive.
 */
export const onPulled = (core: Core, envelope: Envelope, message: Pulled): void => {
  const { pullState } = core
  if (pullState === null || core.mayCampaign || !pullState.upstreams.includes(envelope.from))
    return core.drop(envelope, 'unasked')
  const { leader } = message
  if (leader === core.id || (leader !== null && core.leader !== null && core.leader !== leader))
    return core.drop(envelope, 'otherLeader')
  appendPulled(core, envelope, message)
  noteHeartbeat(core, pullState, message)
  if (core.mayCampaign) return leaveUpstreams(core)
  if (hasNewsFor(pullState.requested, core.replicationPosition)) pull(core, pullState)
  if (isReportNear(core, pullState)) report(core)
}

/** Whether a report is nearly due. Frequent reports are sent together with a pull, which saves a wake-up. */
const isReportNear = ({ options }: Core, { reportTicks, ticksSinceReport }: PullState): boolean =>
  reportTicks <= options.heartbeatTicks && ticksSinceReport >= idleDelayTicks(options)

/** Fails over to the next upstream at once, because the current one rejected the pull or its process has exited. */
export const upstreamFailed = (core: Core, upstream: NodeId): void => {
  if (core.pullState !== null && upstreamOf(core.pullState) === upstream) tryNext(core, core.pullState)
}

export const tickPulling = (core: Core): void => {
  const { pullState } = core
  if (pullState === null) return
  if (core.mayCampaign || !isMember(core.configuration, core.id)) return leaveUpstreams(core)
  pullState.ticksSincePull += 1
  pullState.ticksSinceReport += 1
  pullState.ticksSinceNews += 1
  const due = dueTicks(core, pullState)
  if (pullState.ticksSinceNews >= due.next) tryNext(core, pullState)
  if (pullState.ticksSincePull >= due.pull) pull(core, pullState)
  if (pullState.ticksSinceReport >= due.report) report(core)
}

/**
 * The timeouts for failing over, pulling again, and reporting. All derive from the interval of heartbeats to learners.
 */
export const dueTicks = (
  { options }: Core,
  { patienceTicks, reportTicks, isExhausted }: PullState,
): { readonly next: number; readonly pull: number; readonly report: number } => ({
  next: patienceTicks + idleDelayTicks(options),
  // A healthy upstream responds once per learner heartbeat. If no response arrives, a message was lost.
  pull: options.heartbeatTicks + options.idleHeartbeatTicks,
  report: isExhausted ? options.heartbeatTicks : reportTicks + options.idleHeartbeatTicks,
})

const upstreamOf = ({ upstreams, position }: PullState): NodeId => upstreams[position]!

const noteHeartbeat = (core: Core, pullState: PullState, { leader, round, age, ...heard }: Pulled): void => {
  if (leader === null || round <= core.roundHeard) return
  const localAge = core.leader === leader ? Math.min(age, core.ticksSinceLeader) : age
  followLeader(core, leader, heard.quietTicks)
  core.hearOfCommit(heard.commit, heard.commitAge ?? Number.POSITIVE_INFINITY)
  core.roundHeard = round
  core.electionTicks = localAge
  core.ticksSinceLeader = localAge
  pullState.ticksSinceNews = 0
  pullState.isExhausted = false
}

const appendPulled = (core: Core, envelope: Envelope, { prevIndex, prevTerm, entries }: Pulled): void => {
  if (prevIndex > core.commitIndex) return core.drop(envelope, 'gap')
  if (prevIndex >= core.log.firstIndex - 1 && !core.log.has(prevIndex, prevTerm))
    return core.drop(envelope, 'contradictsCommitted')
  if (!adopt(core, entries)) return core.drop(envelope, 'contradictsCommitted')
  core.commitTo(prevIndex + entries.length)
}

const pull = (core: Core, pullState: PullState): void => {
  pullState.requested = core.replicationPosition
  pullState.ticksSincePull = 0
  core.send(upstreamOf(pullState), { type: 'pull', ...pullState.requested })
}

/**
 * Fails over to the next upstream. After the last one, the learner waits for a timeout, so that it never busy-loops.
 */
const tryNext = (core: Core, pullState: PullState): void => {
  pullState.position = (pullState.position + 1) % pullState.upstreams.length
  pullState.ticksSinceNews = 0
  core.fact({ type: 'upstreamChanged', upstream: upstreamOf(pullState) })
  if (pullState.position === 0) pullState.isExhausted = true
  else pull(core, pullState)
  report(core)
}

/** Reports progress directly to the leader. The reported entries are committed and durable on this node. */
const report = (core: Core): void => {
  const { pullState } = core
  if (core.leader === null) return
  if (pullState !== null) pullState.ticksSinceReport = 0
  core.send(core.leader, {
    type: 'report',
    term: core.term,
    match: Math.min(core.commitIndex, core.writes.persistedIndex),
    upstream: pullState === null || pullState.isExhausted ? null : upstreamOf(pullState),
  })
}
