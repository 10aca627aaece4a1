/** A bounded buffer for the incoming data of one stream on a multiplexed connection. */
import { createNotifier } from '../../../../../async/stream.ts'

/**
 * Kubernetes' streaming protocols have no per-stream flow control. Above this size, a slow reader blocks the whole
 * connection.
 */
const BUFFER_BYTES_MAX = 256 * 1024

export type Inbox = {
  /** Backpressure: resolves when the buffer is within its limit, or has been dropped. */
  push(bytes: Uint8Array): Promise<void>
  /** Signals EOF. Buffered data can still be read. */
  end(): void
  /** Discards all buffered and future data. */
  drop(): void
  readonly bytes: AsyncIterable<Uint8Array>
}

export const createInbox = (): Inbox => {
  const notifier = createNotifier()
  const chunks: Uint8Array[] = []
  let bufferedBytes = 0
  let hasEnded = false
  let isDropped = false

  const drop = (): void => {
    isDropped = true
    chunks.length = 0
    notifier.notify()
  }
  async function* read(): AsyncGenerator<Uint8Array> {
    try {
      for (;;) {
        const changed = notifier.next()
        const bytes = chunks.shift()
        if (bytes !== undefined) {
          bufferedBytes -= bytes.byteLength
          notifier.notify()
          yield bytes
        } else if (hasEnded || isDropped) return
        else await changed
      }
    } finally {
      drop()
    }
  }
  return {
    async push(bytes) {
      if (isDropped || hasEnded) return
      chunks.push(bytes)
      bufferedBytes += bytes.byteLength
      notifier.notify()
      for (;;) {
        const changed = notifier.next()
        if (bufferedBytes <= BUFFER_BYTES_MAX || isDropped) return
        await changed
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
