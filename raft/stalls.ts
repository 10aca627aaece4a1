// Adaptive election timeouts. On an overloaded machine a process stalls for seconds, and a new leader would stall just
// as much. So each node announces how long it may stall, in heartbeats and their responses, and nodes wait that much
// longer for each other. Timeouts only grow, and safety does not depend on them. A reset connection still starts an
// election at once.
import type { Core } from './core.ts'
import type { Progress } from './progress.ts'

/** Limits an announced or measured stall, so that a faulty node cannot prevent elections. */
export const limitStall = ({ options }: Core, stallTicks = 0): number =>
  Math.min(stallTicks, options.stallTicksMax)

/** The field that announces this node's stalls. Older versions ignore it. */
export const announceStalls = ({ stallTicks }: Core): { readonly stallTicks?: number } =>
  stallTicks > 0 ? { stallTicks } : {}

/**
 * The extra ticks before this node campaigns, or abandons its campaign. Its own stalls count too, because the machines
 * of a cluster are often overloaded together, and a new leader has announced nothing yet. There are no extra ticks
 * after a failed campaign or a rejected vote: waiting does not resolve a split vote.
 */
export const electionStallTicks = (core: Core): number => {
  if (core.isTimerShortened || (core.role === 'candidate' && [...core.votes.values()].includes(false)))
    return 0
  return Math.max(core.stallTicks, core.leaderStallTicks)
}

/** After this many ticks without a response, a voter no longer counts towards the leader's quorum (check-quorum). */
export const quorumTicks = (core: Core, { stallTicks }: Progress): number =>
  core.options.electionTicksMax + Math.max(core.stallTicks, stallTicks)
