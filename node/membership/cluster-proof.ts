/**
 * Signatures with the cluster key, which all members hold. A signature proves that the signer is a member: to a joining
 * node, whose token pins the key, and to a removed node, whose replica has the public key.
 */
import { createPrivateKey, createPublicKey, sign, verify } from 'node:crypto'
import type { Cluster } from '../../scheduler/index.ts'

/** This prefix turns a raw Ed25519 key into SPKI (RFC 8410). */
const SPKI_PREFIX = Buffer.from('302a300506032b6570032100', 'hex')
const KEY_BYTES = 32

/**
 * The signed statement. It includes both peers of the connection and the requester's nonce, so it cannot be replayed or
 * relayed.
 */
export type Statement = {
  /**
   * `join` asserts that the signer is a member of this cluster. `left` asserts that the requester has permanently left
   * it.
   */
  readonly says: 'join' | 'left'
  readonly nonce: string
  readonly asker: string
  readonly member: string
}

const serialize = ({ says, nonce, asker, member }: Statement): Buffer =>
  Buffer.from([`tutti ${says} 1`, nonce, asker, member].join('\n'))

/** Returns the signature in base64. */
export const signAs = (cluster: Pick<Cluster, 'privateKey'>, statement: Statement): string => {
  const key = createPrivateKey({
    key: Buffer.from(cluster.privateKey, 'base64'),
    format: 'der',
    type: 'pkcs8',
  })
  return sign(null, serialize(statement), key).toString('base64')
}

/**
 * `publicKey` is the raw key in base64, as in the replicated state. Returns false for a malformed key or signature too.
 */
export const isSignedBy = (publicKey: string, statement: Statement, signature: string): boolean => {
  const raw = Buffer.from(publicKey, 'base64')
  if (raw.length !== KEY_BYTES) return false
  const key = createPublicKey({ key: Buffer.concat([SPKI_PREFIX, raw]), format: 'der', type: 'spki' })
  return verify(null, serialize(statement), key, Buffer.from(signature, 'base64'))
}
