/**
 * The protocol of the streams that serve a volume's files. It uses the frames of sessions, for their heartbeats and
 * backpressure. The server ends with `exit` or with a failure, and the client closes the stream.
 *
 * capture: the server sends a `CAPTURED` header, and holds the capture until the stream closes.
 * pull: the server sends a `LISTING` header, the listing on `stderr`, and the end of `stderr`. Then rsync's protocol runs
 * on `stdin` and `stdout`.
 */
import type { Readable, Writable } from 'node:stream'
import { setTimeout } from 'node:timers/promises'
import { Failure } from '../../../diagnostics/errors.ts'
import { decode, encode } from '../../../encoding/codec.ts'
import type { SessionChannel } from '../../../peers/session-channel.ts'
import type { SessionMessage } from '../../../peers/session-message.ts'
import {
  either,
  fields,
  flag,
  list,
  messages,
  number,
  orNull,
  readAs,
  type Shape,
  table,
  text,
} from '../../../peers/shape.ts'
import { FRAME_BYTES_MAX, type StreamName } from '../../../runtime/session.ts'
import { PRESERVE } from '../rsync.ts'

const GROUP_SIZE_MAX = 256
/** A frame costs about the same at any size, so output accumulates for a moment after a small chunk. */
const SMALL_CHUNK_BYTES = 16 * 1024
const COALESCE_MS = 2
const purpose = table(either(either(text, number), flag))

export const REQUEST = messages({
  capture: fields({ names: list(text, GROUP_SIZE_MAX), purpose }),
  /** `capture` is null for the live files. */
  pull: fields({ name: text, capture: orNull(text), isUrgent: flag, purpose }),
})
export const CAPTURED = fields({ id: text, asOfMs: number, pausedMs: number })
/** The stamps of files with a ctime before `horizon` may be remembered. */
export const LISTING = fields({ horizon: number })

/** Both ends must agree on these options. Compression saves more time in the transport than it costs. */
export const TRANSFER = [...PRESERVE, '--inplace', '--compress', '--compress-level=1', '--no-inc-recursive']
/** What a client of rsync 3.2 tells its server: the last letter negotiates zstd and xxHash. */
export const CLIENT_FEATURES = '-e.LsfxCIv'

export type Inbox = AsyncIterator<SessionMessage>

export const sendBytes = async (
  channel: SessionChannel,
  stream: StreamName,
  bytes: Uint8Array,
): Promise<void> => {
  for (let start = 0; start < bytes.length; start += FRAME_BYTES_MAX)
    await channel.send({ type: 'data', stream, bytes: bytes.subarray(start, start + FRAME_BYTES_MAX) })
}

export const sendHeader = (channel: SessionChannel, header: object): Promise<void> =>
  sendBytes(channel, 'stdout', encode(header).slice())

export const receive = async (inbox: Inbox): Promise<SessionMessage> => {
  const { done, value } = await inbox.next()
  if (done) throw new Failure('E_UNREACHABLE', 'the transfer of a volume was interrupted')
  return value
}

export const receiveHeader = async <T>(inbox: Inbox, shape: Shape<T>): Promise<T> => {
  const message = await receive(inbox)
  return readAs('header of a volume transfer', shape, message.type === 'data' ? decode(message.bytes) : null)
}

/** Sends a program's output until it ends. Never rejects, because a broken pipe shows in the program's exit code. */
export const sendOutput = async (
  channel: SessionChannel,
  stream: StreamName,
  output: Readable,
): Promise<void> => {
  // A listener keeps Node.js from discarding unread output when the program exits.
  output.on('readable', () => undefined)
  try {
    for await (const chunk of output.iterator({ destroyOnReturn: false })) {
      await sendBytes(channel, stream, chunk)
      if (chunk.length < SMALL_CHUNK_BYTES) await setTimeout(COALESCE_MS)
    }
  } catch {
    output.destroy()
  }
}

/** Resolves when the program has taken the bytes, or has exited. */
export const writeInput = (input: Writable, bytes: Uint8Array): Promise<unknown> =>
  new Promise(done => input.write(bytes, done))
