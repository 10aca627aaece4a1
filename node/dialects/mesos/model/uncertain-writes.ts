/** Detects and retries writes with an unknown outcome: the write failed, but may still be committed. */
import type { Clock } from '../../../async/clock.ts'
import { pause } from '../../../async/stream.ts'
import { type ErrorCode, failureOf } from '../../../diagnostics/errors.ts'

const UNCERTAIN: ReadonlySet<ErrorCode> = new Set<ErrorCode>(['E_TIMEOUT', 'E_NO_QUORUM', 'E_NO_LEADER'])

export const isUncertain = (thrown: unknown): boolean => UNCERTAIN.has(failureOf(thrown).code)

/** The delay between attempts. They share a request id, so the log applies the write only once. */
export const RETRY_MS = 250

/**
 * Retries `act` while its outcome is unknown, until the signal aborts. `act` must use the same request id each time.
 */
export const untilCertain = async <Result>(
  clock: Clock,
  signal: AbortSignal,
  act: () => Promise<Result>,
): Promise<Result> => {
  for (;;)
    try {
      return await act()
    } catch (thrown) {
      if (!isUncertain(thrown) || signal.aborted) throw thrown
      await pause(clock, RETRY_MS, signal)
    }
}
