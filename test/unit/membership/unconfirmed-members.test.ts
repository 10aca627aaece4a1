import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Fact, Member } from '../../../gossip/index.ts'
import { createUnconfirmedMembers } from '../../../node/membership/peer-sync.ts'
import { emptyState, type Node, type NodeId, type State } from '../../../scheduler/index.ts'

const memberOf = (id: string): Member => ({
  id,
  incarnation: 1,
  state: 'alive',
  addresses: [`${id}:7701`],
  metadata: {},
})
const reportOf = (id: string): Fact => ({
  type: 'unconfirmed-member',
  unconfirmed: memberOf(id),
  by: 'friend',
})

test('a reported node is a peer until the state contains it', () => {
  const vouched = createUnconfirmedMembers()
  vouched.add([reportOf('new')], 0)
  assert.equal([...vouched.peers(emptyState(), 1)], [['new', ['new:7701']]])
  const row = { id: 'new', state: 'alive' } as Node
  const state: State = { ...emptyState(), nodes: new Map([[row.id, row]]) }
  assert.is(vouched.peers(state, 2).size, 0)
})

test('a node that has left is not a peer, despite reports', () => {
  const vouched = createUnconfirmedMembers()
  vouched.add([reportOf('gone')], 0)
  const state: State = { ...emptyState(), departed: new Map([['gone' as NodeId, 'gone']]) }
  assert.is(vouched.peers(state, 1).size, 0)
})

test('a report expires after a minute', () => {
  const vouched = createUnconfirmedMembers()
  vouched.add([reportOf('new')], 0)
  vouched.add([reportOf('new')], 50_000)
  assert.is(vouched.peers(emptyState(), 100_000).size, 1)
  assert.is(vouched.peers(emptyState(), 110_001).size, 0)
})

test('the number of reported nodes is limited', () => {
  const vouched = createUnconfirmedMembers()
  vouched.add(
    Array.from({ length: 1_000 }, (_, number) => reportOf(`unknown-${number}`)),
    0,
  )
  assert.is(vouched.peers(emptyState(), 1).size, 64)
})

test.run()
