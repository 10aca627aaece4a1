/**
 * A liveness check for streaming responses. It fails each stream if the engine dies, or hangs with the connection still
 * open.
 */
import { finished, PassThrough, type Readable } from 'node:stream'

const PING_INTERVAL_MS = 3_000

export type StreamGuard = {
  /** Returns a pass-through of `stream`, whose errors are mapped by `explain`. */
  watched(stream: Readable, explain: (thrown: unknown) => Error): Readable
}

/** `ping` must reject if the engine does not respond in time. It is called only while streams are open. */
export const createStreamGuard = (
  ping: () => Promise<unknown>,
  intervalMs: number = PING_INTERVAL_MS,
): StreamGuard => {
  const open = new Set<Readable>()
  let isWaiting = false

  const check = async (): Promise<void> => {
    // Streams that open during the ping are not affected by its result.
    const streams = [...open]
    try {
      await ping()
    } catch (thrown) {
      for (const stream of streams) stream.destroy(thrown as Error)
    }
    isWaiting = false
    scheduleCheck()
  }

  const scheduleCheck = (): void => {
    if (isWaiting || open.size === 0) return
    isWaiting = true
    // Only the streams should keep the process alive, not this timer.
    setTimeout(() => void check(), intervalMs).unref()
  }

  return {
    watched(stream, explain) {
      const outer = new PassThrough()
      // Prevents an unhandled error if no reader is left. A reader still gets the error.
      outer.on('error', () => {})
      outer.once('close', () => {
        open.delete(outer)
        stream.destroy()
      })
      finished(stream, { writable: false }, thrown => void (thrown && outer.destroy(explain(thrown))))
      stream.pipe(outer)
      open.add(outer)
      scheduleCheck()
      return outer
    },
  }
}
