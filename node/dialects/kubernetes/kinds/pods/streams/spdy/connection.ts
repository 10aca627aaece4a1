/**
 * A SPDY/3.1 server, limited to what Kubernetes clients use: client-initiated streams with headers and bidirectional
 * data. Those clients neither send nor obey WINDOW_UPDATE, so TCP provides the only flow control.
 */
import { type ByteReader, createByteReader } from '../../../../../../api/http/byte-reader.ts'
import { createInbox, type Inbox } from '../inbox.ts'
import { createHeaderReader, emptyBlock } from './headers.ts'
import type { SpdyStream } from './stream.ts'
import type { Wire } from './wire.ts'

export type SpdyConnection = {
  /** Resolves after a disconnect, a protocol error or `close`. All streams have ended by then. */
  readonly closed: Promise<void>
  /** Resets all open streams and sends GOAWAY. */
  close(): void
}

const CONTROL = 0x80
const VERSION = 3
const SYN_STREAM = 1
const SYN_REPLY = 2
const RST_STREAM = 3
const PING = 6
const GOAWAY = 7
const HEADERS = 8
const FIN = 0x01

const PROTOCOL_ERROR = 1
const REFUSED_STREAM = 3
const CANCEL = 5

const HEAD_BYTES = 8
const CONTROL_BYTES_MAX = 64 * 1024
const DATA_BYTES_MAX = 64 * 1024
/** The limit on concurrent streams. Each forwarded connection uses two. */
const STREAMS_MAX = 1_000

type Open = { readonly stream: SpdyStream; readonly inbox: Inbox; gotFin: boolean; sentFin: boolean }

/**
 * Serves SPDY on `wire`. `accept` decides whether to accept a new stream, and is called before the next frame is read.
 */
export const serveSpdy = (wire: Wire, accept: (stream: SpdyStream) => boolean): SpdyConnection => {
  const open = new Map<number, Open>()
  const headers = createHeaderReader()
  let lastId = 0
  let hasReplied = false
  let isClosed = false

  const write = (frame: Uint8Array): Promise<void> => (isClosed ? Promise.resolve() : wire.send(frame))

  const reset = (id: number, status: number): void => {
    open.get(id)?.inbox.drop()
    open.delete(id)
    void write(control(RST_STREAM, numbers(id, status)))
  }
  const forgetIfDone = (id: number, { gotFin, sentFin }: Open): void => {
    if (gotFin && sentFin) open.delete(id)
  }

  const streamOf = (id: number, fields: SpdyStream['headers'], inbox: Inbox): SpdyStream => ({
    id,
    headers: fields,
    bytes: inbox.bytes,
    async write(bytes) {
      if (open.get(id)?.sentFin === false) await write(data(id, bytes, 0))
    },
    end() {
      const entry = open.get(id)
      if (entry === undefined || entry.sentFin) return
      entry.sentFin = true
      void write(data(id, new Uint8Array(), FIN))
      forgetIfDone(id, entry)
    },
    reset: () => void (open.has(id) && reset(id, CANCEL)),
  })

  const ended = (id: number): void => {
    const entry = open.get(id)
    if (entry === undefined) return
    entry.inbox.end()
    entry.gotFin = true
    forgetIfDone(id, entry)
  }

  const openStream = async (content: Buffer, flags: number): Promise<void> => {
    const id = content.readUInt32BE() & 0x7fffffff
    const fields = await headers.read(content.subarray(10))
    if (id <= lastId || id % 2 === 0) throw new Error('the client reused a stream ID')
    lastId = id
    const inbox = createInbox()
    const stream = streamOf(id, fields, inbox)
    if (open.size >= STREAMS_MAX) return reset(id, REFUSED_STREAM)
    open.set(id, { stream, inbox, gotFin: false, sentFin: false })
    const reply = Buffer.concat([numbers(id), emptyBlock(!hasReplied)])
    if (!accept(stream)) return reset(id, PROTOCOL_ERROR)
    hasReplied = true
    await write(control(SYN_REPLY, reply))
    if ((flags & FIN) !== 0) ended(id)
  }

  const handleControl = async (type: number, flags: number, content: Buffer): Promise<void> => {
    if (type === SYN_STREAM) await openStream(content, flags)
    else if (type === PING) await write(control(PING, content))
    else if (type === RST_STREAM) {
      const id = content.readUInt32BE()
      open.get(id)?.inbox.end()
      open.delete(id)
    } else if (type === HEADERS) {
      // The headers are unused, but must be inflated because all header blocks share one zlib stream.
      await headers.read(content.subarray(4))
      if ((flags & FIN) !== 0) ended(content.readUInt32BE())
    }
  }

  const handleData = async (id: number, length: number, reader: ByteReader): Promise<boolean> => {
    for (let left = length; left > 0; ) {
      const bytes = await reader.some(Math.min(left, DATA_BYTES_MAX))
      if (bytes === null) return false
      left -= bytes.byteLength
      await open.get(id)?.inbox.push(bytes)
    }
    return true
  }

  const serve = async (): Promise<void> => {
    const reader = createByteReader(wire.bytes)
    while (!isClosed) {
      const head = await reader.exactly(HEAD_BYTES)
      if (head === null) return
      const [flags, length] = [head[4]!, head.readUIntBE(5, 3)]
      if ((head[0]! & CONTROL) === 0) {
        const id = head.readUInt32BE()
        if (!(await handleData(id, length, reader))) return
        if ((flags & FIN) !== 0) ended(id)
        continue
      }
      if (head[1] !== VERSION || length > CONTROL_BYTES_MAX) return
      const content = await reader.exactly(length)
      const type = head.readUInt16BE(2)
      if (content === null || type === GOAWAY) return
      await handleControl(type, flags, content)
    }
  }

  const close = (): void => {
    for (const id of [...open.keys()]) reset(id, CANCEL)
    void write(control(GOAWAY, numbers(lastId, 0)))
    isClosed = true
    headers.close()
  }

  // `serve` throws on a malformed frame. Nothing after it can be parsed, so close the connection.
  return {
    closed: serve()
      .catch(() => undefined)
      .finally(close),
    close,
  }
}

const numbers = (...values: readonly number[]): Buffer => {
  const bytes = Buffer.alloc(4 * values.length)
  for (const [at, value] of values.entries()) bytes.writeUInt32BE(value, 4 * at)
  return bytes
}

const control = (type: number, content: Uint8Array): Uint8Array => {
  const head = Buffer.from([CONTROL, VERSION, 0, type, 0, 0, 0, 0])
  head.writeUIntBE(content.byteLength, 5, 3)
  return Buffer.concat([head, content])
}

const data = (id: number, bytes: Uint8Array, flags: number): Uint8Array => {
  const head = numbers(id, 0)
  head[4] = flags
  head.writeUIntBE(bytes.byteLength, 5, 3)
  return Buffer.concat([head, bytes])
}
