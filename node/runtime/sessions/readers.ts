/** Tracks the sessions that are still reading a container's output, so that its removal can wait for them. */
import type { Clock } from '../../async/clock.ts'
import { pause } from '../../async/stream.ts'
import type { Frame, Session } from '../session.ts'

/** Without this limit, a stalled client would block the removal forever. */
const WAIT_MS_MAX = 5_000

export type Readers = {
  /** Tracks a session from this call until its last frame is read or it is closed. */
  add(container: string, open: () => Promise<Session>): Promise<Session>
  /** Resolves when the container has no readers left, or after WAIT_MS_MAX. */
  settled(container: string): Promise<void>
}

export const createReaders = (clock: Clock): Readers => {
  const readers = new Map<string, Set<Promise<void>>>()
  return {
    async add(container, open) {
      const { promise, resolve } = Promise.withResolvers<void>()
      const own = readers.get(container) ?? new Set()
      readers.set(container, own.add(promise))
      const end = (): void => {
        own.delete(promise)
        if (own.size === 0 && readers.get(container) === own) readers.delete(container)
        resolve()
      }
      try {
        return withCleanup(await open(), end)
      } catch (thrown) {
        end()
        throw thrown
      }
    },
    async settled(container) {
      const own = readers.get(container)
      if (own === undefined) return
      const over = new AbortController()
      await Promise.race([Promise.all(own), pause(clock, WAIT_MS_MAX, over.signal)])
      over.abort()
    },
  }
}

/** Calls `cleanUp` after the last frame and on `close`, so possibly more than once. */
export const withCleanup = (session: Session, cleanUp: () => void): Session => {
  async function* frames(): AsyncGenerator<Frame> {
    try {
      yield* session.frames
    } finally {
      cleanUp()
    }
  }
  return {
    frames: frames(),
    write: session.write,
    close() {
      session.close()
      cleanUp()
    },
  }
}
