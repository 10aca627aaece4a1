/**
 * The HTTP layer of the ACME client: timeouts, nonces, JWS signatures and problem documents (RFC 8555 §6). The package
 * acme-client is not used for this, because its HTTP settings are process-global, its requests cannot be cancelled, and
 * it sleeps through a `Retry-After` of any length.
 */
import { createHmac, sign } from 'node:crypto'
import { type IncomingHttpHeaders, type IncomingMessage, request as requestPlain } from 'node:http'
import { Agent, request as requestTls } from 'node:https'
import type { Clock } from '../async/clock.ts'
import { readText } from '../runtime/guarded-get.ts'
import { exportPublicJwk } from './account-key.ts'
import { codeOf, OrderError, transientError } from './order-error.ts'
import type { AcmeServer, ExternalAccount } from './settings.ts'
import { sleep, withTimeout } from './timers.ts'

/** The timeout covers the whole request, so that it also applies to a server that trickles its response. */
const REQUEST_TIMEOUT_MS = 30_000
/** A generous limit: certificate chains have a few kilobytes. */
const BODY_BYTES_MAX = 1024 * 1024
/** A longer `Retry-After` fails the order, and schedule.ts delays the next attempt accordingly. */
const SHORT_RETRY_MS_MAX = 10_000
const RETRY_MS = 1_000
const ATTEMPTS_MAX = 3
const NONCE_ATTEMPTS_MAX = 10
/**
 * Caps `Retry-After`, so that a wrong header cannot block a hostname forever. The longest rate limits of Let's Encrypt
 * last a week.
 */
const RETRY_AFTER_MS_MAX = 8 * 86_400_000
const DETAIL_LENGTH_MAX = 400

export type AcmeResponse = {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly text: string
}

export type Directory = {
  readonly newNonce: string
  readonly newAccount: string
  readonly newOrder: string
  readonly renewalInfo?: string
  readonly meta?: { readonly externalAccountRequired?: boolean }
}

/** An error response in the format of RFC 7807. */
export type ProblemDocument = { readonly type?: unknown; readonly detail?: unknown }

export type Account = {
  /** The account's private key in PEM format. */
  readonly key: string
  /** The account URL. Null if it is not known yet; requests then carry the public key instead. */
  readonly url: string | null
}

export type Session = {
  readonly directory: Directory
  get(url: string): Promise<AcmeResponse>
  /** Sends a signed request. A null `payload` means POST-as-GET. Throws OrderError for a status of 300 or above. */
  post(account: Account, url: string, payload: object | null): Promise<AcmeResponse>
}

type Connection = { readonly server: AcmeServer; readonly clock: Clock; readonly signal: AbortSignal }

/**
 * Fetches the directory and returns a session. Its requests must be sequential, because they share one nonce. Throws
 * OrderError.
 */
export const openSession = async (connection: Connection): Promise<Session> => {
  const { server, clock, signal } = connection
  let nonce: string | null = null

  const exchange = async (method: string, url: string, body?: string): Promise<AcmeResponse> => {
    const response = await send(connection, method, url, body)
    const fresh = response.headers['replay-nonce']
    if (typeof fresh === 'string') nonce = fresh
    if (response.status >= 300) throw responseError(response, clock.wallMs())
    return response
  }

  const takeNonce = async (): Promise<string> => {
    if (nonce === null) await exchange('HEAD', directory.newNonce)
    const taken = nonce
    nonce = null
    if (taken === null) throw transientError('the ACME server sent no nonce')
    return taken
  }

  /** Retries transient failures. A write is retried only if the server has indicated that it was not processed. */
  const retry = async (isRead: boolean, request: () => Promise<AcmeResponse>): Promise<AcmeResponse> => {
    for (let attempt = 1; ; attempt++) {
      try {
        return await request()
      } catch (thrown) {
        if (!(thrown instanceof OrderError) || signal.aborted) throw thrown
        const { type, isTransient, retryAtMs } = thrown.facts
        if (type === 'badNonce' && attempt < NONCE_ATTEMPTS_MAX) continue
        const delayMs = retryAtMs === undefined ? RETRY_MS : retryAtMs - clock.wallMs()
        const isRepeatable = isTransient && (retryAtMs !== undefined || (isRead && type !== 'rateLimited'))
        if (!isRepeatable || attempt >= ATTEMPTS_MAX || delayMs > SHORT_RETRY_MS_MAX) throw thrown
        await sleep(clock, Math.max(0, delayMs), signal)
      }
    }
  }

  const directory = parseJson<Directory>(await exchange('GET', server.directory))
  if (![directory.newNonce, directory.newAccount, directory.newOrder].every(url => typeof url === 'string'))
    throw transientError('the setting "directory" is not the URL of an ACME directory')
  return {
    directory,
    get: url => exchange('GET', url),
    post: (account, url, payload) =>
      retry(payload === null, async () =>
        exchange('POST', url, signRequest(account, { url, nonce: await takeNonce() }, payload)),
      ),
  }
}

const send = (
  { server, clock, signal: outer }: Connection,
  method: string,
  url: string,
  body?: string,
): Promise<AcmeResponse> => {
  const error = transientError(`the ACME server did not respond within ${REQUEST_TIMEOUT_MS / 1_000} s`)
  return withTimeout({ clock, timeoutMs: REQUEST_TIMEOUT_MS, error, signal: outer }, async signal => {
    try {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        const type = body === undefined ? {} : { 'content-type': 'application/jose+json' }
        const options = { method, signal, headers: { 'user-agent': 'tutti', ...type } }
        const request = url.startsWith('http:')
          ? requestPlain(url, { ...options, agent: false }, resolve)
          : requestTls(url, { ...options, agent: createAgent(server) }, resolve)
        request.on('error', reject).end(body)
      })
      const text = await readText(response, BODY_BYTES_MAX)
      if (text === null) throw new Error('its response is too large')
      return { status: response.statusCode ?? 0, headers: response.headers, text }
    } catch (thrown) {
      throw transientError(`the request to the ACME server failed: ${codeOf(thrown)}`)
    }
  })
}

/** Creates an HTTPS agent that honours `HTTPS_PROXY` and `NO_PROXY`. */
const createAgent = ({ ca }: AcmeServer): Agent =>
  new Agent({ proxyEnv: process.env, ...(ca === null ? {} : { ca }) })

const parseObject = (text: string): object | null => {
  try {
    const value: unknown = JSON.parse(text)
    return typeof value === 'object' ? value : null
  } catch {
    return null
  }
}

/** Throws OrderError if the body is not a JSON object. */
export const parseJson = <Shape>({ text }: AcmeResponse): Shape => {
  const value = parseObject(text)
  if (value === null) throw transientError('the response of the ACME server is not JSON')
  return value as Shape
}

/** Parses `Retry-After`, in seconds or as a date (RFC 9110 §10.2.3). Returns null if it is missing or invalid. */
export const parseRetryAfterMs = ({ headers }: AcmeResponse, nowMs: number): number | null => {
  const text = headers['retry-after'] ?? ''
  const delayMs = /^\d+$/.test(text) ? Number(text) * 1_000 : Date.parse(text) - nowMs
  return Number.isNaN(delayMs) ? null : Math.min(Math.max(0, delayMs), RETRY_AFTER_MS_MAX)
}

const typeOf = ({ type }: ProblemDocument): string | null =>
  typeof type === 'string' ? (/:error:(\w{1,40})$/.exec(type)?.[1] ?? null) : null

/** Formats a problem as one line of limited length, because it is stored in the Raft log and printed in terminals. */
export const formatProblem = (problem: ProblemDocument): string => {
  const detail = typeof problem.detail === 'string' ? problem.detail.slice(0, DETAIL_LENGTH_MAX) : ''
  return [typeOf(problem), detail.replace(/[\s\p{C}]+/gu, ' ').trim()].filter(Boolean).join(': ')
}

const responseError = (response: AcmeResponse, nowMs: number): OrderError => {
  const { status, text } = response
  const problem: ProblemDocument = parseObject(text) ?? {}
  const type = typeOf(problem) ?? (status === 429 ? 'rateLimited' : null)
  const retryAfterMs = parseRetryAfterMs(response, nowMs)
  const reason = formatProblem(problem) || 'it gave no reason'
  return new OrderError(`the ACME server refused the request with status ${status}: ${reason}`, {
    isTransient: status >= 500 || (status === 429 && retryAfterMs !== null),
    ...(type === null ? {} : { type }),
    ...(retryAfterMs === null ? {} : { retryAtMs: nowMs + retryAfterMs }),
  })
}

type Jws = { readonly protected: string; readonly payload: string; readonly signature: string }

/** Builds a JWS in the flattened JSON serialization (RFC 7515 §7.2.2). */
const buildJws = (header: object, payload: object | null, signer: (input: Buffer) => Buffer): Jws => {
  const encode = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url')
  const [head, body] = [encode(header), payload === null ? '' : encode(payload)]
  const signature = signer(Buffer.from(`${head}.${body}`)).toString('base64url')
  return { protected: head, payload: body, signature }
}

const signRequest = ({ key, url: kid }: Account, header: object, payload: object | null): string =>
  JSON.stringify(
    buildJws(
      { alg: 'ES256', ...header, ...(kid === null ? { jwk: exportPublicJwk(key) } : { kid }) },
      payload,
      input => sign('sha256', input, { key, dsaEncoding: 'ieee-p1363' }),
    ),
  )

/** Signs an external account binding (RFC 8555 §7.3.4). `url` is the directory's `newAccount` URL. */
export const signAccountBinding = (
  { keyId, hmacKey }: ExternalAccount,
  url: string,
  accountKey: string,
): Jws =>
  buildJws({ alg: 'HS256', kid: keyId, url }, exportPublicJwk(accountKey), input =>
    createHmac('sha256', Buffer.from(hmacKey, 'base64url')).update(input).digest(),
  )
