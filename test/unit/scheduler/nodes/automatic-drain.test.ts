// Automatic drains of unhealthy nodes. Such a drain records its reason, and only an operator can undo it.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { explain, restoreState, snapshotOf } from '../../../../scheduler/index.ts'
import { id, nodeFacts, World } from '../fixtures.ts'

const REASON = 'health 40 of 100: its disk takes 2048 ms for a write'
const drained = (): World =>
  new World().init('ash', 'birch').ok({ type: 'node/Drain', id: id('ash'), ailing: REASON })

test('the reason of an automatic drain is in the row, the event and the explanation', () => {
  const world = drained()
  assert.is(world.node('ash').schedulable, false)
  assert.is(world.events.at(-1)?.text, REASON)
  const [first, second] = explain(world.state, 'ash', world.nowMs)?.sentences ?? []
  assert.is(
    first,
    `ash is alive and drained automatically because it is unhealthy (${REASON}): it gets no new pods.`,
  )
  assert.is(second, 'To schedule pods on it again, run: tutti activate ash.')
  assert.equal(snapshotOf(restoreState(snapshotOf(world.state))), snapshotOf(world.state))
})

test('an automatic drain survives a restart and the death of the node', () => {
  const world = drained().ok({ type: 'node/Update', node: nodeFacts('ash') })
  world.verdict('ash', 'dead').verdict('ash', 'alive')
  assert.is(world.node('ash').schedulable, false)
  assert.is(world.node('ash').ailing, REASON)
})

test('the timestamp of an automatic drain is retained after an operator activates the node', () => {
  const drain = { type: 'node/Drain', id: id('ash'), ailing: REASON } as const
  const cluster = { id: 'c1', name: 'demo', publicKey: 'p', privateKey: 'k', createdAtMs: 0 }
  const node = nodeFacts('ash', { protocol: 2 })
  const older = new World().ok({ type: 'cluster/Init', cluster, node }).ok(drain)
  assert.is(
    older.node('ash').ailedAtMs,
    undefined,
    'the timestamp is not set while a member speaks protocol 2',
  )
  const world = drained()
  const atMs = world.nowMs
  world.wait(1_000)
  world.ok({ type: 'node/Activate', id: id('ash') })
  assert.is(world.node('ash').ailedAtMs, atMs)
})

test('after an operator activates the node, the leader does not drain it automatically for an hour', () => {
  const world = drained().ok({ type: 'node/Activate', id: id('ash') })
  assert.is(world.node('ash').ailing, undefined)
  world.refused({ type: 'node/Drain', id: id('ash'), ailing: REASON }, 'E_CONFLICT')
  world.ok({ type: 'node/Drain', id: id('ash') }).ok({ type: 'node/Activate', id: id('ash') })
  world.wait(3_600_000)
  world.ok({ type: 'node/Drain', id: id('ash'), ailing: REASON })
})

test('an operator can take over an automatic drain, which then empties the node', () => {
  const place = { strategy: 'spread', constraints: [], spread: [], maxPerNode: 1 } as const
  const world = new World().init('ash', 'birch').apply({ count: 2, place }).settle()
  world.ok({ type: 'node/Drain', id: id('ash'), ailing: REASON }).settle()
  assert.equal(world.spread(), { ash: 1, birch: 1 })
  world.ok({ type: 'node/Drain', id: id('ash') }).settle()
  assert.equal(world.spread(), { ash: 0, birch: 1 })
  assert.is(world.node('ash').ailing, undefined)
  assert.is(world.node('ash').schedulable, false)
})

test('while a member speaks protocol 2, an automatic drain cannot be taken over', () => {
  const world = new World()
  world.facts = { protocol: 2 }
  world.init('ash', 'birch').ok({ type: 'node/Drain', id: id('ash'), ailing: REASON })
  assert.is(world.ok({ type: 'node/Drain', id: id('ash') }).node('ash').ailing, REASON)
})

test("an operator's drain records no health reason, and undoing it does not suppress automatic drains", () => {
  const world = new World().init('ash', 'birch').ok({ type: 'node/Drain', id: id('ash') })
  assert.is(world.node('ash').ailing, undefined)
  world.ok({ type: 'node/Drain', id: id('ash'), ailing: REASON })
  assert.is(world.node('ash').ailing, undefined, "the operator's earlier drain takes precedence")
  world.ok({ type: 'node/Activate', id: id('ash') })
  assert.is(world.node('ash').trustedAtMs, undefined)
})

test.run()
