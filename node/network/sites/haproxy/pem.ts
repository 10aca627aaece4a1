/**
 * Validates and re-encodes a user's certificate, because one file that HAProxy cannot load makes it reject the whole
 * configuration.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { createSecureContext } from 'node:tls'

export type CheckedPem = {
  /** The certificate chain followed by the private key, as PEM. */
  readonly text: string
  /** The DNS names of the leaf certificate. */
  readonly names: readonly string[]
}

const BEGIN = '-----BEGIN CERTIFICATE-----'
/** Real chains have up to four certificates. */
const CHAIN_LENGTH_MAX = 10
/** The maximum number of names in a Let's Encrypt certificate. */
const NAMES_MAX = 100
/** Results are cached, because HAProxy's input is rebuilt every few seconds and parsing keys is slow. */
const CACHED_MAX = 10_000

const cache = new Map<string, CheckedPem | null>()

/** Returns null unless the PEM holds a usable certificate and its matching key. */
export const checkPem = (text: string): CheckedPem | null => {
  if (cache.has(text)) return cache.get(text) ?? null
  if (cache.size >= CACHED_MAX) cache.clear()
  const checked = parsePem(text)
  cache.set(text, checked)
  return checked
}

const parsePem = (text: string): CheckedPem | null => {
  try {
    const blocks = text.split(BEGIN, CHAIN_LENGTH_MAX + 1).slice(1)
    const chain = blocks.map(block => new X509Certificate(BEGIN + block))
    const privateKey = createPrivateKey(text)
    const [leaf] = chain
    if (leaf === undefined || !leaf.checkPrivateKey(privateKey)) return null
    const cert = chain.join('')
    const key = privateKey.export({ format: 'pem', type: 'pkcs8' })
    // Throws for keys and signatures below the security level at which distributions run HAProxy.
    createSecureContext({ cert, key, ciphers: 'DEFAULT:@SECLEVEL=2' })
    const names = (leaf.subjectAltName ?? '').split(', ', NAMES_MAX).filter(name => name.startsWith('DNS:'))
    return { text: `${cert}${key}`, names: names.map(name => name.slice('DNS:'.length).toLowerCase()) }
  } catch {
    return null
  }
}
