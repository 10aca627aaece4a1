/** Runs a changing set of keyed tasks: starts the new ones, aborts the obsolete ones, and retries after failures. */
import type { Clock } from '../../async/clock.ts'
import { pause } from '../../async/stream.ts'
import { messageOf } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'

export type Task = {
  /** Contains every input of the task, so that a change restarts it. */
  readonly key: string
  /** For the log: "failed to ACTION". */
  readonly action: string
  readonly volume: string
  /** The interval between starts. If absent, the task runs until it has succeeded once. */
  readonly everyMs?: number
  run(signal: AbortSignal): Promise<void>
}

/** The bounds of the exponential backoff. */
const RETRY_MS_MIN = 500
const RETRY_MS_MAX = 15_000
/** After a run that took longer than its interval, the next one waits this long, to let others use the volume's locks. */
const REST_MS_MIN = 100

export type TaskRunner = { set(tasks: readonly Task[]): void }

export const createTaskRunner = (clock: Clock, log: Log): TaskRunner => {
  const running = new Map<string, AbortController>()

  const repeat = async ({ action, volume, everyMs, run }: Task, signal: AbortSignal): Promise<void> => {
    let retryMs = RETRY_MS_MIN
    let logged = ''
    while (!signal.aborted) {
      const beganMs = clock.monotonicMs()
      try {
        await run(signal)
        if (everyMs === undefined) return
        retryMs = RETRY_MS_MIN
        logged = ''
        await pause(clock, Math.max(REST_MS_MIN, beganMs + everyMs - clock.monotonicMs()), signal)
      } catch (thrown) {
        const error = messageOf(thrown)
        if (!signal.aborted && error !== logged) log.warn(`failed to ${action}`, { volume, error })
        logged = error
        await pause(clock, retryMs, signal)
        // A periodic task slows down to its interval, because each attempt may pause a pod.
        retryMs = Math.min(retryMs * 4, Math.max(RETRY_MS_MAX, everyMs ?? 0))
      }
    }
  }

  return {
    set(tasks) {
      const wanted = new Map(tasks.map(task => [task.key, task]))
      for (const [key, controller] of running) {
        if (wanted.has(key)) continue
        controller.abort()
        running.delete(key)
      }
      for (const [key, task] of wanted) {
        if (running.has(key)) continue
        const controller = new AbortController()
        running.set(key, controller)
        void repeat(task, controller.signal)
      }
    },
  }
}
