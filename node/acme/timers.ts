/** Abortable delays and timeouts that use the node's injected clock. */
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
  /** The error to reject with after `timeoutMs`. */
  readonly error: Error
  /** Aborts the work early. If absent, only the timeout does. */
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
