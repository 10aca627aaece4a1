/**
 * The send queue for one peer and channel. Frames queued in one event loop turn are batched into one write, over a
 * long-lived stream that is opened on first use. Frames that overflow the queue are dropped, because Raft and SWIM
 * retransmit.
 */
import type { Clock } from '../async/clock.ts'

/** The queue limit per peer and channel. It is needed because libp2p does not limit its write buffer. */
export const QUEUE_BYTES_MAX = 8 * 1024 * 1024
/** The largest batch per write. A larger frame is written on its own. */
const BATCH_BYTES_MAX = 256 * 1024
/** The delay before a failed or rejected stream is reopened. */
const REOPEN_DELAY_MS = 100

/** The writing half of a stream. */
export type Writable = {
  /**
   * Returns false if the caller should wait for the `onDrain` callback that it passed when opening. Throws if the
   * stream is closed.
   */
  write(bytes: Uint8Array): boolean
  close(): void
}

export type OpenWritable = (on: { onDrain(): void; onClose(): void }) => Promise<Writable>

export class Outbox {
  readonly #open: OpenWritable
  readonly #clock: Clock
  #frames: Uint8Array[] = []
  #queuedBytes = 0
  #stream: Writable | null = null
  #isOpening = false
  #isFull = false
  #isFlushPlanned = false
  #openNotBeforeMs = 0
  /** Incremented by every reset, so that events from older streams are ignored. */
  #generation = 0

  constructor(open: OpenWritable, clock: Clock) {
    this.#open = open
    this.#clock = clock
  }

  get queuedBytes(): number {
    return this.#queuedBytes
  }

  /**
   * Queues a frame without opening a stream, while the connection is being established. Returns false if the frame was
   * dropped.
   */
  hold(frame: Uint8Array): boolean {
    const isFull = this.#frames.length > 0 && this.#queuedBytes + frame.byteLength > QUEUE_BYTES_MAX
    if (isFull) return false
    this.#frames.push(frame)
    this.#queuedBytes += frame.byteLength
    return true
  }

  /** Queues a frame, to be written at the end of this event loop turn. Returns false if the frame was dropped. */
  send(frame: Uint8Array): boolean {
    const mustWait = this.#stream === null && !this.#isOpening
    if (mustWait && this.#clock.monotonicMs() < this.#openNotBeforeMs) return false
    if (!this.hold(frame)) return false
    this.flushSoon()
    return true
  }

  /** Flushes at the end of this event loop turn, so that the messages for many clients share one packet. */
  flushSoon(): void {
    if (this.#isFlushPlanned) return
    this.#isFlushPlanned = true
    setImmediate(() => {
      this.#isFlushPlanned = false
      this.#flush()
    })
  }

  /** Discards the queue and the stream. Called when the connection has closed, which makes the queue stale. */
  reset(): void {
    this.#generation += 1
    this.#frames = []
    this.#queuedBytes = 0
    this.#isFull = false
    this.#isOpening = false
    this.#openNotBeforeMs = 0
    const stream = this.#stream
    this.#stream = null
    stream?.close()
  }

  #flush(): void {
    if (this.#frames.length === 0 || this.#isOpening || this.#isFull) return
    if (this.#stream === null) return this.#begin()
    try {
      while (this.#frames.length > 0 && !this.#isFull) this.#isFull = !this.#stream.write(this.#nextBatch())
    } catch {
      this.#failed(this.#generation)
    }
  }

  #nextBatch(): Uint8Array {
    let count = 0
    let bytes = 0
    for (const frame of this.#frames) {
      if (count > 0 && bytes + frame.byteLength > BATCH_BYTES_MAX) break
      count += 1
      bytes += frame.byteLength
    }
    const batch = this.#frames.splice(0, count)
    this.#queuedBytes -= bytes
    return count === 1 ? (batch[0] as Uint8Array) : Buffer.concat(batch, bytes)
  }

  #begin(): void {
    this.#isOpening = true
    const generation = this.#generation
    const isCurrent = () => generation === this.#generation
    const opening = this.#open({
      onDrain: () => {
        if (!isCurrent()) return
        this.#isFull = false
        this.#flush()
      },
      onClose: () => this.#failed(generation),
    })
    opening.then(
      stream => {
        if (!isCurrent()) return stream.close()
        this.#isOpening = false
        this.#stream = stream
        this.#flush()
      },
      () => this.#failed(generation),
    )
  }

  #failed(generation: number): void {
    if (generation !== this.#generation) return
    this.reset()
    this.#openNotBeforeMs = this.#clock.monotonicMs() + REOPEN_DELAY_MS
  }
}
