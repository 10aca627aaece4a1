/** Answers that go on: each ends with a failure when its engine dies, or hangs and keeps the connection open. */
import { finished, PassThrough, type Readable } from 'node:stream'

const PING_INTERVAL_MS = 3_000

export type StreamGuard = {
  /** The same bytes. An error of the stream comes out as `explain` says it. */
  watched(stream: Readable, explain: (thrown: unknown) => Error): Readable
}

/** `ping` rejects when the engine does not answer in time. It is asked only while there are streams. */
export const createStreamGuard = (
  ping: () => Promise<unknown>,
  intervalMs: number = PING_INTERVAL_MS,
): StreamGuard => {
  const open = new Set<Readable>()
  let isWaiting = false

  const look = async (): Promise<void> => {
    // Not those that begin while the ping is under way.
    const asked = [...open]
    try {
      await ping()
    } catch (thrown) {
      for (const stream of asked) stream.destroy(thrown as Error)
    }
    isWaiting = false
    lookLater()
  }

  const lookLater = (): void => {
    if (isWaiting || open.size === 0) return
    isWaiting = true
    // The streams keep the program alive, not this.
    setTimeout(() => void look(), intervalMs).unref()
  }

  return {
    watched(stream, explain) {
      const outer = new PassThrough()
      // Who reads it hears of the error all the same; nobody may be reading any more.
      outer.on('error', () => {})
      outer.once('close', () => {
        open.delete(outer)
        stream.destroy()
      })
      finished(stream, { writable: false }, thrown => void (thrown && outer.destroy(explain(thrown))))
      stream.pipe(outer)
      open.add(outer)
      lookLater()
      return outer
    },
  }
}
