/** Delays and timeouts that run on the node's clock, and end with an abort signal. */
import type { Clock } from '../async/clock.ts'
import { pause } from '../async/stream.ts'

/** Rejects with the signal's reason when it is aborted. */
export const sleep = async (clock: Clock, delayMs: number, signal: AbortSignal): Promise<void> => {
  await pause(clock, delayMs, signal)
  signal.throwIfAborted()
}

type Timeout = {
  readonly clock: Clock
  readonly timeoutMs: number
  /** The rejection after `timeoutMs`. */
  readonly error: Error
  /** Absent: only the timeout ends the work. */
  readonly signal?: AbortSignal
}

/** Rejects at the timeout even if `work` ignores its signal, as DNS lookups do. */
export const withTimeout = <Result>(
  { clock, timeoutMs, error, signal: outer }: Timeout,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> =>
  new Promise((resolve, reject) => {
    outer?.throwIfAborted()
    const controller = new AbortController()
    const release = (): void => {
      cancel()
      outer?.removeEventListener('abort', forward)
    }
    const abort = (reason: unknown): void => {
      release()
      reject(reason)
      controller.abort(reason)
    }
    const forward = (): void => abort(outer?.reason)
    const cancel = clock.after(timeoutMs, () => abort(error))
    outer?.addEventListener('abort', forward, { once: true })
    work(controller.signal).finally(release).then(resolve, reject)
  })
