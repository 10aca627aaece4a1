/** Requests to the native API of the node that served this page. */
import type { ErrorBody, List, WriteResult } from '../../../node/dialects/native/schema.ts'
import { leave, session } from './session.ts'

/** What the node refused, in its own words. */
export class Refusal extends Error {
  readonly code: string
  readonly why: string | undefined
  readonly hint: string | undefined
  /** The same request would be refused again. */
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

const pathOf = (path: string, query: Query): string => {
  const search = new URLSearchParams()
  for (const [key, value] of Object.entries(query))
    for (const each of Array.isArray(value) ? value : [value])
      if (each !== null && each !== undefined) search.append(key, String(each))
  return `/tutti/v1/${path}${search.size === 0 ? '' : `?${search}`}`
}

/** Browsers have words of their own for this, and each has others. */
const answered = async <Answer>(
  answer: Promise<Answer>,
  signal: AbortSignal | undefined,
): Promise<Answer> => {
  try {
    return await answer
  } catch (thrown) {
    throw signal?.aborted ? thrown : new Error('the node does not answer', { cause: thrown })
  }
}

const send = async (path: string, { method = 'GET', body, headers = {}, signal }: Options) => {
  const asked = fetch(path, {
    method,
    headers: { authorization: `Bearer ${session.value}`, ...headers },
    credentials: 'omit',
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    ...(signal === undefined ? {} : { signal }),
  })
  const response = await answered(asked, signal)
  if (response.ok) return response
  const told = (await response.json().catch(() => null)) as ErrorBody | null
  // From a proxy, or before the node has read the request.
  if (told === null) throw new Error(`the answer has status ${response.status}`)
  const refusal = new Refusal(told, response.status)
  if (response.status === 401) leave(refusal.message)
  throw refusal
}

/** The items of a list. */
export const get = async <Item>(
  path: string,
  query: Query = {},
  signal?: AbortSignal,
): Promise<readonly Item[]> => {
  const response = await send(pathOf(path, query), signal === undefined ? {} : { signal })
  return ((await response.json()) as List<Item>).items
}

/** One with the same id as before is applied once. */
export const write = async (
  requestId: string,
  method: 'POST' | 'DELETE',
  path: string,
  body?: unknown,
  query: Query = {},
): Promise<WriteResult> => {
  const headers = { 'tutti-request-id': requestId }
  const given = method === 'POST' ? { body: body ?? {} } : {}
  const response = await send(pathOf(path, query), { method, headers, ...given })
  return (await response.json()) as WriteResult
}

/** The values of a stream of JSON lines, as they come. */
export async function* lines<Line>(
  path: string,
  query: Query,
  { signal, onOpen }: { readonly signal: AbortSignal; readonly onOpen?: () => void },
): AsyncGenerator<Line> {
  const response = await send(pathOf(path, query), { signal })
  onOpen?.()
  if (response.body === null) return
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader()
  let rest = ''
  for (;;) {
    const { value, done } = await answered(reader.read(), signal)
    if (done) return
    const parts = (rest + value).split('\n')
    rest = parts.pop() ?? ''
    for (const part of parts) yield JSON.parse(part) as Line
  }
}

/** Of a WebSocket, with the protocols that prove who asks. */
export const openSocket = (path: string, query: Query, protocol: string): WebSocket => {
  const url = new URL(pathOf(path, query), location.href)
  url.protocol = location.protocol === 'https:' ? 'wss:' : 'ws:'
  const bearer = btoa(session.value ?? '')
    .replaceAll('+', '-')
    .replaceAll('/', '_')
    .replaceAll('=', '')
  return new WebSocket(url, [protocol, `base64url.bearer.authorization.k8s.io.${bearer}`])
}
