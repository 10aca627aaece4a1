/** Clients for the HTTP contract, which show what a library would hide: interim responses, trailers, frames and resets. */
import { once } from 'node:events'
import { request } from 'node:http'
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect as connectHttp2,
  constants,
} from 'node:http2'
import { connect, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { until } from '../run-command.ts'
import type { Received } from './backend.ts'

export type Front = {
  readonly address: string
  readonly http: number
  readonly https: number
  readonly host: string
  /** The source address for `http1`. By default the system chooses one. */
  readonly source?: string
}

type Fields = Readonly<Record<string, string | string[] | undefined>>

export type Response = {
  status: number
  headers: Fields
  body: string
  trailers: Fields
  /** The statuses of interim responses. */
  readonly interim: number[]
  /**
   * `headers` means that HTTP/2 ended the stream with the first frame, and `broken` that the client detected an
   * incomplete response.
   */
  end: 'open' | 'headers' | 'complete' | 'broken'
}

type RequestOptions = {
  readonly method?: string
  readonly headers?: Readonly<Record<string, string | string[]>>
  readonly body?: string
  readonly trailers?: Readonly<Record<string, string>>
}

const WAIT_MS = 10_000

export const waitFor = (what: string, isTrue: () => boolean | Promise<boolean>): Promise<true> =>
  until(what, WAIT_MS, async () => (await isTrue()) || null, undefined, 5)

const emptyResponse = (): Response => ({
  status: 0,
  headers: {},
  body: '',
  trailers: {},
  interim: [],
  end: 'open',
})

export const ended = async (response: Response): Promise<Response> => {
  await waitFor('the end of the response', () => response.end !== 'open')
  return response
}

export const parseEcho = ({ body }: Response): Received => JSON.parse(body)

/** The WebSocket handshake from the example in RFC 6455. */
export const HANDSHAKE =
  'connection: Upgrade\r\nupgrade: websocket\r\nsec-websocket-version: 13\r\nsec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\n'

export class Client {
  readonly front: Front
  readonly #opened: { destroy(): unknown }[] = []
  #session: ClientHttp2Session | null = null

  constructor(front: Front) {
    this.front = front
  }

  /** Sends an HTTP/1.1 request. With `Expect`, the body follows the first 100 (Continue). */
  http1(
    path: string,
    { method = 'GET', headers = {}, body, trailers }: RequestOptions = {},
  ): Promise<Response> {
    const { address, http, host } = this.front
    const response = emptyResponse()
    const options = { host: address, port: http, path, method, agent: false, maxHeaderSize: 64 * 1024 }
    const sent = request({ ...options, localAddress: this.front.source, headers: { host, ...headers } })
    this.#opened.push(sent)
    const finish = (): void => {
      if (trailers === undefined) return void sent.end(body)
      sent.write(body)
      sent.addTrailers(trailers)
      sent.end()
    }
    sent.on('information', ({ statusCode }) => response.interim.push(statusCode))
    sent.on('error', () => Object.assign(response, { end: 'broken' }))
    sent.on('response', incoming => {
      Object.assign(response, { status: incoming.statusCode, headers: incoming.headers })
      incoming.setEncoding('latin1').on('data', part => {
        response.body += part
      })
      incoming.on('error', () => Object.assign(response, { end: 'broken' }))
      incoming.on('end', () => Object.assign(response, { trailers: incoming.trailers, end: 'complete' }))
    })
    if (headers.expect === undefined) finish()
    else sent.once('continue', finish)
    return ended(response)
  }

  session(): ClientHttp2Session {
    const { address, https, host } = this.front
    this.#session ??= connectHttp2(`https://${address.includes(':') ? `[${address}]` : address}:${https}`, {
      servername: host,
      rejectUnauthorized: false,
    }).on('error', () => undefined)
    return this.#session
  }

  /** Sets the receive windows of the HTTP/2 connection and its streams, which are 64 KiB by default. */
  async setWindow(bytes: number): Promise<void> {
    const session = this.session()
    await once(session, 'connect')
    session.settings({ initialWindowSize: bytes })
    session.setLocalWindowSize(bytes)
  }

  /** An HTTP/2 stream that the caller writes and ends. `cancel` resets it without ending it first. */
  stream(
    path: string,
    { method = 'POST', headers }: RequestOptions = {},
  ): { stream: ClientHttp2Stream; response: Response; cancel(): void } {
    const response = emptyResponse()
    const abort = new AbortController()
    const head = { ':method': method, ':path': path, ':authority': this.front.host, ...headers }
    const stream = this.session().request(head, { signal: abort.signal })
    const end = (how: Response['end']): void => {
      if (response.end === 'open') response.end = how
    }
    stream.on('headers', interim => response.interim.push(Number(interim[':status'])))
    stream.on('response', (incoming, flags) => {
      Object.assign(response, { status: incoming[':status'], headers: incoming })
      if (flags & constants.NGHTTP2_FLAG_END_STREAM) end('headers')
    })
    stream.on('trailers', trailers => Object.assign(response, { trailers }))
    stream.setEncoding('latin1').on('data', part => {
      response.body += part
    })
    stream.on('error', () => end('broken'))
    stream.on('end', () => end(stream.rstCode ? 'broken' : 'complete'))
    stream.on('close', () => end('broken'))
    return { stream, response, cancel: () => abort.abort() }
  }

  http2(path: string, { method = 'GET', body, ...options }: RequestOptions = {}): Promise<Response> {
    const { stream, response } = this.stream(path, { method, ...options })
    if (stream.writable) stream.end(body)
    return ended(response)
  }

  grpc(method: string, headers: RequestOptions['headers'] = {}): ReturnType<Client['stream']> {
    return this.stream(`/rpc.Orders/${method}`, {
      headers: { 'content-type': 'application/grpc', te: 'trailers', ...headers },
    })
  }

  /** Sends raw text. `heard` returns everything received so far. */
  raw(text: string, { isSecure = false } = {}): { readonly socket: Socket; heard(): string } {
    const { address, http, https, host } = this.front
    const tls = { servername: host, rejectUnauthorized: false, ALPNProtocols: ['http/1.1'] }
    const socket = isSecure ? connectTls({ host: address, port: https, ...tls }) : connect(http, address)
    this.#opened.push(socket)
    let heard = ''
    socket.on('error', () => undefined)
    socket.on('data', part => {
      heard += part
    })
    socket.write(text)
    return { socket, heard: () => heard }
  }

  /** Sends raw text, and returns the status of the first response. */
  async rawStatus(text: string): Promise<number> {
    const { heard } = this.raw(text)
    await waitFor('a status line', () => heard().includes('\r\n'))
    return Number(heard().split(' ')[1])
  }

  /**
   * Opens a WebSocket like a browser that has an HTTP/2 connection: by extended CONNECT if the server announces it (RFC
   * 8441), otherwise on a new connection.
   */
  async openWebSocket(path: string): Promise<{ write(text: string): unknown; heard(): string }> {
    const [settings] = await once(this.session(), 'remoteSettings')
    if (settings.enableConnectProtocol) {
      const headers = { ':protocol': 'websocket', ':scheme': 'https', 'sec-websocket-version': '13' }
      const { stream, response } = this.stream(path, { method: 'CONNECT', headers })
      await waitFor('the handshake', () => response.status === 200)
      return { write: text => stream.write(text), heard: () => response.body }
    }
    const text = `GET ${path} HTTP/1.1\r\nhost: ${this.front.host}\r\n${HANDSHAKE}\r\n`
    const { socket, heard } = this.raw(text, { isSecure: true })
    await waitFor('the handshake', () => /^HTTP\/1\.1 101 .*\r\n\r\n/s.test(heard()))
    return { write: part => socket.write(part), heard: () => heard().split('\r\n\r\n')[1] ?? '' }
  }

  close(): void {
    this.#session?.destroy()
    for (const opened of this.#opened) opened.destroy()
  }
}
