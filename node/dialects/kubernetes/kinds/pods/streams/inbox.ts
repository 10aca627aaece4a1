/** Input of one stream among several on a connection, which waits for its reader. */
import { createNotifier } from '../../../../../async/stream.ts'

/** Kubernetes' protocols have no flow control for single streams: from here on, a late reader holds up the whole connection. */
const WAITING_BYTES_MAX = 256 * 1024

export type Inbox = {
  /** Resolves when there is space, or nobody reads any more. */
  push(bytes: Uint8Array): Promise<void>
  /** What waits is still read. */
  end(): void
  /** Drops what waits, and all that comes. */
  drop(): void
  readonly bytes: AsyncIterable<Uint8Array>
}

export const createInbox = (): Inbox => {
  const notifier = createNotifier()
  const waiting: Uint8Array[] = []
  let waitingBytes = 0
  let hasEnded = false
  let isDropped = false

  const drop = (): void => {
    isDropped = true
    waiting.length = 0
    notifier.notify()
  }
  async function* read(): AsyncGenerator<Uint8Array> {
    try {
      for (;;) {
        const news = notifier.next()
        const bytes = waiting.shift()
        if (bytes !== undefined) {
          waitingBytes -= bytes.byteLength
          notifier.notify()
          yield bytes
        } else if (hasEnded || isDropped) return
        else await news
      }
    } finally {
      drop()
    }
  }
  return {
    async push(bytes) {
      if (isDropped || hasEnded) return
      waiting.push(bytes)
      waitingBytes += bytes.byteLength
      notifier.notify()
      for (;;) {
        const news = notifier.next()
        if (waitingBytes <= WAITING_BYTES_MAX || isDropped) return
        await news
      }
    },
    end() {
      hasEnded = true
      notifier.notify()
    },
    drop,
    bytes: read(),
  }
}
