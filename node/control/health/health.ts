/** Computes a node's health score from 0 to 100, with the reasons for each penalty. */

export type HealthFacts = {
  /** How often the node was recently declared dead. Old losses expire. */
  readonly losses: number
  /** The write latency of the node's Raft log. Null if unknown. */
  readonly diskMs: number | null
  /**
   * How far the node's clock is ahead of its peers'. Null if unknown, or if there are too few nodes to identify the
   * wrong clock.
   */
  readonly skewMs: number | null
  /** Workloads whose pods fail to start on this node but run on others. */
  readonly startFailures: readonly string[]
}

export type NodeHealth = {
  /** 100 means fully healthy. */
  readonly score: number
  /** The reasons for a lowered score, as phrases for users, worst first. */
  readonly ailments: readonly string[]
}

/**
 * The largest penalty for one cause. It is enough to make a node unhealthy (`auto-drain.ts`), but not to lower its
 * score to 0.
 */
const COST_MAX = 60
/** The penalty for each loss after the first, which may be just a restart. */
const LOSS_COST = 15
/** The penalty for each doubling of the write latency above `DISK_GOOD_MS`. */
const DISK_COST = 12
const DISK_GOOD_MS = 32
const SKEW_MS = 1_000
const SKEW_COST = 25
/** With this much clock skew, the node misjudges whether tokens and certificates have expired. */
const SKEW_BAD_MS = 60_000
const START_COST = 20
const NAMES_MAX = 3

type Penalty = { readonly cost: number; readonly text: string }

export const nodeHealthOf = (facts: HealthFacts): NodeHealth => {
  const all = [lossPenalty(facts), diskPenalty(facts), clockPenalty(facts), startPenalty(facts)]
  const real = all.filter(({ cost }) => cost > 0).sort((left, right) => right.cost - left.cost)
  const cost = real.reduce((sum, penalty) => sum + penalty.cost, 0)
  return { score: Math.max(0, 100 - Math.round(cost)), ailments: real.map(({ text }) => text) }
}

const clamp = (cost: number): number => Math.min(COST_MAX, Math.max(0, cost))

const lossPenalty = ({ losses }: HealthFacts): Penalty => ({
  cost: clamp(LOSS_COST * (losses - 1)),
  text: `it was lost ${losses} times recently`,
})

const diskPenalty = ({ diskMs }: HealthFacts): Penalty => ({
  cost: clamp(DISK_COST * Math.log2(Math.max(1, diskMs ?? 0) / DISK_GOOD_MS)),
  text: `its disk takes ${diskMs} ms for a write`,
})

const clockPenalty = ({ skewMs }: HealthFacts): Penalty => {
  const size = Math.abs(skewMs ?? 0)
  return {
    cost: size >= SKEW_BAD_MS ? COST_MAX : size >= SKEW_MS ? SKEW_COST : 0,
    text: `its clock is about ${Math.round(size / 1_000)} s ${(skewMs ?? 0) > 0 ? 'ahead' : 'behind'}`,
  }
}

const startPenalty = ({ startFailures }: HealthFacts): Penalty => {
  const names = startFailures.slice(0, NAMES_MAX).join(', ')
  const more = startFailures.length > NAMES_MAX ? ` and ${startFailures.length - NAMES_MAX} more` : ''
  return {
    cost: clamp(START_COST * startFailures.length),
    text: `pods of ${names}${more} fail to start here but run elsewhere`,
  }
}
