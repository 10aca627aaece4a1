/**
 * Tokens of service accounts: JSON Web Tokens (RFC 7519) as Kubernetes makes them. Their key is derived from the cluster's private key, which
 * all members have. So each node makes and checks them alone, and none is stored.
 */
import { createHmac, hkdfSync, timingSafeEqual } from 'node:crypto'
import type { Cluster } from '../../scheduler/index.ts'

export const TOKEN_ISSUER = 'https://kubernetes.default.svc.cluster.local'
/** The only algorithm that is made and taken, whatever a header says. */
const HEADER = { alg: 'HS256', typ: 'JWT' } as const

export type AccountClaims = {
  readonly namespace: string
  readonly account: string
  /** Of the account. Absent: whichever has the name. */
  readonly uid?: string
  /** The token is valid as long as this pod runs. */
  readonly pod?: { readonly name: string; readonly uid: string }
  /** Those who may take it as a proof. */
  readonly audiences: readonly string[]
  readonly issuedAtMs: number
  /** Absent: it ends with its pod. */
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

/** As Kubernetes names the caller. */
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
  return `${signed}.${signatureOf(cluster, signed).toString('base64url')}`
}

/** Whether this text has the form of such a token, real or not. */
export const isAccountToken = (text: string): boolean => /^[\w-]+\.[\w-]+\.[\w-]+$/.test(text)

/** Null: this cluster has not made it. Whether it is still valid is for the caller to find out. */
export const readAccountToken = (cluster: Cluster, text: string): AccountClaims | null => {
  const end = text.lastIndexOf('.')
  const [signed, given] = [text.slice(0, end), Buffer.from(text.slice(end + 1), 'base64url')]
  const expected = signatureOf(cluster, signed)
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

const signatureOf = ({ id, privateKey }: Cluster, signed: string): Buffer => {
  const key = hkdfSync('sha256', Buffer.from(privateKey, 'base64'), id, 'tutti service accounts 1', 32)
  return createHmac('sha256', Buffer.from(key)).update(signed).digest()
}
