/** Requests to the native API of the node that served this page. */
import type { ErrorBody, List, WriteResult } from '../../../node/dialects/native/schema/api.ts'
import { leave, session } from './session.ts'

/** An error response from the API. */
export class Refusal extends Error {
  readonly code: string
  readonly why: string | undefined
  readonly hint: string | undefined
  /** Whether retrying the same request would fail again. */
  readonly isFinal: boolean

  constructor({ error }: ErrorBody, status: number) {
    super(error.message)
    this.isFinal = status < 500 && status !== 429
    this.code = error.code
    this.why = error.why
    this.hint = error.try
  }
}

export type Query = Readonly<Record<string, string | number | readonly string[] | null | undefined>>

type Options = {
  readonly method?: 'GET' | 'POST' | 'DELETE'
  readonly body?: unknown
  readonly headers?: Readonly<Record<string, string>>
  readonly signal?: AbortSignal
}

const buildPath = (path: string, query: Query): string => {
  const search = new URLSearchParams()
  for (const [key, value] of Object.entries(query))
    for (const each of Array.isArray(value) ? value : [value])
      if (each !== null && each !== undefined) search.append(key, String(each))
  return `/tutti/v1/${path}${search.size === 0 ? '' : `?${search}`}`
}

/** Replaces network errors with one message, because each browser words them differently. */
const orNetworkError = <Result>(pending: Promise<Result>, signal: AbortSignal | undefined): Promise<Result> =>
  pending.catch(thrown => {
    throw signal?.aborted ? thrown : new Error('the node does not respond', { cause: thrown })
  })

const send = async (path: string, { method = 'GET', body, headers = {}, signal }: Options) => {
  const request = fetch(path, {
    method,
    headers: { authorization: `Bearer ${session.value}`, ...headers },
    credentials: 'omit',
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    ...(signal === undefined ? {} : { signal }),
  })
  const response = await orNetworkError(request, signal)
  if (response.ok) return response
  const errorBody = (await response.json().catch(() => null)) as ErrorBody | null
  // A non-JSON error comes from a proxy, or from the node before it has parsed the request.
  if (errorBody === null) throw new Error(`the response has status ${response.status}`)
  const refusal = new Refusal(errorBody, response.status)
  if (response.status === 401) leave(refusal.message)
  throw refusal
}

/** Fetches a list and returns its items. */
export const get = async <Item>(
  path: string,
  query: Query = {},
  signal?: AbortSignal,
): Promise<readonly Item[]> => {
  const response = await send(buildPath(path, query), signal === undefined ? {} : { signal })
  return ((await response.json()) as List<Item>).items
}

/** Sends a write. `requestId` is an idempotency key: requests with the same id are applied only once. */
export const write = async (
  requestId: string,
  method: 'POST' | 'DELETE',
  path: string,
  body?: unknown,
  query: Query = {},
): Promise<WriteResult> => {
  const headers = { 'tutti-request-id': requestId }
  const given = method === 'POST' ? { body: body ?? {} } : {}
  const response = await send(buildPath(path, query), { method, headers, ...given })
  return (await response.json()) as WriteResult
}

/** Yields the values of a newline-delimited JSON stream as they arrive. */
export async function* lines<Line>(
  path: string,
  query: Query,
  { signal, onOpen }: { readonly signal: AbortSignal; readonly onOpen?: () => void },
): AsyncGenerator<Line> {
  const response = await send(buildPath(path, query), { signal })
  onOpen?.()
  if (response.body === null) return
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader()
  let rest = ''
  for (;;) {
    const { value, done } = await orNetworkError(reader.read(), signal)
    if (done) return
    const parts = (rest + value).split('\n')
    rest = parts.pop() ?? ''
    for (const part of parts) yield JSON.parse(part) as Line
  }
}

/**
 * Opens a WebSocket. Browsers cannot set headers on it, so the bearer token is sent as a subprotocol, as in Kubernetes.
 */
export const openSocket = (path: string, query: Query, protocol: string): WebSocket => {
  const url = new URL(buildPath(path, query), location.href)
  url.protocol = location.protocol === 'https:' ? 'wss:' : 'ws:'
  const bearer = btoa(session.value ?? '')
    .replaceAll('+', '-')
    .replaceAll('/', '_')
    .replaceAll('=', '')
  return new WebSocket(url, [protocol, `base64url.bearer.authorization.k8s.io.${bearer}`])
}
