/**
 * One-way messages over libp2p. Outbound messages go through one outbox per peer and channel. Inbound frames are
 * decoded and passed to the channel's handler.
 */
import type { Connection, Stream } from '@libp2p/interface'
import type { Clock } from '../async/clock.ts'
import { Failure, messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import { decode, encode, FRAME_BYTES_MAX } from '../encoding/codec.ts'
import { frameOf } from './frames.ts'
import type { Link } from './links.ts'
import { Outbox } from './outbox.ts'
import { closeSoftly, readFrames, type StreamHandler, writableOf } from './streams.ts'
import type { Channel, PeerId } from './transport.ts'
import { mergeWindowUpdates } from './write-coalescing.ts'

export const CHANNELS: readonly Channel[] = ['raft', 'swim', 'propose']
const STREAM_OPEN_MS_MAX = 5_000
/** One stream per channel, and one more while a broken one is replaced. */
const CHANNEL_STREAMS_MAX = 4

const wireChannel = (channel: Channel): string => `/tutti/${channel}/1`

export type MessengerOptions = {
  readonly clock: Clock
  readonly log: Log
  /** The confirmed connection to a member. */
  readonly linkTo: (peer: PeerId) => Link | null
  readonly isMember: (connection: Connection) => boolean
  readonly onNonMember: (from: PeerId) => void
  /** Called when a message was sent to the peer. `onHeard` is called when one was received from it. */
  readonly onSent: (to: PeerId) => void
  readonly onHeard: (from: PeerId) => void
  /**
   * Charges a message to the peer's rate limit. Returns false if the limit is exceeded, in which case the connection is
   * closed.
   */
  readonly charge: (from: PeerId, channel: Channel, bytes: number) => boolean
  readonly onMalformed: (from: PeerId, reason: string) => void
  readonly onDropped: (to: PeerId, channel: Channel) => void
}

export class Messenger {
  readonly #options: MessengerOptions
  readonly #outboxes = new Map<PeerId, Map<Channel, Outbox>>()
  readonly #handlers = new Map<Channel, (from: PeerId, message: unknown) => void>()

  constructor(options: MessengerOptions) {
    this.#options = options
  }

  onMessage(channel: Channel, handler: (from: PeerId, message: unknown) => void): void {
    this.#handlers.set(channel, handler)
  }

  /** Queues a message. With `hold`, it waits until the connection is open. Returns false if the message was dropped. */
  send(to: PeerId, channel: Channel, message: unknown, how: 'now' | 'hold'): boolean {
    const payload = encode(message)
    if (payload.byteLength > FRAME_BYTES_MAX) {
      this.#options.log.error('a message is larger than a frame and was dropped', {
        to,
        channel,
        bytes: payload.byteLength,
      })
      return this.#dropped(to, channel)
    }
    const outbox = this.#outbox(to, channel)
    const frame = frameOf(payload)
    const isQueued = how === 'now' ? outbox.send(frame) : outbox.hold(frame)
    if (how === 'now' && isQueued) this.#options.onSent(to)
    return isQueued || this.#dropped(to, channel)
  }

  #dropped(to: PeerId, channel: Channel): false {
    this.#options.onDropped(to, channel)
    return false
  }

  /** Sends the held messages. Called when the connection has opened. */
  flush(peer: PeerId): void {
    for (const outbox of this.#outboxes.get(peer)?.values() ?? []) outbox.flushSoon()
  }

  /** Discards the peer's streams and queues. Called when the connection has closed. */
  reset(peer: PeerId): void {
    for (const outbox of this.#outboxes.get(peer)?.values() ?? []) outbox.reset()
    this.#outboxes.delete(peer)
  }

  queuedBytes(): number {
    let bytes = 0
    for (const outboxes of this.#outboxes.values())
      for (const outbox of outboxes.values()) bytes += outbox.queuedBytes
    return bytes
  }

  #outbox(peer: PeerId, channel: Channel): Outbox {
    const ofPeer = this.#outboxes.get(peer) ?? new Map<Channel, Outbox>()
    this.#outboxes.set(peer, ofPeer)
    const known = ofPeer.get(channel)
    if (known !== undefined) return known
    const outbox = new Outbox(async on => {
      const link = this.#options.linkTo(peer)
      if (link === null) throw new Failure('E_UNREACHABLE', `there is no connection to ${peer}`)
      const signal = AbortSignal.timeout(STREAM_OPEN_MS_MAX)
      return writableOf(await link.connection.newStream(wireChannel(channel), { signal }), on)
    }, this.#options.clock)
    ofPeer.set(channel, outbox)
    return outbox
  }

  /** Returns the libp2p stream handlers, one per channel. Only members may open these streams. */
  inbound(): readonly StreamHandler[] {
    return CHANNELS.map(channel => ({
      name: wireChannel(channel),
      streamsMax: CHANNEL_STREAMS_MAX,
      handle: (stream, connection) => this.#receive(channel, stream, connection),
    }))
  }

  #receive(channel: Channel, stream: Stream, connection: Connection): void {
    const { log, isMember, onNonMember, onHeard, charge, onMalformed } = this.#options
    const from = connection.remotePeer.toString()
    if (!isMember(connection)) {
      onNonMember(from)
      return stream.abort(new Error('only for members'))
    }
    mergeWindowUpdates(stream)
    const stop = readFrames(stream, FRAME_BYTES_MAX, {
      onMalformed: reason => onMalformed(from, reason),
      onFrame: payload => {
        if (!charge(from, channel, payload.byteLength)) return stop()
        onHeard(from)
        try {
          // Copies the payload, so that an entry retained in the Raft log does not pin the whole packet in memory.
          this.#handlers.get(channel)?.(from, decode(new Uint8Array(payload)))
        } catch (thrown) {
          if (!(thrown instanceof Failure)) {
            log.error('a message handler failed', { from, channel, error: messageOf(thrown) })
            return
          }
          stop()
          onMalformed(from, thrown.message)
          stream.abort(thrown)
        }
      },
    })
    stream.addEventListener('remoteCloseWrite', () => closeSoftly(stream))
  }
}
