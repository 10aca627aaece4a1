/** Validation of a certificate chain with its private key. Problems are sentences for the owner, and never quote the key. */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto'
import { createSecureContext } from 'node:tls'
import { type ClusterObject, type Config, wildcardOf } from '../../scheduler/index.ts'
import { messageOf } from '../diagnostics/errors.ts'
import type { Vault } from '../secrets/vault.ts'

/** A pair with which a TLS handshake succeeds. Clients may still distrust it. */
export type KeyPair = {
  /** PEM. */
  readonly cert: string
  readonly key: string
  readonly leaf: X509Certificate
  /** An intermediate certificate is out of order, which strict clients reject. */
  readonly isMisordered: boolean
}

const BEGIN = '-----BEGIN CERTIFICATE-----'
/** Real chains have up to four certificates. */
const CHAIN_LENGTH_MAX = 10
const ENCRYPTED = /-----BEGIN ENCRYPTED PRIVATE KEY-----|Proc-Type: *4,ENCRYPTED/
/** Between the CA and this node. */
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

/** Returns the pair, or why no handshake could succeed with it. */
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

/** Without repetitions, which `cat cert.pem fullchain.pem` makes and clients ignore. */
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

/** Why clients would reject a pair, whatever the hostname. Null: they would not. */
export const findDefect = ({ leaf, isMisordered }: KeyPair, nowMs: number): string | null => {
  const { validFromDate, validToDate } = leaf
  if (validToDate.getTime() < nowMs) return `the certificate expired at ${formatTime(validToDate.getTime())}`
  if (validFromDate.getTime() > nowMs + CLOCK_SKEW_MS)
    return `the certificate is not valid before ${formatTime(validFromDate.getTime())}`
  return isMisordered ? WRONG_ORDER : null
}

/** ISO 8601, to the second. */
export const formatTime = (atMs: number): string => new Date(atMs).toISOString().replace(/\.\d+Z$/, 'Z')

const listNames = ({ subjectAltName = '' }: X509Certificate): readonly string[] =>
  subjectAltName.split(', ').flatMap(name => (name.startsWith('DNS:') ? name.slice(4).toLowerCase() : []))

/** `host`: of a site. The catch-all takes any certificate, and a wildcard site one for any of its names. */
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

/** From the values of a secret. */
export const parseValues = (values: ReadonlyMap<string, Uint8Array>): KeyPair | string => {
  const [cert, key] = [values.get('tls.crt'), values.get('tls.key')]
  if (cert === undefined || key === undefined) return 'it needs tls.crt and tls.key'
  return parseKeyPair(Buffer.from(cert).toString(), Buffer.from(key).toString())
}

type LoadedPair = {
  /** What nodes serve: the newest usable version of the secret. Null: there is none. */
  readonly pair: KeyPair | null
  /** Why the present version is not usable. Null: it is. */
  readonly problem: string | null
}

/** By row, which never changes. */
const loaded = new WeakMap<ClusterObject, Promise<LoadedPair>>()

/** Throws while the secret cannot be decrypted. That is not cached, because the key of secrets may come later. */
export const loadKeyPair = (row: ClusterObject, vault: Pick<Vault, 'open'>): Promise<LoadedPair> => {
  const known = loaded.get(row)
  if (known !== undefined) return known
  const loading = findUsableVersion(row, vault)
  loaded.set(row, loading)
  loading.catch(() => loaded.delete(row))
  return loading
}

/** The API rejects unusable pairs, but earlier versions of Tutti did not, and a site may name a secret after it was written. */
const findUsableVersion = async (
  { spec, versions = [] }: ClusterObject,
  vault: Pick<Vault, 'open'>,
): Promise<LoadedPair> => {
  if (spec.type !== 'config') return { pair: null, problem: 'it is not a secret' }
  const parse = async (data: Config['data']): Promise<KeyPair | string> =>
    parseValues(await vault.open({ ...spec, data }))
  const present = await parse(spec.data)
  if (typeof present !== 'string') return { pair: present, problem: null }
  for (const { data } of versions.toReversed()) {
    const earlier = await parse(data).catch(messageOf)
    if (typeof earlier !== 'string') return { pair: earlier, problem: present }
  }
  return { pair: null, problem: present }
}
