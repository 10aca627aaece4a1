/**
 * Authenticates TCP callers by bearer token or browser session. Tokens are in the replicated state, so a revocation
 * takes effect immediately.
 */
import { timingSafeEqual } from 'node:crypto'
import type { State, Token } from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import { Failure } from '../../diagnostics/errors.ts'
import { hashSecret, parseToken } from '../../membership/token.ts'
import type { Caller } from '../../peers/caller.ts'
import type { AuditEvent } from '../audit-writer.ts'
import { isSession, type Logins } from './logins.ts'
import { createAttempts } from './rate-limit.ts'

/** A dummy hash, so that an unknown token takes as long to check as a known one. */
const NO_HASH = '0'.repeat(64)

export type Credentials = {
  readonly authorization: string | undefined
  /** The client's IP address. */
  readonly address: string
  /** The request path. */
  readonly path: string
}

/**
 * Authenticates a token that a dialect (a compatibility API, such as that of Kubernetes) has issued. Returns null if
 * the token is not one of that dialect's. Throws E_AUTH.
 */
export type Authenticate = (proof: {
  readonly token: string
  /** The request path. */
  readonly path: string
  /** The client's IP address. */
  readonly address: string
}) => Caller | null

export type AuthDeps = {
  state(): State
  readonly clock: Clock
  readonly logins: Pick<Logins, 'callerOf'>
  /** Authenticates tokens that dialects issue themselves, such as service account tokens. */
  readonly authenticateOthers: Authenticate
  /** Records each failed login. */
  note(event: AuditEvent): void
  /**
   * Resolves when `state` has caught up with the leader, or after a short timeout. Absent if the state is always
   * current.
   */
  catchUp?(): Promise<unknown>
}

/** Throws E_AUTH, or E_BUSY after too many failures. */
export type Authenticator = (proof: Credentials) => Caller | Promise<Caller>

export const createAuthenticator = (deps: AuthDeps): Authenticator => {
  const { state, clock, logins, note, authenticateOthers } = deps
  const attempts = createAttempts()
  const check = ({ authorization, address, path }: Credentials): Caller => {
    if (authorization === undefined) throw authError('this address requires a token')
    const text = extractToken(authorization)
    const session = text !== undefined && isSession(text) ? text : null
    const given = text === undefined || session !== null ? null : parsedOrNull(text)
    const token = given === null ? undefined : state().tokens.get(given.id)
    const key = token === undefined ? address : `${address} ${token.id}`
    attempts.check(key, clock.monotonicMs())
    try {
      if (session !== null) return logins.callerOf(session, address)
      const other =
        text === undefined || given !== null ? null : authenticateOthers({ token: text, path, address })
      return other ?? verifyToken(given, token, { nowMs: clock.wallMs(), address })
    } catch (thrown) {
      attempts.failed(key, clock.monotonicMs())
      note({
        trail: 'tried',
        who: token === undefined ? 'unknown' : `token/${token.id}`,
        from: address,
        action: 'login',
        target: '',
        detail: (thrown as Failure).message,
        outcome: (thrown as Failure).code,
      })
      throw thrown
    }
  }
  return credentials => {
    const given = parsedOrNull(extractToken(credentials.authorization ?? '') ?? '')
    if (given === null || hasValidSecret(given, state().tokens.get(given.id)) || deps.catchUp === undefined)
      return check(credentials)
    attempts.check(credentials.address, clock.monotonicMs())
    // The token may have just been created on another node.
    return deps.catchUp().then(() => check(credentials))
  }
}

/**
 * Extracts the token from `Bearer TOKEN`, from Marathon's `token=TOKEN`, or from the password of basic auth, with any
 * user name.
 */
const extractToken = (authorization: string): string | undefined => {
  const [, scheme, text] = /^(Bearer|Basic) +(\S+)$/i.exec(authorization) ?? []
  if (text === undefined) return /^token=(\S+)$/i.exec(authorization)?.[1]
  if (scheme!.toLowerCase() === 'bearer') return text
  return /^[^:]*:(\S+)$/.exec(Buffer.from(text, 'base64').toString())?.[1]
}

const hasValidSecret = ({ secret }: { readonly secret: string }, token: Token | undefined): boolean =>
  isSameHash(hashSecret(secret), token?.secretHash ?? NO_HASH)

/**
 * Unknown tokens, wrong secrets and join tokens all get the same error, so that it does not help an attacker to guess.
 */
const verifyToken = (
  given: { readonly secret: string } | null,
  token: Token | undefined,
  { nowMs, address }: { readonly nowMs: number; readonly address: string },
): Caller => {
  if (given === null) throw authError('the token is malformed')
  const isValid = hasValidSecret(given, token)
  if (token === undefined || !isValid || token.kind !== 'api') throw authError('the token is not valid')
  if (token.revoked) throw authError(`token ${token.id} is revoked`)
  if (token.expiresAtMs <= nowMs) throw authError(`token ${token.id} has expired`)
  return {
    role: token.role,
    name: `token/${token.id}`,
    via: null,
    from: address,
    namespace: token.namespace ?? null,
    grants: token.grants ?? [],
  }
}

const parsedOrNull = (text: string): { readonly id: string; readonly secret: string } | null => {
  try {
    return parseToken(text)
  } catch {
    return null
  }
}

const isSameHash = (a: string, b: string): boolean => {
  const [left, right] = [Buffer.from(a, 'hex'), Buffer.from(b, 'hex')]
  return left.length === right.length && timingSafeEqual(left, right)
}

const authError = (message: string): Failure =>
  new Failure('E_AUTH', {
    message,
    why: 'only the unix socket accepts requests without a token',
    try: 'on a node: tutti token create --role viewer, then tutti login, or TUTTI_TOKEN=… tutti status',
  })
