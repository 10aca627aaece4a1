/** The fault schedule of a chaos run. The same seed gives the same schedule. */
import type { FaultName, FaultRequest } from '../../node/dialects/native/schema/chaos.ts'
import { pick, type Random } from './random.ts'

export type Planned = {
  readonly atMs: number
  /** How the target node is chosen when the fault is injected. */
  readonly target: 'leader' | 'random'
  readonly request: FaultRequest
}

export type ScheduleOptions = {
  readonly forMs: number
  readonly everyMs: number
  readonly faults: readonly FaultName[]
}

/**
 * The maximum fraction of each interval that a fault lasts. The cluster guarantees to tolerate one fault at a time, so
 * it gets the rest of the interval to recover.
 */
const FAULT_SHARE = 0.5
const SHORTEST_MS = 1_000
/** Nodes reject longer faults. */
const LONGEST_MS = 600_000
/** With a shorter interval, even the shortest fault would leave too little time to recover. */
export const EVERY_MS_MIN = SHORTEST_MS / FAULT_SHARE
const SLOW_MS = 150
const CLOCK_MS = 60_000

export const buildSchedule = (
  { forMs, everyMs, faults }: ScheduleOptions,
  random: Random,
): readonly Planned[] => {
  const count = Math.max(1, Math.floor(forMs / everyMs))
  return Array.from({ length: count }, (_, at) => {
    const fault = pick(faults, random) ?? 'kill'
    const durationMs = everyMs * FAULT_SHARE * (0.5 + random() / 2)
    return {
      atMs: at * everyMs,
      target: random() < 0.5 ? 'leader' : 'random',
      request: {
        fault,
        forMs: Math.round(Math.min(LONGEST_MS, Math.max(SHORTEST_MS, durationMs))),
        ...detailsOf(fault, random),
      },
    }
  })
}

const detailsOf = (fault: FaultName, random: Random): Partial<FaultRequest> => {
  if (fault === 'slow') return { ms: SLOW_MS }
  return fault === 'clock' ? { ms: random() < 0.5 ? CLOCK_MS : -CLOCK_MS } : {}
}
