// Computes how many of the next ticks only advance counters, so that an idle process can sleep through them.
// cli/docs/reference/performance.md has the CPU time that this saves.
import type { Core } from './core.ts'
import { isJoint, isMember } from './membership.ts'
import { graceTicks, overdueTicks, silentTicks } from './quiesce.ts'
import { countReads } from './reads/reads.ts'
import { dueTicks } from './relay/pull.ts'
import { hasNewsFor, type PullState } from './relay/relay.ts'
import { ticksToHeartbeat } from './relay/serve.ts'
import { hasQuorum } from './roles/leader.ts'
import { quorumTicks } from './stalls.ts'

/**
 * Returns how many of the next ticks only advance counters, provided that no other input arrives. The result may be too
 * low, but never too high. A follower sleeps at most until a heartbeat is overdue: skipped ticks are delivered
 * together, and after a stall they must not add up to an election timeout.
 */
export const idleTicks = (core: Core): number => {
  if (countReads(core.reads) > 0) return 0
  if (core.role === 'leader') return leaderIdleTicks(core)
  return core.role === 'follower' && core.leader !== null ? followerIdleTicks(core) : 0
}

/**
 * A leader sleeps until its next heartbeat. Transfers and joint consensus have their own timers, so they need every
 * tick.
 */
const leaderIdleTicks = (core: Core): number => {
  if (core.transferTarget !== null || isJoint(core.configuration)) return 0
  // A shorter stall estimate may have ended the wait for the quorum.
  if (!hasQuorum(core)) return 0
  let ticks = core.options.heartbeatTicks + core.quietTicks - core.heartbeatElapsed
  for (const progress of core.peers.values()) {
    if (progress.transfer !== null) return 0
    // The leader must wake when a voter becomes overdue (to stop being idle), and when a peer times out (to check its
    // quorum and relays). A peer that is past these points needs no further tick.
    const overdueIn = overdueTicks(core, progress) - progress.ticksSinceHeard
    const silentIn = silentTicks(core, progress) - progress.ticksSinceHeard
    const lostIn = quorumTicks(core, progress) - progress.ticksSinceHeard
    if (progress.isVoter && lostIn > 0) ticks = Math.min(ticks, lostIn)
    if (progress.isVoter && overdueIn > 0) ticks = Math.min(ticks, overdueIn)
    if (silentIn > 0) ticks = Math.min(ticks, silentIn)
  }
  // A heartbeat that was delayed while idle is due with the next tick.
  return Math.max(0, ticks - 1)
}

const followerIdleTicks = (core: Core): number => {
  const { pullState, electionTimeout, electionTicks, ticksSinceLeader, options } = core
  const overdueIn = 2 * options.heartbeatTicks - ticksSinceLeader
  const ticks = graceTicks(core) + Math.min(overdueIn, electionTimeout - electionTicks)
  const pulling = pullState === null ? ticks : pullIdleTicks(core, pullState)
  return Math.max(0, Math.ceil(Math.min(ticks, pulling, relayIdleTicks(core))) - 1)
}

/** A relay must wake when it may forward the next heartbeat, because forwarding is rate-limited in ticks. */
const relayIdleTicks = (core: Core): number => {
  let ticks = Number.POSITIVE_INFINITY
  for (const downstream of core.downstreams.values())
    if (!downstream.isAnswered && hasNewsFor(downstream.requested, core.replicationPosition))
      ticks = Math.min(ticks, ticksToHeartbeat(core, downstream))
  return ticks
}

const pullIdleTicks = (core: Core, pullState: PullState): number => {
  if (core.mayCampaign || !isMember(core.configuration, core.id)) return 0
  const due = dueTicks(core, pullState)
  return Math.min(
    due.pull - pullState.ticksSincePull,
    due.report - pullState.ticksSinceReport,
    due.next - pullState.ticksSinceNews,
  )
}
