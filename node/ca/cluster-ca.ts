/**
 * The cluster's certificate authority. Its key is derived from the cluster's private key, which all members have. So each node issues its own
 * certificate, a backup contains the authority, and there is no further secret.
 */
import {
  createECDH,
  createHash,
  createPrivateKey,
  generateKeyPairSync,
  hkdfSync,
  type KeyObject,
  randomBytes,
} from 'node:crypto'
import type { Cluster } from '../../scheduler/index.ts'
import { authorityExtensions, certificate, ownExtension, serverExtensions, spkiOf } from './certificate.ts'
import { ENDORSEMENT, endorse } from './endorsement.ts'

const DAY_MS = 24 * 3_600_000
/** Long, because clients store the authority's certificate, and the cluster's key never changes. */
const AUTHORITY_LIFE_MS = 25 * 365 * DAY_MS
export const CERTIFICATE_LIFE_MS = 30 * DAY_MS
/** Certificates are valid earlier, for clients whose clock is behind. */
const EARLIER_MS = 3_600_000
const SERIAL_BYTES = 16

export type Issued = {
  /** PEM: the server's own key, and its certificate followed by that of the authority. */
  readonly key: string
  readonly cert: string
  readonly fromMs: number
  readonly untilMs: number
}

export type CertificateRequest = {
  readonly name: string
  /** Host names and addresses. */
  readonly hosts: readonly string[]
  readonly nowMs: number
}

/** Creates a key, and a certificate for it by the cluster's authority. */
export const issue = (cluster: Cluster, { name, hosts, nowMs }: CertificateRequest): Issued => {
  const authority = authorityKey(cluster)
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const spki = spkiOf(privateKey)
  const [fromMs, untilMs] = [nowMs - EARLIER_MS, nowMs + CERTIFICATE_LIFE_MS]
  const own = certificate({
    serial: randomBytes(SERIAL_BYTES),
    issuer: authorityName(cluster),
    subject: name,
    fromMs,
    untilMs,
    publicKey: spki,
    extensions: serverExtensions(spki, spkiOf(authority), hosts),
    signedBy: authority,
  })
  return {
    key: privateKey.export({ format: 'pem', type: 'pkcs8' }).toString(),
    cert: pemOf(own) + pemOf(authorityCertificate(cluster, authority)),
    fromMs,
    untilMs,
  }
}

/** What clients need to trust the certificates of all nodes. */
export const authorityPem = (cluster: Cluster): string =>
  pemOf(authorityCertificate(cluster, authorityKey(cluster)))

const authorityName = ({ id }: Cluster): string => `tutti ${id}`

/** The same on all nodes, except for the signature, which is random. */
const authorityCertificate = (cluster: Cluster, authority: KeyObject): Buffer => {
  const spki = spkiOf(authority)
  const fromMs = cluster.createdAtMs - DAY_MS
  return certificate({
    serial: createHash('sha256').update(spki).digest().subarray(0, SERIAL_BYTES),
    issuer: authorityName(cluster),
    subject: authorityName(cluster),
    fromMs,
    untilMs: fromMs + AUTHORITY_LIFE_MS,
    publicKey: spki,
    extensions: [...authorityExtensions(spki), ownExtension(ENDORSEMENT, endorse(cluster, spki))],
    signedBy: authority,
  })
}

/** P-256, because browsers do not support certificates with Ed25519 keys like the cluster's own. */
const authorityKey = (cluster: Cluster): KeyObject => {
  const secret = Buffer.from(cluster.privateKey, 'base64')
  for (let counter = 0; ; counter++) {
    const d = Buffer.from(hkdfSync('sha256', secret, cluster.id, `tutti api authority 1 ${counter}`, 32))
    const point = publicPointOf(d)
    if (point === null) continue
    const [x, y] = [point.subarray(1, 33), point.subarray(33)].map(part => part.toString('base64url'))
    return createPrivateKey({
      key: { kty: 'EC', crv: 'P-256', d: d.toString('base64url'), x: x as string, y: y as string },
      format: 'jwk',
    })
  }
}

/** Null: the number is no valid key of this curve, which is one in 2^32. */
const publicPointOf = (d: Buffer): Buffer | null => {
  const curve = createECDH('prime256v1')
  try {
    curve.setPrivateKey(d)
    return curve.getPublicKey()
  } catch {
    return null
  }
}

const pemOf = (der: Buffer): string => {
  const lines = der.toString('base64').match(/.{1,64}/g) ?? []
  return `-----BEGIN CERTIFICATE-----\n${lines.join('\n')}\n-----END CERTIFICATE-----\n`
}
