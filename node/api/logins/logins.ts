/**
 * Browser logins: a one-time code is exchanged for a session token. Sessions are stateless: every node verifies their
 * HMAC with a key derived from the cluster's key. So a session works without a quorum, after a restart, and on any
 * node.
 */
import { createHmac, timingSafeEqual } from 'node:crypto'
import type { Cluster, State } from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import { sessionKeyOf } from '../../ca/session-key.ts'
import { Failure } from '../../diagnostics/errors.ts'
import { type Caller, isGrant, isRole } from '../../peers/caller.ts'
import { requireCluster } from '../requests/names.ts'

/** The lifetime of a login code, long enough for a slow browser to start. */
export const CODE_MS = 60_000
/** The lifetime of a session: a working day. It ends earlier if the caller's token expires or is revoked. */
export const SESSION_MS = 12 * 3_600_000
const CODES_MAX = 100

const PREFIX = 'tuttis1'
const PATTERN = /^tuttis1\.([\w-]{1,2048})\.([\w-]{43})$/

export type Logins = {
  /**
   * Creates a one-time code that logs its holder in as this caller. Throws E_FORBIDDEN for service accounts and
   * impersonated users.
   */
  createCode(caller: Caller): string
  /** Exchanges a code for a session. Throws E_AUTH if the code is unknown, used or expired. */
  redeem(code: string): string
  /** Throws E_AUTH if the session is invalid or has expired. */
  callerOf(session: string, address: string): Caller
}

export type LoginDeps = {
  state(): State
  readonly clock: Clock
  /** Generates at least 128 random bits. */
  randomId(): string
}

type Claims = Pick<Caller, 'name' | 'role' | 'namespace' | 'grants'> & { readonly untilMs: number }

export const isSession = (text: string): boolean => text.startsWith(`${PREFIX}.`)

export const createLogins = ({ state, clock, randomId }: LoginDeps): Logins => {
  /** Unredeemed codes, oldest first. */
  const codes = new Map<string, { readonly caller: Caller; readonly untilMs: number }>()
  return {
    createCode(caller) {
      if (caller.name.startsWith('system:serviceaccount:'))
        throw new Failure('E_FORBIDDEN', {
          message: 'service accounts cannot create a session',
          why: 'it would outlive their pod and their roles',
          try: 'tutti ui, on a node',
        })
      if (caller.impersonation !== undefined)
        throw new Failure(
          'E_FORBIDDEN',
          `${caller.impersonation.by} impersonates ${caller.name}, and so cannot create a session`,
        )
      const code = randomId()
      if (codes.size >= CODES_MAX) codes.delete(codes.keys().next().value as string)
      codes.set(code, { caller, untilMs: clock.monotonicMs() + CODE_MS })
      return code
    },
    redeem(code) {
      const found = codes.get(code)
      codes.delete(code)
      if (found === undefined || found.untilMs <= clock.monotonicMs())
        throw new Failure('E_AUTH', {
          message: 'this link has been used or has expired',
          why: `it works once, within ${CODE_MS / 1_000} s`,
          try: 'tutti ui',
        })
      const { role, namespace, grants } = found.caller
      // A browser gets a different name, so that it cannot do what is reserved for the local admin.
      const name = found.caller.name === 'local' ? 'local/browser' : found.caller.name
      const untilMs = clock.wallMs() + SESSION_MS
      return sign({ name, role, namespace, grants, untilMs }, requireCluster(state()))
    },
    callerOf(session, address) {
      const claims = verifySession(session, requireCluster(state()))
      if (claims === null || claims.untilMs <= clock.wallMs()) throw expired('it lasts 12 hours')
      checkToken(claims.name, state(), clock.wallMs())
      const { name, role, namespace, grants } = claims
      return { name, role, namespace, grants, via: null, from: address }
    },
  }
}

const macOf = (payload: string, cluster: Cluster): Buffer =>
  createHmac('sha256', sessionKeyOf(cluster)).update(payload).digest()

const sign = (claims: Claims, cluster: Cluster): string => {
  const payload = Buffer.from(JSON.stringify(claims)).toString('base64url')
  return [PREFIX, payload, macOf(payload, cluster).toString('base64url')].join('.')
}

/** Returns the session's claims, or null if this cluster did not sign it. */
const verifySession = (session: string, cluster: Cluster): Claims | null => {
  const [, payload, mac] = PATTERN.exec(session) ?? []
  if (payload === undefined || mac === undefined) return null
  const [given, own] = [Buffer.from(mac, 'base64url'), macOf(payload, cluster)]
  if (given.byteLength !== own.byteLength || !timingSafeEqual(given, own)) return null
  const claims = JSON.parse(Buffer.from(payload, 'base64url').toString()) as Claims
  // A session from a newer version may have roles or grants that this version does not know.
  return isRole(claims.role) && claims.grants.every(isGrant) ? claims : null
}

/** A session is valid only as long as the token that created it. */
const checkToken = (name: string, { tokens }: State, nowMs: number): void => {
  const [, id] = /^token\/(.+)$/.exec(name) ?? []
  if (id === undefined) return
  const token = tokens.get(id)
  if (token === undefined || token.revoked || token.expiresAtMs <= nowMs)
    throw expired(`token ${id}, which created it, is no longer valid`)
}

const expired = (why: string): Failure =>
  new Failure('E_AUTH', { message: 'this session has expired', why, try: 'tutti ui' })
