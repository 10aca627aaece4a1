/**
 * The connection that a request came on: it gives the body, takes the reply, and can be taken over. There are two kinds,
 * because Node stops parsing a connection whose client asks for an upgrade.
 */
import { type IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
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
  /** Sends the head of a takeover. What is left of the body is the beginning of the input, or skipped. */
  takeOver(status: number, headers: Readonly<Record<string, string>>): Promise<Duplex>
}

/** `expectsContinue`: the client sends its body only after `100 Continue`. */
export const plainConnection = (
  message: IncomingMessage,
  response: ServerResponse,
  { expectsContinue }: { readonly expectsContinue: boolean },
): ClientConnection => ({
  message,
  response,
  body: {
    lengthBytes: lengthOf(message),
    bytes: {
      [Symbol.asyncIterator]() {
        if (expectsContinue) response.writeContinue()
        // A destroyed request would close the connection before an error can be sent.
        return message.iterator({ destroyOnReturn: false })
      },
    },
  },
  isReusable: () => message.complete,
  async takeOver(_status, headers) {
    // With neither a length nor chunks, the body lasts until the connection ends.
    response.removeHeader('transfer-encoding')
    response.writeHead(200, { ...headers, connection: 'close' })
    response.flushHeaders()
    return Duplex.from({ readable: message, writable: response })
  },
})

/**
 * After an `upgrade` event Node does not read the body. Docker's clients send one with `exec/start`. So the first
 * `content-length` bytes on the socket are the body, and the input follows them.
 */
export const upgradedConnection = (
  message: IncomingMessage,
  socket: Socket,
  head: Buffer,
  clock: Clock,
): ClientConnection => {
  const response = new ServerResponse(message)
  response.shouldKeepAlive = false
  response.assignSocket(socket)
  response.once('finish', () => {
    response.detachSocket(socket)
    socket.destroySoon()
  })
  socket.on('error', () => socket.destroy())
  destroyWithClient(socket, clock)
  if (head.byteLength > 0) socket.unshift(head)
  const lengthBytes = lengthOf(message)
  let leftBytes = lengthBytes ?? 0

  async function* read(): AsyncGenerator<Uint8Array> {
    if (message.headers['transfer-encoding'] !== undefined)
      throw invalid({
        message: 'the body of a request for an upgrade needs a content-length',
        why: 'only its length tells where the body ends and the new protocol begins',
      })
    while (leftBytes > 0) {
      const chunk = socket.read() as Buffer | null
      if (chunk === null) {
        if (socket.readableEnded || socket.destroyed) throw new Error('the connection has ended')
        await firstOf(socket, 'readable', 'end', 'close')
        continue
      }
      const own = chunk.subarray(0, leftBytes)
      leftBytes -= own.byteLength
      if (chunk.byteLength > own.byteLength) socket.unshift(chunk.subarray(own.byteLength))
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
      return socket
    },
  }
}

/** So soon is a client missed that has left, while nothing is sent to it. */
const PRESENCE_CHECK_MS = 1_000

/**
 * Input may wait unread before the end of the connection, and an end may be that of the client's side only. An empty write sends nothing, and
 * fails when nobody is left to read. Over TCP it fails once the system has learned that, by what was sent before or by a keep-alive.
 */
const destroyWithClient = (socket: Socket, clock: Clock): void => {
  const check = (): void => {
    // What waits to be sent fails by itself.
    if (socket.writableLength === 0 && socket.writable) socket.write(NOTHING)
    cancel = clock.after(PRESENCE_CHECK_MS, check)
  }
  let cancel = clock.after(PRESENCE_CHECK_MS, check)
  socket.once('close', () => cancel())
}

const NOTHING = new Uint8Array()

const lengthOf = ({ headers }: IncomingMessage): number | null => {
  const text = headers['content-length']
  return text === undefined ? null : Number(text)
}
