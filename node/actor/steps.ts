/** Cooperative time slicing: runs a long computation in short steps, so that it does not block the event loop. */
import type { Clock } from '../async/clock.ts'

/** A computation that yields after each step and returns its result. */
export type Steps<Result> = Generator<undefined, Result, undefined>

/** The length of a time slice. A heartbeat or request waits at most this long, plus one step. */
const SLICE_MS = 4

/** Runs steps for one time slice. Returns null if the computation is not finished. */
export const runSlice = <Result>(
  steps: Steps<Result>,
  clock: Pick<Clock, 'monotonicMs'>,
): { readonly result: Result } | null => {
  const untilMs = clock.monotonicMs() + SLICE_MS
  do {
    const { done, value } = steps.next()
    if (done) return { result: value }
  } while (clock.monotonicMs() < untilMs)
  return null
}

export const runInSlices = async <Result>(steps: Steps<Result>, clock: Clock): Promise<Result> => {
  for (;;) {
    const finished = runSlice(steps, clock)
    if (finished !== null) return finished.result
    await new Promise<void>(resolve => {
      clock.after(0, resolve)
    })
  }
}
