/** Passes HTTP requests of programs on this machine to a node, with the rights of this command. */
import { createServer, type IncomingMessage, type OutgoingHttpHeaders, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { ERRORS, Failure, failureOf } from '../../node/diagnostics/errors.ts'
import { isLoopback } from '../../scheduler/rules/network/ranges.ts'
import { ask, type HttpRequest, type Opened, type Target } from './http.ts'

/** Of a request that goes on with another protocol. */
const FIRST_BYTES_MAX = 1024 * 1024

/** Mesos' calls may come twice, and some of its clients end when one fails. */
const REPEATABLE = '/api/v1/scheduler'
const REPEATABLE_BYTES_MAX = 64 * 1024 * 1024

/** They hold for one connection (RFC 9110, 7.6.1). */
const OF_CONNECTION = ['connection', 'keep-alive', 'proxy-connection', 'te', 'transfer-encoding', 'upgrade']
/** The node gets its own name, and the rights of this command. Pages were checked here. */
const REPLACED = ['host', 'origin', 'referer', 'expect', 'authorization', 'proxy-authorization', 'cookie']
const DROPPED: ReadonlySet<string> = new Set([...OF_CONNECTION, ...REPLACED])

const isOfConnection = (name: string): boolean => OF_CONNECTION.includes(name.toLowerCase())

const foreign = (why: string): Failure =>
  new Failure('E_FORBIDDEN', {
    message: 'requests of web pages are refused',
    why,
    try: 'another program, such as curl, or a browser without the page: tutti ui',
  })

/** Throws E_FORBIDDEN for what a web page could send: by a name that leads here (DNS rebinding), or to another site than its own. */
export const checkSender = ({ headers }: Pick<IncomingMessage, 'headers'>): void => {
  const { host = '', origin } = headers
  const name = URL.parse(`http://${host}`)?.hostname ?? ''
  const isAddress = /^(\[.*\]|[\d.]+)$/.test(name)
  if (!isAddress && !isLoopback(name)) throw foreign(`the request is for "${host}", which is no address`)
  const site = headers['sec-fetch-site']
  if (origin !== undefined && origin !== `http://${host}`) throw foreign(`it comes from ${origin}`)
  if (site === 'cross-site' || site === 'same-site') throw foreign('it comes from another site')
}

const sentHeaders = ({ headers }: IncomingMessage): Record<string, string> =>
  Object.fromEntries(
    Object.entries(headers)
      .filter(([name]) => !DROPPED.has(name))
      .map(([name, value]) => [name, String(value)]),
  )

/** With each value of a header that comes several times. */
const answerHeaders = ({ headersDistinct }: IncomingMessage): OutgoingHttpHeaders =>
  Object.fromEntries(Object.entries(headersDistinct).filter(([name]) => !isOfConnection(name)))

const refuse = (reply: ServerResponse, thrown: unknown): void => {
  const { code, message, why, hint } = failureOf(thrown)
  const body = JSON.stringify({ error: { code, message, why, try: hint }, message })
  reply.writeHead(ERRORS[code].status, { 'content-type': 'application/json' }).end(`${body}\n`)
}

/** A stream of a Mesos framework ends where it was cut: its records have lengths, and some clients only notice an end. */
const copy = async (response: IncomingMessage, reply: ServerResponse): Promise<void> => {
  if (response.headers['mesos-stream-id'] === undefined) return pipeline(response, reply)
  await pipeline(response, reply, { end: false }).catch(() => undefined)
  reply.end()
}

export type Relay = {
  /** Takes the requests of a connection. */
  accept(socket: Socket): void
  /** Ends all connections. */
  close(): void
}

export const createRelay = (target: Target): Relay => {
  const sockets = new Set<Socket>()

  const send = async (request: HttpRequest & { readonly bytes: Readable }): Promise<Opened> => {
    if (request.path !== REPEATABLE) return ask(target, request)
    const body = await wholeOf(request.bytes)
    for (let left = target.addresses.length; ; left--)
      try {
        return await ask(target, { ...request, bytes: Readable.from([body]) })
      } catch (thrown) {
        if (left <= 1 || request.signal.aborted) throw thrown
      }
  }

  const pass = async (request: IncomingMessage, reply: ServerResponse, bytes: Readable): Promise<void> => {
    const gone = new AbortController()
    reply.once('close', () => gone.abort())
    const { upgrade } = request.headers
    try {
      checkSender(request)
      const { response, connection } = await send({
        method: request.method ?? 'GET',
        path: request.url ?? '/',
        headers: sentHeaders(request),
        bytes,
        ...(upgrade === undefined ? {} : { upgrade }),
        signal: gone.signal,
      })
      if (connection !== null) return await join(reply, response, connection)
      reply.writeHead(response.statusCode ?? 502, response.statusMessage, answerHeaders(response))
      // The first event of a stream may take a while.
      reply.flushHeaders()
      await copy(response, reply)
    } catch (thrown) {
      if (reply.headersSent) reply.destroy()
      else if (!gone.signal.aborted) refuse(reply, thrown)
    }
  }

  const server = createServer((request, reply) => void pass(request, reply, request))
  // Programs that keep a connection would send into one that is just being closed.
  server.keepAliveTimeout = 0
  server.on('upgrade', (request: IncomingMessage, socket: Socket, head: Buffer) => {
    const reply = new ServerResponse(request)
    reply.shouldKeepAlive = false
    reply.assignSocket(socket)
    reply.once('finish', () => socket.end())
    readFirst(request, socket, head).then(
      bytes => pass(request, reply, Readable.from([bytes])),
      () => socket.destroy(),
    )
  })

  return {
    accept(socket) {
      sockets.add(socket)
      socket.once('close', () => sockets.delete(socket)).on('error', () => undefined)
      server.emit('connection', socket)
    },
    close() {
      for (const socket of sockets) socket.destroy()
    },
  }
}

const wholeOf = async (bytes: Readable): Promise<Buffer> => {
  const pieces: Buffer[] = []
  let length = 0
  for await (const piece of bytes) {
    pieces.push(piece)
    length += piece.length
    if (length > REPEATABLE_BYTES_MAX) throw new Failure('E_TOO_LARGE', 'a call may have 64 MiB')
  }
  return Buffer.concat(pieces)
}

/** The body of a request with an upgrade, which Node leaves on the connection. */
const readFirst = async ({ headers }: IncomingMessage, socket: Socket, head: Buffer): Promise<Buffer> => {
  const length = Number(headers['content-length'] ?? 0)
  if (length > FIRST_BYTES_MAX) throw new Failure('E_TOO_LARGE', 'a request with an upgrade may have 1 MiB')
  let bytes = head
  while (bytes.length < length) {
    const next = (socket.read() as Buffer | null) ?? (await moreOf(socket))
    bytes = Buffer.concat([bytes, next])
  }
  if (bytes.length > length) socket.unshift(bytes.subarray(length))
  return bytes.subarray(0, length)
}

const moreOf = (socket: Socket): Promise<Buffer> =>
  new Promise((resolve, reject) => {
    const close = (): void => reject(new Error('the connection has ended'))
    socket.once('close', close)
    socket.once('readable', () => {
      socket.off('close', close)
      resolve((socket.read() as Buffer | null) ?? Buffer.alloc(0))
    })
  })

/** The client and the node go on with their own protocol. */
const join = async (reply: ServerResponse, response: IncomingMessage, connection: Duplex): Promise<void> => {
  const { socket } = reply
  if (socket === null) return void connection.destroy()
  const { rawHeaders, statusCode, statusMessage } = response
  const lines = rawHeaders.flatMap((name, at) => (at % 2 === 0 ? [`${name}: ${rawHeaders[at + 1]}`] : []))
  reply.detachSocket(socket)
  socket.write([`HTTP/1.1 ${statusCode} ${statusMessage}`, ...lines, '', ''].join('\r\n'))
  const end = (): void => void connection.destroy()
  await Promise.all([pipeline(socket, connection).catch(end), pipeline(connection, socket)])
}
