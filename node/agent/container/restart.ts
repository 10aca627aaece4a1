/**
 * The restart policy: whether an exited container is restarted, and with which backoff. Pure; the container actor acts
 * on the result.
 */
import { backoffMs, type RestartPolicy } from '../../../scheduler/index.ts'
import type { ErrorCode } from '../../diagnostics/errors.ts'

/** What follows the exit of a run. `restart` happens after a backoff; the other actions are final. */
export type ExitAction = 'restart' | 'succeeded' | 'failed'

/** The initial backoff when the engine is unavailable or fails to stop a container. It doubles up to the maximum. */
const ENGINE_DELAY_MS = 500
const ENGINE_DELAY_MS_MAX = 10_000

/**
 * `restarts` counts the restarts since the last stable run. Exit code 0 is a success, except under `always`, which
 * restarts on any code. A null code (killed or lost) is a failure. If the policy is null because the template is gone,
 * every exit is final.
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

/** Whether a failed start is final, so that the container is not retried. */
export const isFinalRefusal = (policy: RestartPolicy | null, code: ErrorCode, restarts: number): boolean =>
  policy === null ||
  (code === 'E_COMMAND_INVALID' && policy.policy === 'never') ||
  isExhausted(policy, restarts)

/** Exponential backoff: `backoffMs`, doubled for each restart since the last stable run, up to `backoffMsMax`. */
export const restartDelayMs = (policy: RestartPolicy, restarts: number): number =>
  backoffMs(policy.backoffMs, policy.backoffMsMax, restarts)

/**
 * The backoff for failures that are not the container's fault, such as an unavailable engine or a failed stop. These
 * are retried forever.
 */
export const engineDelayMs = (retries: number): number =>
  backoffMs(ENGINE_DELAY_MS, ENGINE_DELAY_MS_MAX, retries)
