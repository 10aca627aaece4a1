/**
 * Proves that a joining node has a token's secret, without sending it. The method is SCRAM's (RFC 5802), without salt and rounds, because
 * the secret has 160 random bits:
 *
 *     join key    = HMAC(secret, "tutti join key 1")
 *     stored hash = SHA-256(join key)                     in the Raft log
 *     proof       = join key XOR HMAC(stored hash, handshake)
 *
 * The member removes the mask, hashes the rest and compares it with the log. The handshake contains the cluster's key, both peers and a
 * nonce of each. The peer ids are the keys of this Noise connection (channel binding). A man in the middle has a separate connection with each side, so
 * a proof that it passes on does not match. The nonces prevent replay.
 *
 * A reader of the log, a backup or a snapshot gets the stored hash, which is not enough for a proof. With the stored hash and a proof, the join
 * key could be computed. But proofs are only sent by Noise to a peer that has proven the cluster's key, and members need no token. API
 * tokens use another hash of their secret, so a join token does not open the API, and an API token admits no node.
 */
import { createHash, createHmac, timingSafeEqual } from 'node:crypto'

export type Handshake = {
  readonly clusterPublicKey: string
  readonly tokenId: string
  readonly member: string
  readonly joiner: string
  readonly memberNonce: string
  readonly joinerNonce: string
}

const PROOF_BYTES = 32
/** A dummy hash for unknown tokens, so that their check takes as long as for known ones. */
const NO_HASH = '0'.repeat(2 * PROOF_BYTES)

const joinKeyOf = (secret: string): Buffer => createHmac('sha256', secret).update('tutti join key 1').digest()

const hashOf = (joinKey: Uint8Array): Buffer => createHash('sha256').update(joinKey).digest()

/** Returns the stored hash of a join token's secret, in hex. */
export const joinHashOf = (secret: string): string => hashOf(joinKeyOf(secret)).toString('hex')

/** Ids and nonces are base58, base32 or base64, so a newline is an unambiguous separator. */
const maskOf = (storedHash: Buffer, handshake: Handshake): Buffer => {
  const { clusterPublicKey, tokenId, member, joiner, memberNonce, joinerNonce } = handshake
  const text = ['tutti join proof 1', clusterPublicKey, tokenId, member, joiner, memberNonce, joinerNonce]
  return createHmac('sha256', storedHash).update(text.join('\n')).digest()
}

const xor = (a: Buffer, b: Buffer): Buffer => Buffer.from(a.map((byte, at) => byte ^ (b[at] as number)))

/** Returns the proof in base64. */
export const proofOf = (secret: string, handshake: Handshake): string => {
  const joinKey = joinKeyOf(secret)
  return xor(joinKey, maskOf(hashOf(joinKey), handshake)).toString('base64')
}

/**
 * Verifies a proof in constant time. `storedHash` is from the replicated state, or undefined if the token is unknown.
 */
export const isProof = (storedHash: string | undefined, proof: string, handshake: Handshake): boolean => {
  const stored = Buffer.from(storedHash ?? NO_HASH, 'hex')
  const given = Buffer.from(proof, 'base64')
  if (stored.length !== PROOF_BYTES || given.length !== PROOF_BYTES) return false
  const isEqual = timingSafeEqual(hashOf(xor(given, maskOf(stored, handshake))), stored)
  return isEqual && storedHash !== undefined
}
