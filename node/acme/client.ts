/** The ACME client: registers the account and orders a certificate for one hostname (RFC 8555 §7). */
import { backoffMs } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import { generateKey } from './account-key.ts'
import { OrderError, transientError } from './order-error.ts'
import {
  type Account,
  formatProblem,
  openSession,
  type ProblemDocument,
  parseJson,
  parseRetryAfterMs,
  type Session,
  signAccountBinding,
} from './session.ts'
import { type AcmeServer, EXTERNAL_ACCOUNT } from './settings.ts'
import { sleep } from './timers.ts'

export type Solver = {
  readonly type: 'http-01' | 'dns-01'
  /** Publishes the response to a challenge, calls `validate`, and always withdraws the response afterwards. */
  solve(token: string, validate: () => Promise<void>): Promise<void>
}

export type OrderRequest = {
  readonly host: string
  readonly server: AcmeServer
  /** The account's private key in PEM format. */
  readonly accountKey: string
  readonly solver: Solver
  /** The ACME Renewal Information (ARI) identifier of the certificate that this order renews. Null if there is none. */
  readonly replaces: string | null
  readonly signal: AbortSignal
}

/** The certificate chain and its private key, in PEM format. */
export type Ordered = { readonly certificate: string; readonly key: string }

/** Orders one certificate. Every step has a timeout. Throws OrderError if the server rejects a step. */
export type OrderCertificate = (request: OrderRequest) => Promise<Ordered>

type Order = {
  readonly status: string
  readonly authorizations?: readonly string[]
  readonly finalize: string
  readonly certificate?: string
  readonly error?: ProblemDocument
}

type Challenge = {
  readonly type: string
  readonly url: string
  readonly token?: string
  readonly error?: ProblemDocument
}

type Authorization = { readonly status: string; readonly challenges?: readonly Challenge[] }

type Context = OrderRequest & { readonly clock: Clock; readonly session: Session; readonly account: Account }

/** Applies to each wait separately: for the validation, and for the issuance. */
const POLL_TIMEOUT_MS = 5 * 60_000
const POLL_MS = 250
const POLL_MS_MAX = 60_000
const POLL_BACKOFF_MS_MAX = 5_000
/** A safety limit. An order for one hostname normally has one authorization. */
const AUTHORIZATIONS_MAX = 4
/** The maximum length of a common name (RFC 5280, ub-common-name). */
const COMMON_NAME_LENGTH_MAX = 64

export const createAcmeClient = (clock: Clock): OrderCertificate => {
  /**
   * Single-flight by server settings and account key. Servers rate-limit new accounts, and an external account key may
   * work only once.
   */
  const registrations = new Map<string, Promise<string>>()

  return async request => {
    const { server, accountKey, signal } = request
    const session = await openSession({ server, clock, signal })
    const key = JSON.stringify([server, accountKey])
    const registration =
      registrations.get(key) ?? register(session, server, accountKey).finally(() => registrations.delete(key))
    registrations.set(key, registration)
    return order({ ...request, clock, session, account: { key: accountKey, url: await registration } })
  }
}

/** Looks up the account for the key, or creates it. Returns the account URL. */
const register = async (session: Session, server: AcmeServer, key: string): Promise<string> => {
  const { newAccount, meta } = session.directory
  const { email, externalAccount } = server
  const contact = email === null ? {} : { contact: [`mailto:${email}`] }
  const create = (thrown: unknown): ReturnType<Session['post']> => {
    if (!(thrown instanceof OrderError) || thrown.facts.isTransient || thrown.facts.type === 'rateLimited')
      throw thrown
    if (meta?.externalAccountRequired && externalAccount === null)
      throw new OrderError(
        `the ACME server requires external account binding: create the secret ${EXTERNAL_ACCOUNT} with key-id and hmac-key`,
        { isTransient: false },
      )
    const binding = externalAccount && {
      externalAccountBinding: signAccountBinding(externalAccount, newAccount, key),
    }
    return session.post({ key, url: null }, newAccount, {
      termsOfServiceAgreed: true,
      ...contact,
      ...binding,
    })
  }
  const response = await session
    .post({ key, url: null }, newAccount, { onlyReturnExisting: true })
    .catch(create)
  const url = response.headers.location
  if (url === undefined) throw transientError('the ACME server did not return an account URL')
  // Update the contact on a best-effort basis: some servers reject updates, and the account works without one.
  if (email !== null && response.status === 200 && !response.text.includes(email))
    await session.post({ key, url }, url, contact).catch(() => undefined)
  return url
}

const order = async (context: Context): Promise<Ordered> => {
  const { host, session, account, replaces } = context
  const create = (more: object): ReturnType<Session['post']> =>
    session.post(account, session.directory.newOrder, {
      identifiers: [{ type: 'dns', value: host }],
      ...more,
    })
  const isReplacing = replaces !== null && session.directory.renewalInfo !== undefined
  const created = await create(isReplacing ? { replaces } : {}).catch(thrown => {
    // Retry without `replaces`: the old certificate may belong to another account or server, or may already be
    // replaced (RFC 9773 §5).
    const isRefused = thrown instanceof OrderError && !thrown.facts.isTransient
    if (isReplacing && isRefused && thrown.facts.type !== 'rateLimited') return create({})
    throw thrown
  })
  const url = created.headers.location
  if (url === undefined) throw transientError('the ACME server did not return an order URL')
  const { authorizations = [], finalize } = parseJson<Order>(created)
  for (const each of authorizations.slice(0, AUTHORIZATIONS_MAX)) await authorize(context, each)

  const ready = await poll<Order>(context, url, ['pending'])
  if (ready.status !== 'ready') throw failure(`the order is ${ready.status}`, ready.error)
  const key = generateKey()
  await session.post(account, finalize, { csr: await createCsr(host, key) })
  const { status, certificate, error } = await poll<Order>(context, url, ['ready', 'processing'])
  if (status !== 'valid' || certificate === undefined) throw failure(`the order is ${status}`, error)
  return { certificate: (await session.post(account, certificate, null)).text, key }
}

const authorize = async (context: Context, url: string): Promise<void> => {
  const { session, account, solver } = context
  const { status, challenges = [] } = parseJson<Authorization>(await session.post(account, url, null))
  if (status === 'valid') return
  const name = solver.type.toUpperCase()
  const challenge = challenges.find(({ type }) => type === solver.type)
  if (challenge?.token === undefined) throw failure(`the ACME server offers no ${name} challenge`)
  await solver.solve(challenge.token, async () => {
    await session.post(account, challenge.url, {})
    const result = await poll<Authorization>(context, url, ['pending'])
    if (result.status !== 'valid')
      throw failure(`the ${name} validation failed`, result.challenges?.find(({ error }) => error)?.error)
  })
}

/** Polls a resource with backoff until its status is not in `waiting`. */
const poll = async <Resource extends { readonly status: string }>(
  { session, account, clock, signal }: Context,
  url: string,
  waiting: readonly string[],
): Promise<Resource> => {
  const deadlineMs = clock.monotonicMs() + POLL_TIMEOUT_MS
  for (let polls = 0; ; polls++) {
    const response = await session.post(account, url, null)
    const resource = parseJson<Resource>(response)
    if (!waiting.includes(resource.status)) return resource
    if (clock.monotonicMs() >= deadlineMs)
      throw failure(
        `the ACME server left the order ${resource.status} for ${POLL_TIMEOUT_MS / 60_000} minutes`,
      )
    const retryAfterMs = parseRetryAfterMs(response, clock.wallMs()) ?? 0
    const delayMs = backoffMs(POLL_MS, POLL_BACKOFF_MS_MAX, polls)
    await sleep(clock, Math.min(Math.max(retryAfterMs, delayMs), POLL_MS_MAX), signal)
  }
}

const failure = (what: string, problem?: ProblemDocument): OrderError =>
  new OrderError(problem ? `${what}: ${formatProblem(problem)}` : what, { isTransient: false })

/** Returns a certificate signing request as base64url-encoded DER. The library is loaded lazily, on the first order. */
const createCsr = async (host: string, key: string): Promise<string> => {
  const { default: acme } = await import('acme-client')
  const subject = host.length <= COMMON_NAME_LENGTH_MAX ? { commonName: host } : {}
  const [, csr] = await acme.crypto.createCsr({ ...subject, altNames: [host] }, key)
  return acme.crypto.getPemBodyAsB64u(csr)
}
