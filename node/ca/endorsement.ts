/**
 * A signature of the cluster's key in the certificate of its authority. Tokens pin that key, so a client with a token can check that a server
 * belongs to the cluster before it sends the token.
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

/** An object id from a UUID, below 2.25, which needs no registration. */
export const ENDORSEMENT = '2.25.338255359540851638388344855527056867956'
/** The same OID in DER. The CLI loads this file, and would start slower with an ASN.1 library. */
const ENDORSEMENT_DER = Buffer.from('06146983fcf9ceb4bf8dd296e3b6d58df5e2f2f88474', 'hex')

const KEY_BYTES = 32
const SIGNATURE_BYTES = 64
/** Raw Ed25519 keys are wrapped in this to become SPKI (RFC 8410). */
const SPKI_PREFIX = Buffer.from('302a300506032b6570032100', 'hex')

const messageFor = (authority: Buffer): Buffer =>
  Buffer.concat([Buffer.from('tutti api authority 1\n'), authority])

/** The cluster's public key and its signature over the authority's key (SPKI). Both keys of the cluster are base64. */
export const endorse = (
  cluster: { readonly publicKey: string; readonly privateKey: string },
  authority: Buffer,
): Buffer => {
  const key = createPrivateKey({
    key: Buffer.from(cluster.privateKey, 'base64'),
    format: 'der',
    type: 'pkcs8',
  })
  return Buffer.concat([Buffer.from(cluster.publicKey, 'base64'), sign(null, messageFor(authority), key)])
}

/** Whether this is the certificate of the cluster's authority. `pin`: from a token of the cluster. */
export const isEndorsed = (authority: X509Certificate, pin: string): boolean => {
  const endorsement = endorsementIn(authority.raw)
  if (endorsement === null || !authority.ca) return false
  const clusterKey = endorsement.subarray(0, KEY_BYTES)
  if (pinOf(clusterKey.toString('base64')) !== pin) return false
  const spki = authority.publicKey.export({ format: 'der', type: 'spki' })
  return verify(null, messageFor(spki), ed25519(clusterKey), endorsement.subarray(KEY_BYTES))
}

/** Node has no function for unknown extensions. So this searches for the id, followed by octets of the right length. */
const endorsementIn = (raw: Buffer): Buffer | null => {
  const length = KEY_BYTES + SIGNATURE_BYTES
  const mark = Buffer.concat([ENDORSEMENT_DER, Buffer.from([0x04, length])])
  const at = raw.indexOf(mark)
  const start = at + mark.length
  return at < 0 || start + length > raw.length ? null : raw.subarray(start, start + length)
}

const ed25519 = (raw: Buffer): KeyObject =>
  createPublicKey({ key: Buffer.concat([SPKI_PREFIX, raw]), format: 'der', type: 'spki' })
