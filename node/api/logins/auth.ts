/**
 * Authenticates callers on the TCP address by their bearer token, or by the session of a browser. Tokens are in the replicated state, so a
 * revocation holds at once.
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

/** The hash of no secret. An unknown token takes as long to check as a known one. */
const NO_HASH = '0'.repeat(64)

export type Credentials = {
  readonly authorization: string | undefined
  /** Where the connection comes from. */
  readonly address: string
  /** Of the request. */
  readonly path: string
}

/** Null: it is no token of this API. Throws E_AUTH. */
export type Authenticate = (proof: {
  readonly token: string
  /** Of the request. */
  readonly path: string
  /** Where the connection comes from. */
  readonly address: string
}) => Caller | null

export type AuthDeps = {
  state(): State
  readonly clock: Clock
  readonly logins: Pick<Logins, 'callerOf'>
  /** For tokens that an API has of its own. */
  readonly authenticateOthers: Authenticate
  /** Records each failed login. */
  note(sighting: AuditEvent): void
  /** Resolves when `state` is as new as that of the leader, or after a moment without one. Absent: it is always new. */
  catchUp?(): Promise<unknown>
}

/** Throws E_AUTH, or E_BUSY after too many failures. */
export type Authenticator = (proof: Credentials) => Caller | Promise<Caller>

export const createAuthenticator = (deps: AuthDeps): Authenticator => {
  const { state, clock, logins, note, authenticateOthers } = deps
  const attempts = createAttempts()
  const check = ({ authorization, address, path }: Credentials): Caller => {
    if (authorization === undefined) throw refused('this address takes requests with a token only')
    const text = tokenIn(authorization)
    const session = text !== undefined && isSession(text) ? text : null
    const given = text === undefined || session !== null ? null : parsedOrNull(text)
    const token = given === null ? undefined : state().tokens.get(given.id)
    const key = token === undefined ? address : `${address} ${token.id}`
    attempts.check(key, clock.monotonicMs())
    try {
      if (session !== null) return logins.callerOf(session, address)
      const other =
        text === undefined || given !== null ? null : authenticateOthers({ token: text, path, address })
      return other ?? callerOf(given, token, { nowMs: clock.wallMs(), address })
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
  return proof => {
    const given = parsedOrNull(tokenIn(proof.authorization ?? '') ?? '')
    if (given === null || isProven(given, state().tokens.get(given.id)) || deps.catchUp === undefined)
      return check(proof)
    attempts.check(proof.address, clock.monotonicMs())
    // Another node may have just made it.
    return deps.catchUp().then(() => check(proof))
  }
}

/** `Bearer TOKEN`. Clients of Marathon write `token=TOKEN`, and those that only know passwords have the token as one, for any user. */
const tokenIn = (authorization: string): string | undefined => {
  const [, scheme, text] = /^(Bearer|Basic) +(\S+)$/i.exec(authorization) ?? []
  if (text === undefined) return /^token=(\S+)$/i.exec(authorization)?.[1]
  if (scheme!.toLowerCase() === 'bearer') return text
  return /^[^:]*:(\S+)$/.exec(Buffer.from(text, 'base64').toString())?.[1]
}

const isProven = ({ secret }: { readonly secret: string }, token: Token | undefined): boolean =>
  isSameHash(hashSecret(secret), token?.secretHash ?? NO_HASH)

/** Unknown, wrong and join tokens get the same answer, so that it does not help to guess. */
const callerOf = (
  given: { readonly secret: string } | null,
  token: Token | undefined,
  { nowMs, address }: { readonly nowMs: number; readonly address: string },
): Caller => {
  if (given === null) throw refused('the token is malformed')
  const isRight = isProven(given, token)
  if (token === undefined || !isRight || token.kind !== 'api') throw refused('the token is not valid')
  if (token.revoked) throw refused(`token ${token.id} is revoked`)
  if (token.expiresAtMs <= nowMs) throw refused(`token ${token.id} has expired`)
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

const refused = (message: string): Failure =>
  new Failure('E_AUTH', {
    message,
    why: 'only the unix socket takes requests without a token',
    try: 'on a node: tutti token create --role viewer, then tutti login, or TUTTI_TOKEN=… tutti status',
  })
