/**
 * Service account tokens: JSON Web Tokens (RFC 7519) with the same claims as in Kubernetes. The signing key is derived
 * from the cluster's private key, which all members have. Each node can therefore issue and verify tokens locally, and
 * no token is stored.
 */
import { createHmac, hkdfSync, timingSafeEqual } from 'node:crypto'
import type { Cluster } from '../../scheduler/index.ts'

export const TOKEN_ISSUER = 'https://kubernetes.default.svc.cluster.local'
/** HS256 is the only algorithm for signing and verifying. The header of a presented token is ignored. */
const HEADER = { alg: 'HS256', typ: 'JWT' } as const

export type AccountClaims = {
  readonly namespace: string
  readonly account: string
  /** The service account's UID. If absent, the token is valid for any account with this name. */
  readonly uid?: string
  /** Binds the token to a pod. The token is valid only while that pod runs. */
  readonly pod?: { readonly name: string; readonly uid: string }
  /** The recipients that may accept the token (the `aud` claim). */
  readonly audiences: readonly string[]
  readonly issuedAtMs: number
  /** If absent, the token expires only with its pod. */
  readonly expiresAtMs?: number
}

type Payload = {
  readonly aud: readonly string[]
  readonly iss: string
  readonly iat: number
  readonly nbf: number
  readonly exp?: number
  readonly sub: string
  readonly 'kubernetes.io': {
    readonly namespace: string
    readonly serviceaccount: { readonly name: string; readonly uid?: string }
    readonly pod?: { readonly name: string; readonly uid: string }
  }
}

/** Returns the user name that Kubernetes gives a service account. */
export const accountUserName = ({ namespace, account }: Pick<AccountClaims, 'namespace' | 'account'>) =>
  `system:serviceaccount:${namespace}:${account}`

export const signAccountToken = (cluster: Cluster, claims: AccountClaims): string => {
  const { namespace, account, uid, pod, audiences, issuedAtMs, expiresAtMs } = claims
  const issuedAt = Math.floor(issuedAtMs / 1_000)
  const payload: Payload = {
    aud: audiences,
    ...(expiresAtMs === undefined ? {} : { exp: Math.floor(expiresAtMs / 1_000) }),
    iat: issuedAt,
    iss: TOKEN_ISSUER,
    'kubernetes.io': {
      namespace,
      ...(pod === undefined ? {} : { pod }),
      serviceaccount: { name: account, ...(uid === undefined ? {} : { uid }) },
    },
    nbf: issuedAt,
    sub: accountUserName(claims),
  }
  const signed = [HEADER, payload]
    .map(part => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.')
  return `${signed}.${computeMac(cluster, signed).toString('base64url')}`
}

/** Whether the string has the syntax of a JWT. Does not verify it. */
export const isAccountToken = (text: string): boolean => /^[\w-]+\.[\w-]+\.[\w-]+$/.test(text)

/**
 * Verifies the signature and returns the claims, or null if this cluster did not issue the token. The caller must check
 * expiry and pod binding.
 */
export const readAccountToken = (cluster: Cluster, text: string): AccountClaims | null => {
  const end = text.lastIndexOf('.')
  const [signed, given] = [text.slice(0, end), Buffer.from(text.slice(end + 1), 'base64url')]
  const expected = computeMac(cluster, signed)
  if (given.length !== expected.length || !timingSafeEqual(given, expected)) return null
  const payload = JSON.parse(Buffer.from(signed.split('.')[1] ?? '', 'base64url').toString()) as Payload
  const { namespace, serviceaccount, pod } = payload['kubernetes.io']
  return {
    namespace,
    account: serviceaccount.name,
    ...(serviceaccount.uid === undefined ? {} : { uid: serviceaccount.uid }),
    ...(pod === undefined ? {} : { pod }),
    audiences: payload.aud,
    issuedAtMs: payload.iat * 1_000,
    ...(payload.exp === undefined ? {} : { expiresAtMs: payload.exp * 1_000 }),
  }
}

const computeMac = ({ id, privateKey }: Cluster, signed: string): Buffer => {
  const key = hkdfSync('sha256', Buffer.from(privateKey, 'base64'), id, 'tutti service accounts 1', 32)
  return createHmac('sha256', Buffer.from(key)).update(signed).digest()
}
