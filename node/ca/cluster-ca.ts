/**
 * The cluster's certificate authority (CA), which signs the TLS certificates of the nodes' APIs. Its key is derived
 * (HKDF) from the cluster's private key, which all members have. Each node therefore issues its own certificate, a
 * backup includes the CA, and there is no additional secret to manage. The keys for service account tokens
 * (account-token.ts) and browser sessions (session-key.ts) are derived in the same way.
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
import { caExtensions, certificate, ownExtension, serverExtensions, spkiOf } from './certificate.ts'
import { ENDORSEMENT, endorse } from './endorsement.ts'

const DAY_MS = 24 * 3_600_000
/** The lifetime is long because clients store the CA certificate, and the cluster's key never changes. */
const CA_LIFE_MS = 25 * 365 * DAY_MS
export const CERTIFICATE_LIFE_MS = 30 * DAY_MS
/** Certificates are backdated, for clients whose clock is behind. */
const BACKDATE_MS = 3_600_000
const SERIAL_BYTES = 16

export type Issued = {
  /**
   * `key` is the server's private key, and `cert` its certificate followed by the CA certificate, both in PEM format.
   */
  readonly key: string
  readonly cert: string
  readonly fromMs: number
  readonly untilMs: number
}

export type CertificateRequest = {
  readonly name: string
  /** The hostnames and IP addresses for the subject alternative names. */
  readonly hosts: readonly string[]
  readonly nowMs: number
}

/** Generates a server key, and a certificate for it that is signed by the cluster CA. */
export const issue = (cluster: Cluster, { name, hosts, nowMs }: CertificateRequest): Issued => {
  const caKey = deriveCaKey(cluster)
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const spki = spkiOf(privateKey)
  const [fromMs, untilMs] = [nowMs - BACKDATE_MS, nowMs + CERTIFICATE_LIFE_MS]
  const leaf = certificate({
    serial: randomBytes(SERIAL_BYTES),
    issuer: caName(cluster),
    subject: name,
    fromMs,
    untilMs,
    publicKey: spki,
    extensions: serverExtensions(spki, spkiOf(caKey), hosts),
    signedBy: caKey,
  })
  return {
    key: privateKey.export({ format: 'pem', type: 'pkcs8' }).toString(),
    cert: toPem(leaf) + toPem(buildCaCertificate(cluster, caKey)),
    fromMs,
    untilMs,
  }
}

/** Returns the CA certificate, with which clients can verify every node. */
export const clusterCaPem = (cluster: Cluster): string =>
  toPem(buildCaCertificate(cluster, deriveCaKey(cluster)))

const caName = ({ id }: Cluster): string => `tutti ${id}`

/** Builds the self-signed CA certificate. It is identical on all nodes, except for the randomized ECDSA signature. */
const buildCaCertificate = (cluster: Cluster, caKey: KeyObject): Buffer => {
  const spki = spkiOf(caKey)
  const fromMs = cluster.createdAtMs - DAY_MS
  return certificate({
    serial: createHash('sha256').update(spki).digest().subarray(0, SERIAL_BYTES),
    issuer: caName(cluster),
    subject: caName(cluster),
    fromMs,
    untilMs: fromMs + CA_LIFE_MS,
    publicKey: spki,
    extensions: [...caExtensions(spki), ownExtension(ENDORSEMENT, endorse(cluster, spki))],
    signedBy: caKey,
  })
}

/**
 * Derives the CA's private key. It is P-256, because browsers do not support certificates with Ed25519 keys such as the
 * cluster's own.
 */
const deriveCaKey = (cluster: Cluster): KeyObject => {
  const secret = Buffer.from(cluster.privateKey, 'base64')
  for (let counter = 0; ; counter++) {
    const d = Buffer.from(hkdfSync('sha256', secret, cluster.id, `tutti api authority 1 ${counter}`, 32))
    const point = computePublicPoint(d)
    if (point === null) continue
    const [x, y] = [point.subarray(1, 33), point.subarray(33)].map(part => part.toString('base64url'))
    return createPrivateKey({
      key: { kty: 'EC', crv: 'P-256', d: d.toString('base64url'), x: x as string, y: y as string },
      format: 'jwk',
    })
  }
}

/**
 * Returns the public point for the private scalar `d`, or null if `d` is out of range for the curve (probability
 * 2^-32).
 */
const computePublicPoint = (d: Buffer): Buffer | null => {
  const curve = createECDH('prime256v1')
  try {
    curve.setPrivateKey(d)
    return curve.getPublicKey()
  } catch {
    return null
  }
}

const toPem = (der: Buffer): string => {
  const lines = der.toString('base64').match(/.{1,64}/g) ?? []
  return `-----BEGIN CERTIFICATE-----\n${lines.join('\n')}\n-----END CERTIFICATE-----\n`
}
