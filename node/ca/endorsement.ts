/**
 * The endorsement: a signature by the cluster's key, embedded in the CA certificate. API tokens contain a pin (hash) of
 * the cluster's public key, so a client can verify that a server belongs to the cluster before sending its token.
 */
import {
  createPrivateKey,
  createPublicKey,
  type KeyObject,
  sign,
  verify,
  type X509Certificate,
} from 'node:crypto'
import { pinOf } from '../membership/token.ts'

/** The endorsement's OID. It is derived from a UUID (arc 2.25), so it needs no registration. */
export const ENDORSEMENT = '2.25.338255359540851638388344855527056867956'
/** The same OID in DER, precomputed because the CLI loads this file and an ASN.1 library would slow its startup. */
const ENDORSEMENT_DER = Buffer.from('06146983fcf9ceb4bf8dd296e3b6d58df5e2f2f88474', 'hex')

const KEY_BYTES = 32
const SIGNATURE_BYTES = 64
/** The DER prefix that turns a raw Ed25519 key into SPKI (RFC 8410). */
const SPKI_PREFIX = Buffer.from('302a300506032b6570032100', 'hex')

const messageFor = (ca: Buffer): Buffer => Buffer.concat([Buffer.from('tutti api authority 1\n'), ca])

/**
 * Returns the cluster's public key, followed by its signature over the CA's public key (SPKI). Both cluster keys are
 * given in base64.
 */
export const endorse = (
  cluster: { readonly publicKey: string; readonly privateKey: string },
  ca: Buffer,
): Buffer => {
  const key = createPrivateKey({
    key: Buffer.from(cluster.privateKey, 'base64'),
    format: 'der',
    type: 'pkcs8',
  })
  return Buffer.concat([Buffer.from(cluster.publicKey, 'base64'), sign(null, messageFor(ca), key)])
}

/** Whether `ca` is the certificate of the cluster's CA. `pin` comes from one of the cluster's tokens. */
export const isEndorsed = (ca: X509Certificate, pin: string): boolean => {
  const endorsement = findEndorsement(ca.raw)
  if (endorsement === null || !ca.ca) return false
  const clusterKey = endorsement.subarray(0, KEY_BYTES)
  if (pinOf(clusterKey.toString('base64')) !== pin) return false
  const spki = ca.publicKey.export({ format: 'der', type: 'spki' })
  return verify(null, messageFor(spki), ed25519(clusterKey), endorsement.subarray(KEY_BYTES))
}

/**
 * Node.js has no API for custom certificate fields, so this searches the DER for the OID followed by an octet string of
 * the expected length.
 */
const findEndorsement = (raw: Buffer): Buffer | null => {
  const length = KEY_BYTES + SIGNATURE_BYTES
  const mark = Buffer.concat([ENDORSEMENT_DER, Buffer.from([0x04, length])])
  const at = raw.indexOf(mark)
  const start = at + mark.length
  return at < 0 || start + length > raw.length ? null : raw.subarray(start, start + length)
}

const ed25519 = (raw: Buffer): KeyObject =>
  createPublicKey({ key: Buffer.concat([SPKI_PREFIX, raw]), format: 'der', type: 'spki' })
