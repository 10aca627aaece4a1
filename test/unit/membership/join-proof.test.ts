import { createHash } from 'node:crypto'
import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type Handshake, isProof, joinHashOf, proofOf } from '../../../node/membership/join-proof.ts'

const SECRET = 'abcdefghijklmnopqrstuvwxyz234567'
const STORED_HASH = joinHashOf(SECRET)
const HANDSHAKE: Handshake = {
  clusterPublicKey: Buffer.alloc(32, 7).toString('base64'),
  tokenId: 'b7kq2m4x',
  member: 'ash',
  joiner: 'oak',
  memberNonce: 'bWVtYmVy',
  joinerNonce: 'am9pbmVy',
}

test('a node with the secret can prove it to a member with the hash', () => {
  assert.ok(isProof(STORED_HASH, proofOf(SECRET, HANDSHAKE), HANDSHAKE))
  assert.not(isProof(STORED_HASH, proofOf('another', HANDSHAKE), HANDSHAKE))
})

test('a proof is valid for one handshake only', () => {
  const proof = proofOf(SECRET, HANDSHAKE)
  for (const part of Object.keys(HANDSHAKE) as (keyof Handshake)[])
    assert.not(isProof(STORED_HASH, proof, { ...HANDSHAKE, [part]: `${HANDSHAKE[part]}x` }), part)
})

test('a man in the middle cannot use the proof', () => {
  // The joiner talks to `eve`, who is authenticated by her own key. The member sees `eve` connect, not `oak`.
  const shownToEve = proofOf(SECRET, { ...HANDSHAKE, member: 'eve' })
  assert.not(isProof(STORED_HASH, shownToEve, { ...HANDSHAKE, joiner: 'eve' }))
  assert.not(isProof(STORED_HASH, shownToEve, HANDSHAKE))
})

test('the hash in the log is not enough for a proof', () => {
  const stored = Buffer.from(STORED_HASH, 'hex')
  for (const guess of [STORED_HASH, stored.toString('base64'), stored.toString('latin1')])
    assert.not(isProof(STORED_HASH, proofOf(guess, HANDSHAKE), HANDSHAKE))
  assert.is.not(
    STORED_HASH,
    createHash('sha256').update(SECRET).digest('hex'),
    'the join hash differs from the hash of an API token',
  )
})

test('no proof is valid for an unknown token, and malformed proofs are invalid', () => {
  assert.not(isProof(undefined, proofOf(SECRET, HANDSHAKE), HANDSHAKE))
  fc.assert(
    fc.property(fc.oneof(fc.string(), fc.base64String()), fc.option(fc.string()), (proof, stored) => {
      assert.not(isProof(STORED_HASH, proof, HANDSHAKE))
      assert.not(isProof(stored ?? undefined, proof, HANDSHAKE))
    }),
  )
})

test.run()
