/**
 * The connection that a request arrived on. It supplies the body, carries the reply, and can be taken over (hijacked)
 * for another protocol. There are two implementations, because Node stops parsing a connection whose client requests an
 * upgrade.
 */
import { type IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { Duplex, type Readable } from 'node:stream'
import type { Clock } from '../../async/clock.ts'
import { invalid } from '../../diagnostics/errors.ts'
import { type RequestBody, readBytes } from './body.ts'
import { firstOf } from './send.ts'

export type ClientConnection = {
  readonly message: IncomingMessage
  readonly response: ServerResponse
  readonly body: RequestBody
  /** Whether the connection can carry another request after the reply. */
  isReusable(): boolean
  /**
   * Sends the response head and returns the raw stream. Unread body bytes are the start of its input on a plain
   * connection, and are skipped on an upgraded one.
   */
  takeOver(status: number, headers: Readonly<Record<string, string>>): Promise<Duplex>
}

/** Wraps an ordinary HTTP request. `expectsContinue` is true if the client sends its body only after `100 Continue`. */
export const plainConnection = (
  message: IncomingMessage,
  response: ServerResponse,
  { expectsContinue }: { readonly expectsContinue: boolean },
): ClientConnection => {
  /** The parser may mark the message as complete only after a handler has taken its last byte. */
  let isTaken = false
  return {
    message,
    response,
    body: {
      lengthBytes: lengthOf(message),
      bytes: {
        [Symbol.asyncIterator]() {
          if (expectsContinue) response.writeContinue()
          // Destroying the request would close the connection before an error can be sent.
          return message.iterator({ destroyOnReturn: false })
        },
      },
      takeArrived() {
        if (expectsContinue || message.destroyed || message.readableLength !== lengthOf(message)) return null
        // Without a size, Node.js 26 returns only the first chunk.
        const bytes = message.read(message.readableLength) as Buffer | null
        isTaken = true
        // Lets the stream reach its end.
        message.resume()
        return bytes
      },
    },
    isReusable: () => message.complete || isTaken,
    async takeOver(_status, headers) {
      // Without a content-length or chunked encoding, the response body lasts until the connection closes.
      response.removeHeader('transfer-encoding')
      response.writeHead(200, { ...headers, connection: 'close' })
      response.flushHeaders()
      return Duplex.from({ readable: message, writable: response })
    },
  }
}

/**
 * Wraps an upgrade request, which has a body in Docker's `exec/start`. Node.js 24 does not read that body: the first
 * `content-length` bytes on the socket are the body, and the stream's input follows them. Node.js 26 delivers it through
 * `message`, and if it is still incomplete, `stream` is a wrapper that yields only the bytes after it.
 */
export const upgradedConnection = (
  message: IncomingMessage,
  stream: Duplex,
  head: Buffer,
  clock: Clock,
): ClientConnection => {
  const { socket } = message
  const isWrapped = stream !== socket
  const source: Readable = isWrapped || message.readableLength > 0 ? message : socket
  // Node does not abort the incomplete body of an upgrade request when its client disconnects.
  if (isWrapped) stream.on('error', () => undefined).once('close', () => message.destroy())
  const response = new ServerResponse(message)
  response.shouldKeepAlive = false
  response.assignSocket(socket)
  response.once('finish', () => {
    response.detachSocket(socket)
    socket.destroySoon()
  })
  socket.on('error', () => socket.destroy())
  destroyOnDisconnect(socket, clock)
  if (head.byteLength > 0) socket.unshift(head)
  const lengthBytes = lengthOf(message)
  let leftBytes = lengthBytes ?? 0

  async function* read(): AsyncGenerator<Uint8Array> {
    if (message.headers['transfer-encoding'] !== undefined)
      throw invalid({
        message: 'an upgrade request with a body requires a content-length',
        why: 'the length marks where the body ends and the new protocol begins',
      })
    while (leftBytes > 0) {
      const chunk = source.read() as Buffer | null
      if (chunk === null) {
        if (source.readableEnded || source.destroyed) throw new Error('the connection has closed')
        await firstOf(source, 'readable', 'end', 'close')
        continue
      }
      const own = chunk.subarray(0, leftBytes)
      leftBytes -= own.byteLength
      if (chunk.byteLength > own.byteLength) source.unshift(chunk.subarray(own.byteLength))
      yield own
    }
  }

  const body: RequestBody = { lengthBytes, bytes: { [Symbol.asyncIterator]: read } }
  return {
    message,
    response,
    body,
    isReusable: () => false,
    async takeOver(status, headers) {
      for await (const _unread of readBytes(body, clock));
      const { upgrade = '' } = message.headers
      response.writeHead(status, { connection: 'Upgrade', upgrade, ...headers })
      response.flushHeaders()
      response.detachSocket(socket)
      return stream
    },
  }
}

/** How often an idle connection is probed for a client that has disconnected. */
const PROBE_EVERY_MS = 1_000

/**
 * Destroys the socket once its client has disconnected. EOF cannot show that: unread input may precede it, and it may
 * be only a half-close. An empty write sends nothing, but fails if the peer is gone. Over TCP it fails once the kernel
 * has learned that from earlier data or a keep-alive.
 */
const destroyOnDisconnect = (socket: Socket, clock: Clock): void => {
  const check = (): void => {
    // A pending write fails without a probe.
    if (socket.writableLength === 0 && socket.writable) socket.write(NOTHING)
    cancel = clock.after(PROBE_EVERY_MS, check)
  }
  let cancel = clock.after(PROBE_EVERY_MS, check)
  socket.once('close', () => cancel())
}

const NOTHING = new Uint8Array()

const lengthOf = ({ headers }: IncomingMessage): number | null => {
  const text = headers['content-length']
  return text === undefined ? null : Number(text)
}
