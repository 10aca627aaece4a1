/** The connection by which a framework's scheduler gets its events. */

import { type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import type { Clock } from '../../../async/clock.ts'
import { createNotifier, pause } from '../../../async/stream.ts'
import { WAITING_DATA_LENGTH_MAX } from '../messages/limits.ts'
import { recordOf, writeMessage } from '../messages/messages.ts'

/** Known clients give up after 10 s of silence. */
export const HEARTBEAT_MS = 5_000
/** Of a client that does not read. It connects again, and learns what it has missed. */
const WAITING_MAX = 20_000
/** A known client, which names no type in `Accept`, reads two events that come at once as one. */
const GAP_MS = 5

export type SessionOptions = {
  /** `Mesos-Stream-Id` */
  readonly id: string
  /** `FrameworkInfo` with its id. */
  readonly info: JsonMap
  readonly accept: string | undefined
  readonly clock: Clock
  readonly signal: AbortSignal
}

export class Session {
  readonly id: string
  /** UPDATE_FRAMEWORK replaces it. */
  info: JsonMap
  readonly #options: SessionOptions
  readonly #waiting: JsonMap[] = []
  readonly #notifier = createNotifier()
  #waitingDataLength = 0
  #isOver = false

  constructor(options: SessionOptions) {
    this.id = options.id
    this.info = options.info
    this.#options = options
  }

  get isOver(): boolean {
    return this.#isOver || this.#options.signal.aborted
  }

  /** An event without its type: `{ offers: … }`. */
  send(event: JsonMap): void {
    if (this.#waiting.length >= WAITING_MAX) return this.end()
    const length = dataLengthOf(event)
    if (length > 0 && this.#waitingDataLength + length > WAITING_DATA_LENGTH_MAX) return
    this.#waitingDataLength += length
    this.#waiting.push(event)
    this.#notifier.notify()
  }

  /** After what has been sent. */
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
        const event = this.#waiting.shift()
        if (event !== undefined) {
          this.#waitingDataLength -= dataLengthOf(event)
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
