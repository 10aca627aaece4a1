/**
 * Carries the messages of one interactive session, such as exec or attach, over a transport stream between two nodes.
 * The channel is symmetric, and has backpressure and heartbeats. A peer that sends nothing for `IDLE_MS_MAX` is
 * considered dead.
 */
import type { Clock } from '../async/clock.ts'
import { createNotifier } from '../async/stream.ts'
import { Failure, failureFrom, failureOf } from '../diagnostics/errors.ts'
import { decode, encode } from '../encoding/codec.ts'
import type { Pipe } from '../transport/transport.ts'
import { type SessionMessage, sessionMessageOf } from './session-message.ts'

const BEAT_MS = 5_000
/** Allows for two late heartbeats. */
const IDLE_MS_MAX = 15_000
/** The receive buffer's high-water mark. Above it, the stream is paused. */
const UNREAD_BYTES_MAX = 256 * 1024

export type SessionChannel = {
  /**
   * Can be iterated only once. Ends after an `exit` message or a `close` call. Throws Failure if the peer fails or
   * disconnects.
   */
  readonly messages: AsyncIterable<Exclude<SessionMessage, { type: 'beat' | 'failure' }>>
  /**
   * Resolves when the send buffer can accept more. Does nothing once the pipe is closed; `messages` reports the reason.
   */
  send(message: SessionMessage): Promise<void>
  /** Closes the pipe at once. Idempotent. */
  close(): void
  /** Aborts when the pipe closes, whichever side closed it. */
  readonly closed: AbortSignal
}

export const createSessionChannel = (pipe: Pipe, clock: Clock): SessionChannel => {
  const notifier = createNotifier()
  const unread: Uint8Array[] = []
  let unreadBytes = 0
  let isPaused = false
  let isFull = false
  let receivedAtMs = clock.monotonicMs()
  let hasSentSinceBeat = false
  /** Why the channel has ended, or null while the pipe is open. */
  let ending: 'closed' | Failure | null = null
  const closed = new AbortController()

  const end = (why: 'closed' | Failure): void => {
    if (ending !== null) return
    ending = why
    cancelBeat()
    closed.abort()
    notifier.notify()
  }

  const beat = (): void => {
    const hasTimedOut = !isPaused && clock.monotonicMs() - receivedAtMs > IDLE_MS_MAX
    if (hasTimedOut) {
      pipe.abort()
      return end(new Failure('E_UNREACHABLE', 'the other node stopped responding'))
    }
    if (!hasSentSinceBeat && !isFull) isFull = !pipe.send(encode({ type: 'beat' }))
    hasSentSinceBeat = false
    cancelBeat = clock.after(BEAT_MS, beat)
  }
  let cancelBeat = clock.after(BEAT_MS, beat)

  pipe.attach({
    onFrame(payload) {
      receivedAtMs = clock.monotonicMs()
      unread.push(payload)
      unreadBytes += payload.byteLength
      if (unreadBytes > UNREAD_BYTES_MAX && !isPaused) {
        isPaused = true
        pipe.pause()
      }
      notifier.notify()
    },
    onDrain() {
      isFull = false
      notifier.notify()
    },
    onClose: () => end(new Failure('E_UNREACHABLE', 'the connection closed before the session ended')),
  })

  const take = (): Uint8Array | undefined => {
    const payload = unread.shift()
    unreadBytes -= payload?.byteLength ?? 0
    if (isPaused && unreadBytes <= UNREAD_BYTES_MAX / 2) {
      isPaused = false
      receivedAtMs = clock.monotonicMs()
      pipe.resume()
    }
    return payload
  }

  const close = (): void => {
    if (ending !== null) return
    end('closed')
    pipe.abort()
  }

  async function* read(): SessionChannel['messages'] & AsyncGenerator {
    try {
      for (;;) {
        const notified = notifier.next()
        if (ending === 'closed') return
        const payload = take()
        if (payload === undefined) {
          if (ending !== null) throw ending
          await notified
          continue
        }
        const message = sessionMessageOf(decode(payload))
        if (message === null || message.type === 'beat') continue
        if (message.type === 'failure') throw failureFrom(message.failure)
        yield message
        if (message.type === 'exit') return
      }
    } catch (thrown) {
      throw failureOf(thrown)
    } finally {
      close()
    }
  }

  return {
    messages: read(),
    async send(message) {
      if (ending !== null) return
      hasSentSinceBeat = true
      isFull = !pipe.send(encode(message))
      while (isFull && ending === null) await notifier.next()
    },
    close,
    closed: closed.signal,
  }
}
