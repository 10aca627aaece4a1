/** Writes that may still come into force although they have failed. */
import type { Clock } from '../../../async/clock.ts'
import { pause } from '../../../async/stream.ts'
import { type ErrorCode, failureOf } from '../../../diagnostics/errors.ts'

const UNCERTAIN: ReadonlySet<ErrorCode> = new Set<ErrorCode>(['E_TIMEOUT', 'E_NO_QUORUM', 'E_NO_LEADER'])

export const isUncertain = (thrown: unknown): boolean => UNCERTAIN.has(failureOf(thrown).code)

/** Between two attempts with the same request id, which the log takes once. */
export const RETRY_MS = 250

/** Acts again while there is no leader, until the client leaves. `act` must have one request id. */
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
