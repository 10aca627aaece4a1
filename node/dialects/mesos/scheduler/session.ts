/** The event stream of one subscribed scheduler: a bounded queue, written as RecordIO with heartbeats. */

import { type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import type { Clock } from '../../../async/clock.ts'
import { createNotifier, pause } from '../../../async/stream.ts'
import { QUEUED_DATA_LENGTH_MAX } from '../messages/limits.ts'
import { recordOf, writeMessage } from '../messages/messages.ts'

/** Known clients disconnect after 10 s without an event. */
export const HEARTBEAT_MS = 5_000
/**
 * The queue limit for a client that stops reading. At the limit the stream closes; the client resubscribes and catches
 * up.
 */
const QUEUED_MAX = 20_000
/**
 * The delay between events for clients that send no `Accept` header. One such client parses two events that arrive
 * together as one.
 */
const GAP_MS = 5

export type SessionOptions = {
  /** The `Mesos-Stream-Id`. */
  readonly id: string
  /** The `FrameworkInfo`, including its id. */
  readonly info: JsonMap
  readonly accept: string | undefined
  readonly clock: Clock
  readonly signal: AbortSignal
}

export class Session {
  readonly id: string
  /** The current `FrameworkInfo`. UPDATE_FRAMEWORK replaces it. */
  info: JsonMap
  readonly #options: SessionOptions
  readonly #queue: JsonMap[] = []
  readonly #notifier = createNotifier()
  #queuedDataLength = 0
  #isOver = false

  constructor(options: SessionOptions) {
    this.id = options.id
    this.info = options.info
    this.#options = options
  }

  get isOver(): boolean {
    return this.#isOver || this.#options.signal.aborted
  }

  /** Queues an event, given without its `type` field: `{ offers: … }`. */
  send(event: JsonMap): void {
    if (this.#queue.length >= QUEUED_MAX) return this.end()
    const length = dataLengthOf(event)
    if (length > 0 && this.#queuedDataLength + length > QUEUED_DATA_LENGTH_MAX) return
    this.#queuedDataLength += length
    this.#queue.push(event)
    this.#notifier.notify()
  }

  /** Closes the stream once the queued events have been written. */
  end(): void {
    this.#isOver = true
    this.#notifier.notify()
  }

  async *read(): AsyncGenerator<Uint8Array> {
    const { accept, clock, signal } = this.#options
    signal.addEventListener('abort', this.#notifier.notify)
    try {
      while (!signal.aborted) {
        const notified = this.#notifier.next()
        const event = this.#queue.shift()
        if (event !== undefined) {
          this.#queuedDataLength -= dataLengthOf(event)
          yield recordOf(writeMessage('scheduler.Event', withType(event), accept))
          if (accept === undefined) await pause(clock, GAP_MS, signal)
          continue
        }
        if (this.#isOver) return
        const cancel = clock.after(HEARTBEAT_MS, () => this.send({ heartbeat: {} }))
        await notified
        cancel()
      }
    } finally {
      signal.removeEventListener('abort', this.#notifier.notify)
      this.#isOver = true
    }
  }
}

const dataLengthOf = ({ message }: JsonMap): number => String(mapOf(message).data ?? '').length

const withType = (event: JsonMap): JsonMap => {
  const [name = ''] = Object.keys(event)
  return name === 'heartbeat' ? { type: 'HEARTBEAT' } : { type: name.toUpperCase(), ...event }
}
