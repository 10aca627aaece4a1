/**
 * Sends requests to the native API. A write carries one request id over all retries, so it is applied once. Lists give read-your-writes
 * consistency, also when another node responds. `http.ts` is loaded by the first request, to keep startup fast.
 */
import { randomUUID } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import { Failure } from '../../node/diagnostics/errors.ts'
import type { ListMeta } from '../../node/dialects/native/schema/api.ts'
import { SESSION_PROTOCOL } from '../../node/dialects/native/schema/sessions.ts'
import type { HttpRequest, Target } from './http.ts'

export type Query = Readonly<Record<string, string | number | boolean | readonly string[] | null | undefined>>

export type ClientOptions = {
  readonly target: Target
  /** The node that must handle the request. If null, the connected node handles it. */
  readonly node: string | null
  readonly signal: AbortSignal
  /** The consistency of all reads: `local`, `linear` or `bounded:500ms`. Defaults to `local`. */
  readonly consistency?: string | null
  /** The request id for writes. If absent, each write gets a random id. */
  readonly requestId?: string
  /** Called for each list with its metadata: the responding node, and the age of the data. */
  readonly onMeta?: (meta: ListMeta) => void
}

/** The items of a list response. A single object is treated as a list of one. */
const itemsOf = <Item>(body: unknown): readonly Item[] => {
  const items = (body as { items?: unknown }).items
  return Array.isArray(items) ? (items as Item[]) : [body as Item]
}

const metaOf = (body: unknown): ListMeta | null => (body as { meta?: ListMeta }).meta ?? null

export const searchOf = (query: Query): string => {
  const search = new URLSearchParams()
  for (const [key, value] of Object.entries(query)) {
    if (Array.isArray(value)) for (const each of value) search.append(key, each)
    else if (value !== null && value !== undefined) search.set(key, String(value))
  }
  const text = search.toString()
  return text === '' ? '' : `?${text}`
}

export class Requester {
  readonly options: ClientOptions
  /** The highest log index of any write. Clients derived by `Client.with` share it. */
  readonly written: { index: number }

  constructor(options: ClientOptions, written: { index: number }) {
    this.options = options
    this.written = written
  }

  async one<T>(path: string, query: Query = {}): Promise<T> {
    const [item] = await this.list<T>(path, query)
    if (item !== undefined) return item
    throw new Failure('E_NOT_FOUND', `the node returned nothing for ${path}`)
  }

  async list<Item>(path: string, query: Query = {}): Promise<readonly Item[]> {
    const { consistency, onMeta } = this.options
    const read = (level: string | null | undefined): Promise<unknown> =>
      this.exchange({ method: 'GET', path: this.path(path, { ...query, consistency: level }) })
    const first = await read(consistency)
    // The responding node may lag behind the node that accepted the last write.
    const isBehind = (metaOf(first)?.index ?? this.written.index) < this.written.index
    const body = isBehind ? await read('linear') : first
    const meta = metaOf(body)
    if (meta !== null) onMeta?.(meta)
    return itemsOf<Item>(body)
  }

  /** With a `body`, the request is a POST. */
  async *lines<T>(path: string, query: Query, body?: object): AsyncGenerator<T> {
    const { readLines } = await import('./http.ts')
    const { consistency } = this.options
    const response = await this.send(
      body === undefined
        ? { method: 'GET', path: this.path(path, { ...query, consistency }) }
        : { method: 'POST', path: this.path(path, query), body },
    )
    try {
      yield* readLines(response) as AsyncGenerator<T>
    } finally {
      response.destroy()
    }
  }

  /** Upgrades the connection to the session protocol. */
  async connect(route: string, body: unknown): Promise<Duplex> {
    const { connect } = await import('./http.ts')
    const { target, signal } = this.options
    const path = this.path(route, {})
    return connect(target, { method: 'POST', path, body, upgrade: SESSION_PROTOCOL, signal })
  }

  async write<T>(method: 'POST' | 'DELETE', path: string, body?: unknown, query: Query = {}): Promise<T> {
    const headers = { 'tutti-request-id': this.options.requestId ?? randomUUID() }
    const response = await this.exchange({
      method,
      path: this.path(path, query),
      headers,
      ...(method === 'POST' ? { body: body ?? {} } : {}),
    })
    const { index } = response as { index?: number }
    this.written.index = Math.max(this.written.index, index ?? 0)
    return itemsOf<T>(response)[0] as T
  }

  /** Returns the parsed JSON body of the response. */
  async exchange(request: Omit<HttpRequest, 'signal'>): Promise<unknown> {
    const { readJson } = await import('./http.ts')
    return readJson(await this.send(request))
  }

  async send(request: Omit<HttpRequest, 'signal'>): Promise<IncomingMessage> {
    const { send } = await import('./http.ts')
    return send(this.options.target, { ...request, signal: this.options.signal })
  }

  path(route: string, query: Query): string {
    return `/tutti/v1/${route}${searchOf({ ...query, node: this.options.node })}`
  }
}
