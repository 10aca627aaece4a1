/**
 * Write coalescing below libp2p's streams. Yamux sends a window update for every frame that it receives, and Noise
 * writes a record's length separately from its bytes. That makes four system calls and packets instead of one. Here all
 * frames of one event loop turn are encrypted and written together, and window updates are piggybacked on other frames.
 */
import type { ConnectionEncrypter, MessageStream, SecuredConnection, Stream } from '@libp2p/interface'

type Bytes = Parameters<MessageStream['send']>[0]

/**
 * Window updates are held back until they add up to this. Yamux gives each stream a window of 256 KiB, so the sender
 * never stalls.
 */
export const WINDOW_UPDATE_BYTES_MAX = 64 * 1024

/** Yamux's frame header: version, type, flags (2), stream (4), length (4). With flags, a window update opens or ends a stream. */
const HEADER_BYTES = 12
const WINDOW_UPDATE = [0, 1, 0, 0] as const

const RECORD_LENGTH_BYTES = 2

const flat = (data: Bytes): Uint8Array => (data instanceof Uint8Array ? data : data.subarray())

/** Returns the increment of a window update without flags, or null for any other frame. */
const windowUpdateOf = (frame: Uint8Array): number | null => {
  if (frame.byteLength !== HEADER_BYTES || WINDOW_UPDATE.some((byte, at) => frame[at] !== byte)) return null
  return new DataView(frame.buffer, frame.byteOffset).getUint32(8)
}

/** Runs the action after all microtasks of this turn, and before the next event. */
const atEndOfTurn = (action: () => void): void => queueMicrotask(() => process.nextTick(action))

/** Patches `send` of the encrypted connection that runs over `raw`. Pending frames are flushed before `raw` closes. */
const coalesce = (secured: MessageStream, raw: MessageStream): void => {
  const sendSecured = secured.send.bind(secured)
  const sendRaw = raw.send.bind(raw)
  const closeRaw = raw.close.bind(raw)
  let waiting: Uint8Array[] = []
  let heldBytes = 0
  let isPlanned = false

  const flush = (): void => {
    isPlanned = false
    const frames = waiting
    waiting = []
    heldBytes = 0
    if (frames.length === 0 || secured.status !== 'open' || raw.status !== 'open') return
    sendSecured(frames.length === 1 ? (frames[0] as Uint8Array) : Buffer.concat(frames))
  }

  secured.send = data => {
    const frame = flat(data)
    waiting.push(frame)
    const update = windowUpdateOf(frame)
    heldBytes += update ?? 0
    const isDue = update === null || heldBytes > WINDOW_UPDATE_BYTES_MAX
    if (isDue && !isPlanned) {
      isPlanned = true
      atEndOfTurn(flush)
    }
    return !secured.writableNeedsDrain
  }
  raw.send = data => sendRaw(flat(data))
  raw.close = options => {
    flush()
    return closeRaw(options)
  }
}

type RecordDecoder = { lengthDecoder(buffer: { readonly byteLength: number }): number }

/**
 * Noise ends every read by throwing a RangeError for the missing length of the next record, and its stack trace costs
 * more than the decryption. With a length of 0, the decoder waits for more bytes in the same way.
 */
const avoidRangeErrors = (secured: MessageStream & { readonly decoder?: RecordDecoder }): void => {
  const { decoder } = secured
  if (decoder === undefined) return
  const { lengthDecoder } = decoder
  decoder.lengthDecoder = buffer => (buffer.byteLength < RECORD_LENGTH_BYTES ? 0 : lengthDecoder(buffer))
}

type YamuxStream = { recvWindow: number; recvWindowCapacity: number; sendWindowUpdate(): void }

/**
 * Makes an open stream that is never paused send one window update for many messages. Holding an update back saves its
 * packet, but both sides would still process it like a message.
 */
export const mergeWindowUpdates = (stream: Stream): void => {
  const yamux = stream as Stream & YamuxStream
  const send = yamux.sendWindowUpdate.bind(yamux)
  yamux.sendWindowUpdate = () => {
    if (yamux.recvWindow - yamux.recvWindowCapacity > WINDOW_UPDATE_BYTES_MAX) send()
  }
}

/** Wraps a connection encrypter so that its connections coalesce their writes. */
export const coalesceWrites = <Extension>(
  encrypter: ConnectionEncrypter<Extension>,
): ConnectionEncrypter<Extension> => {
  const coalesced = (
    secured: SecuredConnection<Extension>,
    raw: MessageStream,
  ): SecuredConnection<Extension> => {
    coalesce(secured.connection, raw)
    avoidRangeErrors(secured.connection)
    return secured
  }
  return {
    protocol: encrypter.protocol,
    secureInbound: async (raw, options) => coalesced(await encrypter.secureInbound(raw, options), raw),
    secureOutbound: async (raw, options) => coalesced(await encrypter.secureOutbound(raw, options), raw),
  }
}
