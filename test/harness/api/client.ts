/** A plain HTTP client for tests of the API. It can send malformed requests, and returns the complete response. */
import { type ClientRequest, request as httpRequest, type IncomingMessage } from 'node:http'
import { connect } from 'node:net'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import type { ErrorBody, List } from '../../../node/dialects/native/schema/api.ts'

export type Endpoint =
  | { readonly socketPath: string }
  | { readonly host: string; readonly port: number; readonly localAddress?: string }

export type RequestOptions = {
  readonly method?: string
  readonly headers?: Readonly<Record<string, string>>
  /** Strings are sent unchanged, other values as JSON. */
  readonly body?: unknown
}

export type ApiResponse = {
  readonly status: number
  readonly headers: IncomingMessage['headers']
  readonly text: string
  /** The parsed body. Throws if it is not JSON. */
  json<T>(): T
  items<T>(): readonly T[]
  error(): ErrorBody['error']
}

const open = (
  endpoint: Endpoint,
  path: string,
  sent: RequestOptions,
): { request: ClientRequest; response: Promise<IncomingMessage> } => {
  const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>()
  const text =
    sent.body === undefined || typeof sent.body === 'string' ? sent.body : JSON.stringify(sent.body)
  // Without this, Node's client sends the body of a DELETE without a length.
  const length = text === undefined ? {} : { 'content-length': String(Buffer.byteLength(text)) }
  const framing = sent.headers?.['transfer-encoding'] === undefined ? length : {}
  const request = httpRequest(
    {
      ...endpoint,
      path,
      method: sent.method ?? 'GET',
      headers: { ...framing, ...sent.headers },
      agent: false,
    },
    resolve,
  )
  request.once('error', reject)
  request.end(text)
  return { request, response: promise }
}

export const ask = async (
  endpoint: Endpoint,
  path: string,
  sent: RequestOptions = {},
): Promise<ApiResponse> => {
  const response = await open(endpoint, path, sent).response
  response.setEncoding('utf8')
  let text = ''
  for await (const chunk of response) text += chunk
  const json = <T>(): T => JSON.parse(text) as T
  return {
    status: response.statusCode ?? 0,
    headers: response.headers,
    text,
    json,
    items: <T>() => json<List<T>>().items,
    error: () => json<ErrorBody>().error,
  }
}

/** Streams the chunks while reading the response, and returns the response body. */
export const upload = async (
  endpoint: Endpoint,
  path: string,
  parts: readonly Uint8Array[],
  headers: Readonly<Record<string, string>> = {},
): Promise<Buffer> => {
  const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>()
  const request = httpRequest({ ...endpoint, path, method: 'POST', headers, agent: false }, resolve)
  request.on('error', reject)
  // The server may close the connection once it has every byte, before the client has ended the request.
  pipeline(Readable.from(parts), request).catch(reject)
  const chunks: Buffer[] = []
  for await (const chunk of await promise) chunks.push(chunk as Buffer)
  return Buffer.concat(chunks)
}

export type Stream = {
  readonly status: number
  readonly headers: IncomingMessage['headers']
  /** Returns the next line as JSON, or null at the end. Rejects if the connection breaks. */
  next<T>(): Promise<T | null>
  /** Like `next`, but returns the line unparsed. */
  nextLine(): Promise<string | null>
  /** Closes the connection. */
  close(): void
}

export const follow = async (
  endpoint: Endpoint,
  path: string,
  sent: RequestOptions = {},
): Promise<Stream> => {
  const { request, response: opening } = open(endpoint, path, sent)
  const response = await opening
  request.on('error', () => undefined)
  const lines = linesOf(response)
  return {
    status: response.statusCode ?? 0,
    headers: response.headers,
    async next<T>() {
      const { value, done } = await lines.next()
      return done === true ? null : (JSON.parse(value) as T)
    },
    nextLine: async () => (await lines.next()).value ?? null,
    close: () => request.destroy(),
  }
}

async function* linesOf(response: IncomingMessage): AsyncGenerator<string> {
  response.setEncoding('utf8')
  let rest = ''
  for await (const chunk of response) {
    const lines = (rest + chunk).split('\n')
    rest = lines.pop() ?? ''
    yield* lines.filter(line => line !== '')
  }
}

/**
 * Sends raw bytes, and returns everything received until the server closes the connection. `isEnded` half-closes the
 * connection after sending.
 */
export const raw = (endpoint: Endpoint, bytes: string, { isEnded = false } = {}): Promise<string> =>
  new Promise((resolve, reject) => {
    const socket = 'socketPath' in endpoint ? connect({ path: endpoint.socketPath }) : connect(endpoint)
    if (isEnded) socket.once('connect', () => socket.end())
    let text = ''
    socket.setEncoding('utf8')
    socket.on('data', chunk => {
      text += chunk
    })
    socket.once('error', reject)
    socket.once('close', () => resolve(text))
    socket.write(bytes)
  })
