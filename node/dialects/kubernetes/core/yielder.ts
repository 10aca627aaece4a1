/** Long work in pieces, so that the node's other work goes on in between. */
import type { Clock } from '../../../async/clock.ts'

const PIECE_MS = 4

/** Call it after each item, and wait for what it returns: null most of the time. */
export type Yielder = () => Promise<void> | null

export const createYielder = (clock: Pick<Clock, 'monotonicMs'>): Yielder => {
  let startedMs = clock.monotonicMs()
  return () =>
    clock.monotonicMs() - startedMs < PIECE_MS
      ? null
      : new Promise(resolve => {
          setImmediate(() => {
            startedMs = clock.monotonicMs()
            resolve()
          })
        })
}
