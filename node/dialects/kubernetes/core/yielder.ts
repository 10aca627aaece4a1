/**
 * Cooperative time slicing: long work yields to the event loop regularly, so that it does not delay the node's other
 * work.
 */
import type { Clock } from '../../../async/clock.ts'

const SLICE_MS = 4

/** Call it after each item, and await the result, which is null until the time slice is used up. */
export type Yielder = () => Promise<void> | null

export const createYielder = (clock: Pick<Clock, 'monotonicMs'>): Yielder => {
  let startedMs = clock.monotonicMs()
  return () =>
    clock.monotonicMs() - startedMs < SLICE_MS
      ? null
      : new Promise(resolve => {
          setImmediate(() => {
            startedMs = clock.monotonicMs()
            resolve()
          })
        })
}
