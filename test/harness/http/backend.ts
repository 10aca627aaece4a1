/**
 * Backends for the HTTP contract. They echo what they receive, and send the responses that proxies tend to mishandle.
 */
import { createHash } from 'node:crypto'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { createServer as createHttp2Server, type Http2Server } from 'node:http2'
import { Readable } from 'node:stream'

/** The response body of `/echo` and of all unknown paths. */
export type Received = {
  readonly name: string
  readonly method: string
  readonly url: string
  readonly headers: Readonly<Record<string, readonly string[] | undefined>>
  readonly body: string
  readonly trailers: Readonly<Record<string, string | undefined>>
}

type Page = (request: IncomingMessage, response: ServerResponse) => unknown

/** Responds with raw bytes that Node's server would not write. */
const raw =
  (text: string): Page =>
  ({ socket }) =>
    socket.end(text)

const cookies = (count: number): string[] =>
  Array.from({ length: count }, (_, at) => `c${at}=${'x'.repeat(3_900)}`)

const PAGES: Readonly<Record<string, Page>> = {
  '/trailers': ({ httpVersion }, response) => {
    response.writeHead(200, httpVersion === '1.0' ? {} : { trailer: 'x-sum' }).write('body')
    response.addTrailers({ 'x-sum': '42' })
    response.end()
  },
  '/hints': ({ httpVersion }, response) =>
    httpVersion === '1.0'
      ? response.end('page')
      : response.writeEarlyHints({ link: '</a.css>; rel=preload' }, () => response.end('page')),
  '/sized': (_, response) => response.writeHead(200, { 'content-length': 5 }).end('12345'),
  '/cookies': (_, response) => response.writeHead(200, { 'set-cookie': cookies(5) }).end(),
  '/too-many-cookies': (_, response) => response.writeHead(200, { 'set-cookie': cookies(12) }).end(),
  '/refused': (_, response) => response.writeHead(401, { 'content-length': 2 }).end('no'),
  '/events': (_, response) => response.writeHead(200, { 'content-type': 'text/event-stream' }).flushHeaders(),
  '/late-body': (_, response) => response.writeHead(200, { 'content-length': 5 }).flushHeaders(),
  '/never': () => undefined,
  '/broken': ({ socket }, response) => response.write('part', () => socket.end()),
  '/204': raw('HTTP/1.1 204 No Content\r\nconnection: close\r\ncontent-length: 7\r\n\r\n'),
  '/304': raw('HTTP/1.1 304 Not Modified\r\nconnection: close\r\netag: "a"\r\ntrailer: x-sum\r\n\r\n'),
  '/reason': raw('HTTP/1.1 404 Не найдено\r\nconnection: close\r\ncontent-length: 2\r\n\r\nno'),
  '/unasked-100': raw(
    'HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: 2\r\n\r\nok',
  ),
  '/until-close': raw('HTTP/1.0 200 OK\r\n\r\nall of it'),
  '/hop': (_, response) => response.writeHead(200, { connection: 'x-hop', 'x-hop': '1', 'x-end': '2' }).end(),
}

/** `/state?ID` returns the state of the request whose query was `ID`: `open`, `complete`, `incomplete` or `closed`. */
export const createBackend = (name: string): Server => {
  const states = new Map<string, string>()
  const handle: Page = (request, response) => {
    const [path = '', id = ''] = (request.url ?? '').split('?')
    if (path === '/state') return response.end(states.get(id) ?? 'unknown')
    states.set(id, 'open')
    if (path === '/upload')
      return request.resume().on('close', () => states.set(id, request.complete ? 'complete' : 'incomplete'))
    response.on('close', () => states.set(id, 'closed'))
    const page = PAGES[path]
    if (page !== undefined) return page(request, response)
    let body = ''
    request.on('data', part => {
      body += part
    })
    return request.on('end', () => {
      const { method = '', url = '', headersDistinct: headers, trailers } = request
      response.end(JSON.stringify({ name, method, url, headers, body, trailers } satisfies Received))
    })
  }
  const isAccepted = ({ url, headers }: IncomingMessage): boolean =>
    url === '/chat' && headers.upgrade === 'websocket'
  const server = createServer({ maxHeaderSize: 64 * 1024, shouldUpgradeCallback: isAccepted }, handle)
  server.on('checkContinue', (request, response) => {
    if (request.url !== '/refused') response.writeContinue()
    handle(request, response)
  })
  server.on('upgrade', ({ headers }, socket) => {
    const accept = createHash('sha1')
      .update(`${headers['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`)
      .digest('base64')
    socket.write(
      `HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: websocket\r\nsec-websocket-accept: ${accept}\r\n\r\n`,
    )
    socket.on('error', () => undefined).pipe(socket)
  })
  return server
}

/**
 * 1 MiB, more than the buffers and flow-control windows of a proxy hold. It is written in chunks, because Node keeps
 * counting the unsent data of a cancelled stream against the memory limit of its session.
 */
const EXPORT: readonly Buffer[] = Array(64).fill(Buffer.alloc(16 * 1024))

/** The methods of the gRPC service `rpc.Orders`, at the level of HTTP/2 (github.com/grpc/grpc, doc/PROTOCOL-HTTP2.md). */
export const createGrpcBackend = (): Http2Server => {
  const states = new Map<string, string>()
  return createHttp2Server().on('stream', (stream, headers) => {
    const [method, id] = [headers[':path']?.split('/').at(-1), `${headers['x-id']}`]
    const head = { ':status': 200, 'content-type': 'application/grpc' }
    stream.on('error', () => undefined)
    if (method === 'Missing')
      return stream.respond(
        { ...head, 'grpc-status': '5', 'grpc-message': 'no such order' },
        { endStream: true },
      )
    stream.respond(head, { waitForTrailers: true })
    stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }))
    if (method === 'State') return void stream.end(states.get(id) ?? 'unknown')
    if (method === 'Headers') return void stream.end(JSON.stringify(headers))
    if (method === 'Export') return void Readable.from(EXPORT).pipe(stream)
    if (method === 'Crash') return void stream.once('data', () => stream.destroy(new Error('crashed')))
    states.set(id, 'open')
    stream.on('close', () => states.set(id, stream.aborted ? 'reset' : 'complete'))
    stream.pipe(stream, { end: method !== 'Watch' })
  })
}
