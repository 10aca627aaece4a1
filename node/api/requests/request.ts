/**
 * The request that routes receive, from a client or another node. Its caller is authenticated, but nothing else is
 * validated.
 */
import type { Author } from '../../../scheduler/index.ts'
import { invalid, invalidField } from '../../diagnostics/errors.ts'
import type { Caller } from '../../peers/caller.ts'
import { DocumentReader } from '../manifests/document-reader.ts'
import { isMap } from '../manifests/json.ts'

export type { Caller }

/** Describes the caller for the audit trail, such as `token/b7k` from `192.0.2.1 as jane`. */
export const authorOf = ({ name, from, via, impersonation }: Caller): Author => {
  const parts = [from, impersonation && `as ${name}`, via && `via ${via}`].filter(part => part)
  return { who: impersonation?.by ?? name, from: parts.length === 0 ? null : parts.join(' ') }
}

export type ApiRequest = {
  readonly method: string
  /** The path without the query string, still percent-encoded. */
  readonly path: string
  /** The last value of each query parameter. */
  readonly query: Readonly<Record<string, string>>
  /** All values of each query parameter, in order. */
  readonly parameters: Readonly<Record<string, readonly string[]>>
  /**
   * Header names are lower case. `authorization`, `proxy-authorization` and `cookie` are removed, because they hold
   * credentials.
   */
  readonly headers: Readonly<Record<string, string>>
  readonly caller: Caller
  /** The idempotency key: the same on each retry of one logical write. */
  readonly requestId: string
  /** True if another node forwarded the request. It is then not forwarded again. */
  readonly isForwarded: boolean
  /** Aborts when the client disconnects. All work for the request must then stop. */
  readonly signal: AbortSignal
  /**
   * Returns the parsed JSON, or undefined for an empty body. The first call reads it. Throws E_TOO_LARGE, E_INVALID or
   * E_REQUEST_TIMEOUT.
   */
  body(): Promise<unknown>
  /**
   * Streams the raw body, of any size, with backpressure. Call it once, and instead of `body`. Throws E_INVALID if the
   * client disconnects, and E_REQUEST_TIMEOUT if it stalls.
   */
  bytes(): AsyncIterable<Uint8Array>
}

/**
 * Reads a boolean query parameter. `1`, `true` and an empty value are true; absent, `0` and `false` are false. Throws
 * E_INVALID otherwise.
 */
export const queryFlag = (request: ApiRequest, name: string): boolean => {
  const text = request.query[name]
  if (text === undefined || text === '0' || text === 'false') return false
  if (text === '' || text === '1' || text === 'true') return true
  throw invalidField(name, `${name} must be 1 or 0, got "${text}"`)
}

/** Reads an integer query parameter within the limits. Null if it is absent. Throws E_INVALID. */
export const queryInteger = (
  request: ApiRequest,
  name: string,
  limits: { readonly min: number; readonly max: number },
): number | null => {
  const text = request.query[name]
  if (text === undefined) return null
  const value = /^\d{1,15}$/.test(text) ? Number(text) : Number.NaN
  if (value >= limits.min && value <= limits.max) return value
  throw invalidField(name, `${name} must be an integer from ${limits.min} to ${limits.max}, got "${text}"`)
}

const TIMEOUT_MS_MAX = 120_000

/** Reads `?timeout=`: how many milliseconds a read or write may wait for the leader. Throws E_INVALID. */
export const queryTimeout = (request: ApiRequest, defaultMs: number): number =>
  queryInteger(request, 'timeout', { min: 1, max: TIMEOUT_MS_MAX }) ?? defaultMs

/**
 * Reads the body as a JSON object that has only `known` fields. A missing body is treated as `{}`. Throws E_INVALID.
 */
export const readFields = async (request: ApiRequest, known: readonly string[]): Promise<DocumentReader> => {
  const body = (await request.body()) ?? {}
  if (!isMap(body)) throw invalid('the body must be a JSON object')
  const unknown = Object.keys(body).find(key => !known.includes(key))
  if (unknown === undefined) return new DocumentReader(body)
  throw invalid({
    message: `unknown field "${unknown}"`,
    why: known.length === 0 ? 'this request accepts no fields' : `it accepts ${known.join(', ')}`,
    facts: { field: unknown },
  })
}

/** Whether the value is an object of strings, such as labels. */
export const isStringMap = (value: unknown): value is Readonly<Record<string, string>> =>
  isMap(value) && Object.values(value).every(text => typeof text === 'string')
