/**
 * Lets people in with a browser: a code that works once, and then a session. A session is no row of the state: every node checks it by the
 * cluster's key. So it goes on without a quorum, after a restart, and on another node.
 */
import { createHmac, timingSafeEqual } from 'node:crypto'
import type { Cluster, State } from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import { sessionKeyOf } from '../../ca/session-key.ts'
import { Failure } from '../../diagnostics/errors.ts'
import { type Caller, isGrant, isRole } from '../../peers/caller.ts'

/** Long enough for a slow browser to start. */
export const CODE_MS = 60_000
/** A working day. The tokens of callers may end it earlier. */
export const SESSION_MS = 12 * 3_600_000
const CODES_MAX = 100

const PREFIX = 'tuttis1'
const PATTERN = /^tuttis1\.([\w-]{1,2048})\.([\w-]{43})$/

export type Logins = {
  /** Lets its reader in as this caller, once. Throws E_FORBIDDEN for a service account and for a user that another caller acts as. */
  createCode(caller: Caller): string
  /** The session for a code. Throws E_AUTH for one that is unknown, used or too old. */
  redeem(code: string): string
  /** Throws E_AUTH for a session that has ended. */
  callerOf(session: string, address: string): Caller
}

export type LoginDeps = {
  state(): State
  readonly clock: Clock
  /** At least 128 random bits. */
  randomId(): string
}

type Claims = Pick<Caller, 'name' | 'role' | 'namespace' | 'grants'> & { readonly untilMs: number }

export const isSession = (text: string): boolean => text.startsWith(`${PREFIX}.`)

export const createLogins = ({ state, clock, randomId }: LoginDeps): Logins => {
  /** The oldest first. */
  const codes = new Map<string, { readonly caller: Caller; readonly untilMs: number }>()
  return {
    createCode(caller) {
      if (caller.name.startsWith('system:serviceaccount:'))
        throw new Failure('E_FORBIDDEN', {
          message: 'service accounts get no session',
          why: 'it would outlive their pod and their roles',
          try: 'tutti ui, on a node',
        })
      if (caller.impersonation !== undefined)
        throw new Failure(
          'E_FORBIDDEN',
          `${caller.impersonation.by} acts as ${caller.name}, who gets no session`,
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
          message: 'this link has been used, or is too old',
          why: `it works once, within ${CODE_MS / 1_000} s`,
          try: 'tutti ui',
        })
      const { role, namespace, grants } = found.caller
      // What only the local admin may do, no browser may.
      const name = found.caller.name === 'local' ? 'local/browser' : found.caller.name
      return sign({ name, role, namespace, grants, untilMs: clock.wallMs() + SESSION_MS }, clusterOf(state()))
    },
    callerOf(session, address) {
      const claims = claimsOf(session, clusterOf(state()))
      if (claims === null || claims.untilMs <= clock.wallMs()) throw over('it lasts 12 hours')
      checkToken(claims.name, state(), clock.wallMs())
      const { name, role, namespace, grants } = claims
      return { name, role, namespace, grants, via: null, from: address }
    },
  }
}

const clusterOf = ({ cluster }: State): Cluster => {
  if (cluster !== null) return cluster
  throw new Failure('E_CONFLICT', { message: 'this node belongs to no cluster yet', try: 'tutti status' })
}

const macOf = (payload: string, cluster: Cluster): Buffer =>
  createHmac('sha256', sessionKeyOf(cluster)).update(payload).digest()

const sign = (claims: Claims, cluster: Cluster): string => {
  const payload = Buffer.from(JSON.stringify(claims)).toString('base64url')
  return [PREFIX, payload, macOf(payload, cluster).toString('base64url')].join('.')
}

/** Null: it is not from this cluster. */
const claimsOf = (session: string, cluster: Cluster): Claims | null => {
  const [, payload, mac] = PATTERN.exec(session) ?? []
  if (payload === undefined || mac === undefined) return null
  const [given, own] = [Buffer.from(mac, 'base64url'), macOf(payload, cluster)]
  if (given.byteLength !== own.byteLength || !timingSafeEqual(given, own)) return null
  const claims = JSON.parse(Buffer.from(payload, 'base64url').toString()) as Claims
  // A later version may know others.
  return isRole(claims.role) && claims.grants.every(isGrant) ? claims : null
}

/** A session ends with the token that it came from. */
const checkToken = (name: string, { tokens }: State, nowMs: number): void => {
  const [, id] = /^token\/(.+)$/.exec(name) ?? []
  if (id === undefined) return
  const token = tokens.get(id)
  if (token === undefined || token.revoked || token.expiresAtMs <= nowMs)
    throw over(`token ${id}, which it came from, is not valid any more`)
}

const over = (why: string): Failure =>
  new Failure('E_AUTH', { message: 'this session has ended', why, try: 'tutti ui' })
