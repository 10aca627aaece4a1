// Quiescing: an idle Raft leader sends fewer heartbeats, which halves the CPU time and traffic of an idle node
// (cli/docs/reference/performance.md). Learners neither vote nor campaign, so they always receive heartbeats at the
// idle rate.
import type { Core } from './core.ts'
import { isJoint } from './membership.ts'
import type { Options } from './options.ts'
import type { Progress } from './progress.ts'

/** How many ticks longer the idle heartbeat interval is than the normal one. */
export const idleDelayTicks = ({ idleHeartbeatTicks, heartbeatTicks }: Options): number =>
  idleHeartbeatTicks - heartbeatTicks

/** The extra ticks that this node adds to its election timeout. Learners always wait as if the leader were idle. */
export const graceTicks = (core: Core): number =>
  core.mayCampaign ? core.quietTicks : Math.max(core.quietTicks, idleDelayTicks(core.options))

/** Returns to the normal heartbeat interval. Called on any activity. */
export const unquiesce = (core: Core): void => {
  if (core.quietTicks > 0) core.ticksSinceUnquiesced = 0
  core.ticksSinceActivity = 0
  core.quietTicks = 0
}

export const tickQuiesce = (core: Core): void => {
  core.ticksSinceUnquiesced += 1
  if (isIdle(core)) core.ticksSinceActivity += 1
  else unquiesce(core)
}

/**
 * Chooses how many ticks the next heartbeat may be delayed. The heartbeat carries this value, and followers wait that
 * much longer.
 */
export const chooseHeartbeatDelay = (core: Core): number => {
  const isQuiet = core.ticksSinceActivity >= core.options.electionTicksMax
  core.quietTicks = isQuiet ? idleDelayTicks(core.options) : 0
  return core.quietTicks
}

/**
 * The expected interval between responses of a healthy peer. Just after the leader stops being idle, the last responses
 * may still be a whole idle interval old. An overdue learner gets no extra time.
 */
export const contactTicks = (core: Core, progress: Progress): number => {
  const { options, quietTicks, ticksSinceUnquiesced } = core
  const baseTicks = options.heartbeatTicks + progress.reportTicks
  if (progress.isVoter)
    return baseTicks + (ticksSinceUnquiesced <= options.heartbeatTicks ? idleDelayTicks(options) : quietTicks)
  const isOverdue = progress.ticksSinceHeard >= overdueTicks(core, progress)
  return baseTicks + (isOverdue ? 0 : idleDelayTicks(options))
}

/** Whether the peer has responded within the minimum election timeout, plus any idle delay. */
export const isRecentlyActive = (
  { options, quietTicks }: Core,
  { isVoter, ticksSinceHeard }: Progress,
): boolean => ticksSinceHeard < options.electionTicksMin + (isVoter ? quietTicks : idleDelayTicks(options))

/** After this many ticks without a response, the leader considers the peer unreachable and stops waiting for it. */
export const silentTicks = ({ options }: Core, { reportTicks }: Progress): number =>
  options.electionTicksMax + 2 * reportTicks

/** After this many ticks without a response, a peer is overdue even at the idle heartbeat rate. */
export const overdueTicks = ({ options }: Core, { reportTicks }: Progress): number =>
  options.idleHeartbeatTicks + options.heartbeatTicks + reportTicks

/** Whether every voter either has the whole log and responds on time, or is considered unreachable. */
const isIdle = (core: Core): boolean => {
  if (core.transferTarget !== null || isJoint(core.configuration)) return false
  for (const progress of core.peers.values()) {
    if (!progress.isVoter) continue
    if (progress.ticksSinceHeard >= silentTicks(core, progress)) continue
    if (progress.ticksSinceHeard >= overdueTicks(core, progress)) return false
    if (progress.match < core.log.lastIndex) return false
  }
  return true
}
