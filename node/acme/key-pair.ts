/**
 * Validates a certificate chain together with its private key. Error messages are shown to the site's owner, and never
 * quote the key.
 */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto'
import { createSecureContext } from 'node:tls'
import { type ClusterObject, type Config, wildcardOf } from '../../scheduler/index.ts'
import { messageOf } from '../diagnostics/errors.ts'
import type { Vault } from '../secrets/vault.ts'

/** A certificate and key with which a TLS handshake succeeds. Clients may still distrust the certificate. */
export type KeyPair = {
  /** `cert` (the chain) and `key` are in PEM format. */
  readonly cert: string
  readonly key: string
  readonly leaf: X509Certificate
  /** Whether an intermediate certificate is out of order, which strict clients reject. */
  readonly isMisordered: boolean
}

const BEGIN = '-----BEGIN CERTIFICATE-----'
/** A parsing limit. Real chains have up to four certificates. */
const CHAIN_LENGTH_MAX = 10
const ENCRYPTED = /-----BEGIN ENCRYPTED PRIVATE KEY-----|Proc-Type: *4,ENCRYPTED/
/** The tolerated clock skew between the CA and this node. */
const CLOCK_SKEW_MS = 5 * 60_000
const WRONG_ORDER =
  "the chain in tls.crt is in the wrong order: the site's certificate must come first, and each issuer directly after what it has signed"

const attempt = <Value>(parse: () => Value): Value | null => {
  try {
    return parse()
  } catch {
    return null
  }
}

/** Returns the key pair, or an error message if no handshake could succeed with it. */
export const parseKeyPair = (cert: string, key: string): KeyPair | string => {
  const leaf = attempt(() => new X509Certificate(cert))
  if (leaf === null) return 'tls.crt is not a certificate in PEM format'
  if (ENCRYPTED.test(key)) return 'tls.key is encrypted with a passphrase; decrypt it with `openssl pkey`'
  const privateKey = attempt(() => createPrivateKey(key))
  if (privateKey === null) return 'tls.key is not a private key in PEM format'
  const chain = parseChain(cert)
  if (!isKeyOf(leaf, privateKey))
    return chain.some(each => isKeyOf(each, privateKey))
      ? WRONG_ORDER
      : 'tls.key does not match the certificate in tls.crt'
  try {
    createSecureContext({ cert, key })
  } catch (thrown) {
    return `OpenSSL cannot load tls.crt and tls.key: ${messageOf(thrown)}`
  }
  return { cert, key, leaf, isMisordered: isMisordered(chain) }
}

const isKeyOf = (certificate: X509Certificate, key: KeyObject): boolean =>
  attempt(() => certificate.checkPrivateKey(key)) === true

/** Parses the chain and drops duplicates, which `cat cert.pem fullchain.pem` produces and clients ignore. */
const parseChain = (cert: string): readonly X509Certificate[] =>
  cert
    .split(BEGIN, CHAIN_LENGTH_MAX + 1)
    .slice(1)
    .flatMap(block => attempt(() => new X509Certificate(BEGIN + block)) ?? [])
    .filter((each, at, all) => all.findIndex(({ raw }) => raw.equals(each.raw)) === at)

const isMisordered = (chain: readonly X509Certificate[]): boolean =>
  chain.some((each, at) => {
    const next = chain[at + 1]
    if (next === undefined || each.checkIssued(next)) return false
    return chain.slice(at + 2).some(later => each.checkIssued(later))
  })

/** Returns the reason why clients would reject the pair for any hostname, or null if there is none. */
export const findDefect = ({ leaf, isMisordered }: KeyPair, nowMs: number): string | null => {
  const { validFromDate, validToDate } = leaf
  if (validToDate.getTime() < nowMs) return `the certificate expired at ${formatTime(validToDate.getTime())}`
  if (validFromDate.getTime() > nowMs + CLOCK_SKEW_MS)
    return `the certificate is not valid before ${formatTime(validFromDate.getTime())}`
  return isMisordered ? WRONG_ORDER : null
}

/** Formats a time as ISO 8601, without milliseconds. */
export const formatTime = (atMs: number): string => new Date(atMs).toISOString().replace(/\.\d+Z$/, 'Z')

const listNames = ({ subjectAltName = '' }: X509Certificate): readonly string[] =>
  subjectAltName.split(', ').flatMap(name => (name.startsWith('DNS:') ? name.slice(4).toLowerCase() : []))

/**
 * Whether the certificate is valid for a site's `host`. The catch-all site (empty host) accepts any certificate, and a
 * wildcard site accepts a certificate for any hostname that it matches.
 */
export const coversHost = ({ leaf }: KeyPair, host: string): boolean => {
  if (host === '' || attempt(() => leaf.checkHost(host)) || attempt(() => leaf.checkIP(host))) return true
  return listNames(leaf).some(name => name === wildcardOf(host) || wildcardOf(name) === host)
}

const NAMES_SHOWN_MAX = 3

export const formatWrongHost = ({ leaf }: KeyPair, host: string): string => {
  const names = listNames(leaf)
  const shown = names.slice(0, NAMES_SHOWN_MAX).map(name => name.slice(0, 253))
  const more = names.length > shown.length ? ' and others' : ''
  return `the certificate is not valid for ${host}${names.length === 0 ? '' : `, only for ${shown.join(', ')}${more}`}`
}

/** Parses the key pair from the decrypted values of a secret. */
export const parseValues = (values: ReadonlyMap<string, Uint8Array>): KeyPair | string => {
  const [cert, key] = [values.get('tls.crt'), values.get('tls.key')]
  if (cert === undefined || key === undefined) return 'it needs tls.crt and tls.key'
  return parseKeyPair(Buffer.from(cert).toString(), Buffer.from(key).toString())
}

type LoadedPair = {
  /** The pair that nodes serve: the newest usable version of the secret. Null if no version is usable. */
  readonly pair: KeyPair | null
  /** Why the current version is not usable. Null if it is usable. */
  readonly problem: string | null
}

/** Cache keyed by the secret's row in the state. Rows are immutable, so entries never become stale. */
const loaded = new WeakMap<ClusterObject, Promise<LoadedPair>>()

/**
 * Throws while the secret cannot be decrypted. Such a failure is not cached, because the encryption key may arrive
 * later.
 */
export const loadKeyPair = (row: ClusterObject, vault: Pick<Vault, 'open'>): Promise<LoadedPair> => {
  const cached = loaded.get(row)
  if (cached !== undefined) return cached
  const loading = findUsableVersion(row, vault)
  loaded.set(row, loading)
  loading.catch(() => loaded.delete(row))
  return loading
}

/**
 * Falls back to earlier versions of the secret if the current one is unusable. The API validates the secrets that sites
 * use, but an unusable one can still be stored: by an earlier Tutti version, or before any site referenced the secret.
 */
const findUsableVersion = async (
  { spec, versions = [] }: ClusterObject,
  vault: Pick<Vault, 'open'>,
): Promise<LoadedPair> => {
  if (spec.type !== 'config') return { pair: null, problem: 'it is not a secret' }
  const parse = async (data: Config['data']): Promise<KeyPair | string> =>
    parseValues(await vault.open({ ...spec, data }))
  const current = await parse(spec.data)
  if (typeof current !== 'string') return { pair: current, problem: null }
  for (const { data } of versions.toReversed()) {
    const earlier = await parse(data).catch(messageOf)
    if (typeof earlier !== 'string') return { pair: earlier, problem: current }
  }
  return { pair: null, problem: current }
}
