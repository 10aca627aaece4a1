/** Containers whose output somebody still reads: they are removed after that. */
import type { Clock } from '../../async/clock.ts'
import { pause } from '../../async/stream.ts'
import type { Frame, Session } from '../session.ts'

/** A client that does not read would hold the container for ever. */
const WAIT_MS_MAX = 5_000

export type Readers = {
  /** The session counts from this call on, until its last frame is read or it is closed. */
  add(container: string, open: () => Promise<Session>): Promise<Session>
  /** Resolves when nobody reads, or after WAIT_MS_MAX. */
  settled(container: string): Promise<void>
}

export const createReaders = (clock: Clock): Readers => {
  const present = new Map<string, Set<Promise<void>>>()
  return {
    async add(container, open) {
      const { promise, resolve } = Promise.withResolvers<void>()
      const own = present.get(container) ?? new Set()
      present.set(container, own.add(promise))
      const end = (): void => {
        own.delete(promise)
        if (own.size === 0 && present.get(container) === own) present.delete(container)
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
      const own = present.get(container)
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
