/** When a container that ended is started again, and after how long. Pure; the container's actor obeys. */
import { backoffMs, type RestartPolicy } from '../../../scheduler/index.ts'
import type { ErrorCode } from '../../diagnostics/errors.ts'

/** What follows the end of a run. `restart` comes after a delay, the others are final. */
export type ExitAction = 'restart' | 'succeeded' | 'failed'

/** First wait when the engine is away or would not stop something; doubles up to the maximum. */
const ENGINE_DELAY_MS = 500
const ENGINE_DELAY_MS_MAX = 10_000

/**
 * `restarts` counts those since the container last ran well. Exit code 0 is a success, except under `always`, which
 * keeps a service up whatever it said. A null code (killed, lost) is a failure. Without a policy, because its template is gone, every end
 * is final.
 */
export const exitActionOf = (
  policy: RestartPolicy | null,
  exitCode: number | null,
  restarts: number,
): ExitAction => {
  if (policy === null) return exitCode === 0 ? 'succeeded' : 'failed'
  if (exitCode === 0 && policy.policy !== 'always') return 'succeeded'
  if (policy.policy === 'never') return 'failed'
  return isExhausted(policy, restarts) ? 'failed' : 'restart'
}

export const isExhausted = (policy: RestartPolicy, restarts: number): boolean =>
  policy.attemptsMax !== null && restarts >= policy.attemptsMax

/** Whether a container that could not be started is given up. */
export const isFinalRefusal = (policy: RestartPolicy | null, code: ErrorCode, restarts: number): boolean =>
  policy === null ||
  (code === 'E_COMMAND_INVALID' && policy.policy === 'never') ||
  isExhausted(policy, restarts)

/** `backoffMs`, doubled with each restart since the container last ran well, up to `backoffMsMax`. */
export const restartDelayMs = (policy: RestartPolicy, restarts: number): number =>
  backoffMs(policy.backoffMs, policy.backoffMsMax, restarts)

/** For what is not the container's fault: an engine that is away, a stop that did not work. Never given up. */
export const engineDelayMs = (retries: number): number =>
  backoffMs(ENGINE_DELAY_MS, ENGINE_DELAY_MS_MAX, retries)
