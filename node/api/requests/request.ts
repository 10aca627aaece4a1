/** A request as routes get it, from a client or another node. Its caller is authenticated, and everything else is unchecked. */
import type { Author } from '../../../scheduler/index.ts'
import { invalid, invalidField } from '../../diagnostics/errors.ts'
import type { Caller } from '../../peers/caller.ts'
import { DocumentReader } from '../manifests/document-reader.ts'
import { isMap } from '../manifests/json.ts'

export type { Caller }

/** The caller as the audit trail names it: `token/b7k` from `192.0.2.1 as jane`. */
export const authorOf = ({ name, from, via, impersonation }: Caller): Author => {
  const parts = [from, impersonation && `as ${name}`, via && `via ${via}`].filter(part => part)
  return { who: impersonation?.by ?? name, from: parts.length === 0 ? null : parts.join(' ') }
}

export type ApiRequest = {
  readonly method: string
  /** Without the query, still percent-encoded. */
  readonly path: string
  /** The last value of each parameter. */
  readonly query: Readonly<Record<string, string>>
  /** Every value of each parameter, in order. */
  readonly parameters: Readonly<Record<string, readonly string[]>>
  /** Lower-case names. Without `authorization`, `proxy-authorization` and `cookie`, which hold credentials. */
  readonly headers: Readonly<Record<string, string>>
  readonly caller: Caller
  /** The same on each retry of one logical write. */
  readonly requestId: string
  /** True: another node forwarded it. It is not forwarded again. */
  readonly isForwarded: boolean
  /** Aborts when the client has gone. All work for the request must end then. */
  readonly signal: AbortSignal
  /** The parsed JSON, undefined when there is none. Read on the first call. Throws E_TOO_LARGE, E_INVALID, E_REQUEST_TIMEOUT. */
  body(): Promise<unknown>
  /**
   * The body as it was sent, of any size. A slow reader slows the client. Read it once, and instead of `body`. Throws
   * E_INVALID when the client goes away, E_REQUEST_TIMEOUT when it stops sending.
   */
  bytes(): AsyncIterable<Uint8Array>
}

/** `1`, `true` and an empty value are true; absent, `0` and `false` are false. Throws E_INVALID for others. */
export const queryFlag = (request: ApiRequest, name: string): boolean => {
  const text = request.query[name]
  if (text === undefined || text === '0' || text === 'false') return false
  if (text === '' || text === '1' || text === 'true') return true
  throw invalidField(name, `${name} must be 1 or 0, got "${text}"`)
}

/** A whole number of the query within limits, null when absent. Throws E_INVALID. */
export const queryInteger = (
  request: ApiRequest,
  name: string,
  limits: { readonly min: number; readonly max: number },
): number | null => {
  const text = request.query[name]
  if (text === undefined) return null
  const value = /^\d{1,15}$/.test(text) ? Number(text) : Number.NaN
  if (value >= limits.min && value <= limits.max) return value
  throw invalidField(
    name,
    `${name} must be a whole number from ${limits.min} to ${limits.max}, got "${text}"`,
  )
}

const TIMEOUT_MS_MAX = 120_000

/** `?timeout=`: how many milliseconds a read or write may wait for the leader. Throws E_INVALID. */
export const queryTimeout = (request: ApiRequest, otherwiseMs: number): number =>
  queryInteger(request, 'timeout', { min: 1, max: TIMEOUT_MS_MAX }) ?? otherwiseMs

/** The body as a map with these fields only. No body is an empty one. Throws E_INVALID. */
export const readFields = async (request: ApiRequest, known: readonly string[]): Promise<DocumentReader> => {
  const body = (await request.body()) ?? {}
  if (!isMap(body)) throw invalid('the body must be a JSON object')
  const unknown = Object.keys(body).find(key => !known.includes(key))
  if (unknown === undefined) return new DocumentReader(body)
  throw invalid({
    message: `unknown field "${unknown}"`,
    why: known.length === 0 ? 'this request takes no fields' : `it takes ${known.join(', ')}`,
    facts: { field: unknown },
  })
}

/** An object whose values are all texts, such as labels. */
export const isStringMap = (value: unknown): value is Readonly<Record<string, string>> =>
  isMap(value) && Object.values(value).every(text => typeof text === 'string')
