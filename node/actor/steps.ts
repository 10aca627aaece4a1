/** Long calculations in short steps, so that a node does its other work in between. */
import type { Clock } from '../async/clock.ts'

/** Yields after each step, and returns the result. */
export type Steps<Result> = Generator<undefined, Result, undefined>

/** A heartbeat or a request waits no longer than this, and one step. */
const TURN_MS = 4

/** Goes on for a few milliseconds. Null: more is left to do. */
export const takeTurn = <Result>(
  steps: Steps<Result>,
  clock: Pick<Clock, 'monotonicMs'>,
): { readonly result: Result } | null => {
  const untilMs = clock.monotonicMs() + TURN_MS
  do {
    const { done, value } = steps.next()
    if (done) return { result: value }
  } while (clock.monotonicMs() < untilMs)
  return null
}

export const inTurns = async <Result>(steps: Steps<Result>, clock: Clock): Promise<Result> => {
  for (;;) {
    const end = takeTurn(steps, clock)
    if (end !== null) return end.result
    await new Promise<void>(resolve => {
      clock.after(0, resolve)
    })
  }
}
