/** The cluster's ACME account key (P-256), and the challenge responses that are derived from it. */
import { createHash, createPublicKey, generateKeyPairSync } from 'node:crypto'

/** Generates a P-256 private key in PEM format. */
export const generateKey = (): string =>
  generateKeyPairSync('ec', { namedCurve: 'P-256' })
    .privateKey.export({ format: 'pem', type: 'pkcs8' })
    .toString()

/** Returns only the required JWK members, in lexicographic order, as a JWK thumbprint requires (RFC 7638 §3). */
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
