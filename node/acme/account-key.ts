/** The cluster's ACME account key (P-256), and the proofs that are derived from it. */
import { createHash, createPublicKey, generateKeyPairSync } from 'node:crypto'

/** PEM. */
export const generateKey = (): string =>
  generateKeyPairSync('ec', { namedCurve: 'P-256' })
    .privateKey.export({ format: 'pem', type: 'pkcs8' })
    .toString()

/** The required members in lexicographic order, as a thumbprint needs them (RFC 7638 §3). */
export const exportPublicJwk = (accountKey: string): object => {
  const { crv, kty, x, y } = createPublicKey(accountKey).export({ format: 'jwk' })
  return { crv, kty, x, y }
}

const digest = (text: string): string => createHash('sha256').update(text).digest('base64url')

/** The body of an HTTP-01 response (RFC 8555 §8.1). */
export const buildKeyAuthorization = (token: string, accountKey: string): string =>
  `${token}.${digest(JSON.stringify(exportPublicJwk(accountKey)))}`

/** The value of a DNS-01 TXT record (RFC 8555 §8.4). */
export const buildTxtValue = (token: string, accountKey: string): string =>
  digest(buildKeyAuthorization(token, accountKey))
