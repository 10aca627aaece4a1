// The peers that a node stays connected to.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Member } from '../../../gossip/index.ts'
import { persistentPeersOf } from '../../../node/membership/persistent-peers.ts'

const PEERS = Array.from({ length: 30 }, (_, index) => `peer-${index}`)
const member = (id: string): Member => ({ id, incarnation: 1, state: 'alive', addresses: [], metadata: {} })
const known = { members: PEERS.map(member), neighbours: new Set(['peer-1', 'peer-2']) }

test('in a small cluster a node stays connected to all others', () => {
  assert.is(
    persistentPeersOf({ self: 'me', peers: PEERS.slice(0, 15), membership: known, voters: ['me'] }),
    null,
  )
})

test('in a large cluster a learner stays connected to its neighbours and the voters, and a voter to all', () => {
  const input = { self: 'me', peers: PEERS, membership: known }
  assert.equal(
    persistentPeersOf({ ...input, voters: ['peer-1', 'peer-9'] }),
    new Set(['peer-1', 'peer-2', 'peer-9']),
  )
  assert.is(persistentPeersOf({ ...input, voters: ['me', 'peer-9'] }), null)
})

test('a peer that gossip does not know stays connected', () => {
  const persistent = persistentPeersOf({
    self: 'me',
    peers: [...PEERS, 'unknown'],
    membership: known,
    voters: [],
  })
  assert.equal(persistent, new Set(['peer-1', 'peer-2', 'unknown']))
})

test('a new member of the log is not connected before gossip knows it', () => {
  const isInLog = (peer: string) => peer === 'newcomer'
  const persistent = persistentPeersOf({
    self: 'me',
    peers: [...PEERS, 'newcomer'],
    membership: known,
    voters: [],
    isInLog,
  })
  assert.equal(persistent, known.neighbours)
})

test('before gossip has started, only the voters are connected', () => {
  assert.equal(persistentPeersOf({ self: 'me', peers: PEERS, membership: null, voters: [] }), new Set())
})

test('a large cluster with few running nodes is a full mesh', () => {
  const few = { members: PEERS.map(member), neighbours: null }
  assert.is(persistentPeersOf({ self: 'me', peers: PEERS, membership: few, voters: [] }), null)
})

test.run()
