/** Builds `ApiRequest`s from HTTP messages, and from requests that other nodes forward. */
import type { IncomingMessage } from 'node:http'
import type { Clock } from '../../async/clock.ts'
import { invalid } from '../../diagnostics/errors.ts'
import type { Caller } from '../../peers/caller.ts'
import type { IncomingRequest } from '../../peers/forwarding.ts'
import { setField } from '../manifests/json.ts'
import { withSignalOf } from '../requests/lazy-signal.ts'
import type { ApiRequest } from '../requests/request.ts'
import type { RequestHead } from '../requests/route.ts'
import { bodyReaders, type RequestBody } from './body.ts'
import { withoutWebSocketBearer } from './websocket/bearer.ts'

const REQUEST_ID = /^[\w.:-]{1,128}$/
/** Headers that carry credentials. They are stripped before a request reaches a route or another node. */
const CREDENTIALS: ReadonlySet<string> = new Set(['authorization', 'proxy-authorization', 'cookie'])
/** Browsers send their token in this header when they open a WebSocket. */
const PROTOCOLS = 'sec-websocket-protocol'

export type IncomingDeps = {
  readonly clock: Clock
  randomId(): string
}

/** Parses a request head without validation, for error replies. Never throws. */
export const parseHead = ({ method = '', url = '', headers }: IncomingMessage): RequestHead => {
  const [path, text] = splitOnce(url, '?')
  return { method, path, query: lastValuesOf(parseQuery(text)), headers: cleanHeaders(headers) }
}

/** Throws E_INVALID for a target that is not a path, and for a malformed request id. */
export const buildRequest = (
  message: IncomingMessage,
  body: RequestBody,
  caller: Caller,
  exchange: { readonly signal: AbortSignal },
  { clock, randomId }: IncomingDeps,
): ApiRequest => {
  const [path, text] = splitOnce(message.url ?? '', '?')
  if (!path.startsWith('/')) throw invalid('the request target must be a path')
  const parameters = parseQuery(text)
  return withSignalOf(exchange, {
    method: message.method ?? '',
    path,
    query: lastValuesOf(parameters),
    parameters,
    headers: cleanHeaders(message.headers),
    caller,
    requestId: requestIdOf(message, randomId),
    isForwarded: false,
    ...bodyReaders(body, clock),
  })
}

/** Builds the request for a call that another node has forwarded. */
export const buildForwardedRequest = (request: IncomingRequest, clock: Clock): ApiRequest => ({
  ...request,
  query: lastValuesOf(request.parameters),
  isForwarded: true,
  ...bodyReaders({ lengthBytes: null, bytes: request.content }, clock),
})

/** Splits at the first `mark`. The URL parser is avoided, because it would normalise `..` and accept another host. */
const splitOnce = (text: string, mark: string): readonly [string, string] => {
  const at = text.indexOf(mark)
  return at < 0 ? [text, ''] : [text.slice(0, at), text.slice(at + 1)]
}

/** Parses a query string: `a=1&a=2&b=` becomes `{ a: ['1', '2'], b: [''] }`. */
const parseQuery = (text: string): Readonly<Record<string, readonly string[]>> => {
  if (text === '') return {}
  const values = new Map<string, string[]>()
  for (const [name, value] of new URLSearchParams(text)) {
    const known = values.get(name)
    if (known === undefined) values.set(name, [value])
    else known.push(value)
  }
  return Object.fromEntries(values)
}

const lastValuesOf = (parameters: ApiRequest['parameters']): Readonly<Record<string, string>> =>
  Object.fromEntries(Object.entries(parameters).map(([name, values]) => [name, values.at(-1) ?? '']))

const cleanHeaders = (headers: IncomingMessage['headers']): Readonly<Record<string, string>> => {
  const clean: Record<string, string> = {}
  for (const name in headers) {
    const value = headers[name]
    if (value === undefined || CREDENTIALS.has(name)) continue
    const text = Array.isArray(value) ? value.join(', ') : value
    setField(clean, name, name === PROTOCOLS ? withoutWebSocketBearer(text) : text)
  }
  return clean
}

const requestIdOf = ({ headers }: IncomingMessage, randomId: () => string): string => {
  const given = headers['tutti-request-id']
  if (given === undefined) return randomId()
  if (typeof given === 'string' && REQUEST_ID.test(given)) return given
  throw invalid('tutti-request-id must be 1 to 128 letters, digits or . _ : -')
}
