import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  CONTACT_STALE_MS,
  type LeaderContext,
  type NodeObservation,
  nodeStateChanges,
  SINGLE_ACCUSER_MS,
} from '../../../node/control/node-lifecycle.ts'

const LEADING: LeaderContext = { self: 'l', leadingMs: 60_000, hasQuorum: true, unknownGraceMs: 10_000 }

const observed = (id: string, parts: Partial<NodeObservation> = {}): NodeObservation => ({
  id,
  name: `node-${id}`,
  region: null,
  zone: null,
  state: 'alive',
  gossip: 'alive',
  accusers: [],
  suspectedMs: null,
  contactMs: 50,
  contactEveryMs: 100,
  ...parts,
})

/** A node that another member accuses too. */
const accused = (parts: Partial<NodeObservation>): NodeObservation =>
  observed('n', { accusers: ['l', 'o'], ...parts })

const changesFor = (node: NodeObservation, leader: LeaderContext = LEADING, others = [observed('o')]) =>
  nodeStateChanges([observed('l', { contactMs: 0 }), node, ...others], leader)

const newStateOf = (parts: Partial<NodeObservation>, leader?: LeaderContext): string | null =>
  changesFor(accused(parts), leader)[0]?.state ?? null

test('a node is dead when gossip, Raft and another node agree', () => {
  assert.is(newStateOf({ gossip: 'dead', contactMs: 2_000 }), 'dead')
  assert.is(newStateOf({ gossip: 'dead', contactMs: null }), 'dead')
  assert.is(
    changesFor(accused({ gossip: 'dead', contactMs: null }))[0]?.reason,
    'it is unreachable from node-o and the leader',
  )
})

test('a node that has joined and written nothing yet gets a grace period', () => {
  const gone = { gossip: 'dead', contactMs: null } as const
  assert.is(newStateOf({ ...gone, unspokenMs: 9_999 }), null)
  assert.is(newStateOf({ ...gone, unspokenMs: 10_000 }), 'dead')
})

test('gossip alone or Raft alone declares no node dead', () => {
  assert.is(newStateOf({ gossip: 'dead', contactMs: 50 }), null)
  assert.is(newStateOf({ gossip: 'suspect', contactMs: 60_000 }), null)
  assert.is(newStateOf({ gossip: 'alive', contactMs: 60_000 }), null)
})

test('one accuser is not enough while another node could check', () => {
  const dead = { gossip: 'dead', contactMs: 2_000, suspectedMs: 3_000 } as const
  for (const accusers of [['l'], [], ['n'], ['unknown']])
    assert.is(newStateOf({ ...dead, accusers }), null, accusers.join())
  const gone = observed('o', { state: 'dead', contactMs: null })
  const node = accused(dead)
  assert.is(changesFor(node, LEADING, [gone, observed('p')])[0], undefined, 'a dead accuser does not count')
})

test('a node that only the leader accuses is dead after ten seconds without a refutation', () => {
  const alone = { gossip: 'dead', contactMs: null, accusers: ['l'] } as const
  assert.is(newStateOf({ ...alone, suspectedMs: SINGLE_ACCUSER_MS - 1 }), null)
  assert.is(newStateOf({ ...alone, suspectedMs: SINGLE_ACCUSER_MS }), 'dead')
})

test('without another active node the leader decides alone', () => {
  const node = observed('n', { gossip: 'dead', contactMs: 2_000, accusers: ['l'], suspectedMs: 0 })
  assert.is(changesFor(node, LEADING, [])[0]?.state, 'dead')
  const silent = observed('o', { contactMs: 9_000 })
  assert.is(changesFor(node, LEADING, [silent])[0]?.state, 'dead', 'the other node is unreachable too')
})

test('a leader without a quorum declares no node dead', () => {
  const lone = { ...LEADING, hasQuorum: false }
  assert.is(newStateOf({ gossip: 'dead', contactMs: null }, lone), null)
  assert.is(newStateOf({ gossip: 'left', contactMs: null }, lone), null)
  assert.is(newStateOf({ gossip: null, contactMs: null }, lone), null)
})

test('the contact timeout of a node scales with its contact interval', () => {
  assert.is(newStateOf({ gossip: 'dead', contactMs: 1_400, contactEveryMs: 500 }), null)
  assert.is(newStateOf({ gossip: 'dead', contactMs: 1_500, contactEveryMs: 500 }), 'dead')
  assert.is(newStateOf({ gossip: 'dead', contactMs: 300, contactEveryMs: 25 }), 'dead')
  assert.is(newStateOf({ state: 'dead', contactMs: 1_400, contactEveryMs: 500 }), 'alive')
})

test('a new leader declares no node dead during its first heartbeats', () => {
  const early = { ...LEADING, leadingMs: CONTACT_STALE_MS - 1 }
  assert.is(newStateOf({ gossip: 'dead', contactMs: null }, early), null)
})

test('a dead node that both gossip and Raft reach again is alive', () => {
  assert.is(newStateOf({ state: 'dead' }), 'alive')
  assert.is(newStateOf({ state: 'dead', gossip: 'suspect' }), null)
  assert.is(newStateOf({ state: 'dead', contactMs: 5_000 }), null)
})

test('a dead node is not declared dead again, and neither is one that left', () => {
  assert.is(newStateOf({ state: 'dead', gossip: 'dead', contactMs: 60_000 }), null)
  assert.is(newStateOf({ state: 'left', gossip: 'dead', contactMs: null }), null)
})

test('a node that gossip does not know is dead after a grace period', () => {
  assert.is(newStateOf({ gossip: null, contactMs: 9_000 }), null)
  assert.is(newStateOf({ gossip: null, contactMs: 11_000 }), 'dead')
  assert.is(newStateOf({ gossip: null, contactMs: null }, { ...LEADING, leadingMs: 9_000 }), null)
  assert.is(newStateOf({ gossip: null, contactMs: 50 }), null)
})

test.run()
