/** Which faults a run has, and when. The same seed gives the same ones. */
import type { FaultName, FaultRequest } from '../../node/dialects/native/chaos/schema.ts'
import { type Dice, pick } from './dice.ts'

export type Planned = {
  readonly atMs: number
  /** Who it is when the time has come. */
  readonly target: 'leader' | 'random'
  readonly request: FaultRequest
}

export type Wanted = {
  readonly forMs: number
  readonly everyMs: number
  readonly faults: readonly FaultName[]
}

/** One fault at a time, with a rest after it: a cluster promises to bear one. */
const FAULT_SHARE = 0.5
const SHORTEST_MS = 1_000
/** Nodes refuse longer ones. */
const LONGEST_MS = 600_000
/** With less time between them, the shortest faults have no rest. */
export const EVERY_MS_MIN = SHORTEST_MS / FAULT_SHARE
const SLOW_MS = 150
const CLOCK_MS = 60_000

export const scheduleOf = ({ forMs, everyMs, faults }: Wanted, dice: Dice): readonly Planned[] => {
  const count = Math.max(1, Math.floor(forMs / everyMs))
  return Array.from({ length: count }, (_, at) => {
    const fault = pick(faults, dice) ?? 'kill'
    const lastsMs = everyMs * FAULT_SHARE * (0.5 + dice() / 2)
    return {
      atMs: at * everyMs,
      target: dice() < 0.5 ? 'leader' : 'random',
      request: {
        fault,
        forMs: Math.round(Math.min(LONGEST_MS, Math.max(SHORTEST_MS, lastsMs))),
        ...detailsOf(fault, dice),
      },
    }
  })
}

const detailsOf = (fault: FaultName, dice: Dice): Partial<FaultRequest> => {
  if (fault === 'slow') return { ms: SLOW_MS }
  return fault === 'clock' ? { ms: dice() < 0.5 ? CLOCK_MS : -CLOCK_MS } : {}
}
