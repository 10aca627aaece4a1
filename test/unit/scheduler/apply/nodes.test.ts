import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { id, nodeFacts, SECRET, World } from '../fixtures.ts'

test('all commands for a node that has left are rejected', () => {
  const world = new World().init('ash', 'birch').ok({ type: 'node/Leave', id: id('birch') })
  const node = nodeFacts('birch')
  world.refused({ type: 'node/Join', node, tokenId: 't1', secretHash: SECRET }, 'E_NODE_LEFT')
  world.refused({ type: 'node/Update', node }, 'E_NODE_LEFT')
  world.refused({ type: 'node/Verdict', id: id('birch'), state: 'alive', reason: '' }, 'E_NODE_LEFT')
  world.refused({ type: 'node/Drain', id: id('birch') }, 'E_NODE_LEFT')
  world.ok({ type: 'node/Leave', id: id('birch') })
  assert.equal(world.eventVerbs('node/birch'), ['joined', 'left'])
})

test('an unknown node is not found', () => {
  const world = new World().init('ash')
  world.refused({ type: 'node/Update', node: nodeFacts('oak') }, 'E_NOT_FOUND')
  world.refused({ type: 'node/Verdict', id: id('oak'), state: 'dead', reason: '' }, 'E_NOT_FOUND')
  world.refused({ type: 'node/Activate', id: id('oak') }, 'E_NOT_FOUND')
  world.refused({ type: 'node/Leave', id: id('oak') }, 'E_NOT_FOUND')
})

test('a repeated registration or state change changes no row', () => {
  const world = new World().init('ash', 'birch')
  world.ok({ type: 'node/Update', node: nodeFacts('birch') })
  const before = world.node('birch')
  world.ok({ type: 'node/Update', node: nodeFacts('birch') }).verdict('birch', 'alive')
  assert.is(world.node('birch'), before)
  assert.equal(world.eventVerbs('node/birch'), ['joined'])
})

test('a member that has lost its Raft log cannot join again with its key', () => {
  const join = (name: string) =>
    ({ type: 'node/Join', node: nodeFacts(name), tokenId: 't1', secretHash: SECRET }) as const
  const world = new World().init('ash', 'birch')
  world.ok(join('birch'))
  world.ok({ type: 'node/Update', node: nodeFacts('birch') })
  world.refused(join('birch'), 'E_LOG_LOST')
  world.verdict('birch', 'dead')
  world.refused(join('birch'), 'E_LOG_LOST')
  assert.is(world.node('birch').state, 'dead', 'the rejected join does not revive the node')
  world.refused(join('ash'), 'E_LOG_LOST')
  assert.equal(world.eventVerbs('node/birch'), ['joined', 'dead'])
})

test('an update of a dead node revives it, with its new address', () => {
  const world = new World().init('ash', 'birch').verdict('birch', 'dead')
  world.wait(5)
  world.ok({ type: 'node/Update', node: nodeFacts('birch', { address: '10.9.9.9' }) })
  assert.is(world.node('birch').state, 'alive')
  assert.is(world.node('birch').address, '10.9.9.9')
  assert.is(world.node('birch').stateChangedAtMs, world.nowMs)
  assert.equal(world.eventVerbs('node/birch'), ['joined', 'dead', 'alive'])
})

test('a revived node gets no lost pod back', () => {
  const world = new World().init('ash', 'birch').apply({ count: 2 }).settle()
  world.verdict('birch', 'dead').step()
  const lost = world.pods('web').filter(pod => pod.state === 'lost')
  assert.is(lost.length, 1)
  world.verdict('birch', 'alive').report(lost[0]!, { state: 'running', health: 'healthy' })
  assert.is(world.state.pods.get(lost[0]!.id)?.state, 'lost')
})

test('a drain is one event, and the node stays a member', () => {
  const world = new World()
    .init('ash')
    .ok({ type: 'node/Drain', id: id('ash') })
    .ok({ type: 'node/Drain', id: id('ash') })
  assert.not(world.node('ash').schedulable)
  assert.is(world.node('ash').state, 'alive')
  world.ok({ type: 'node/Activate', id: id('ash') })
  assert.equal(world.eventVerbs('node/ash'), ['joined', 'drained', 'activated'])
})

test('an update keeps a drained node drained', () => {
  const world = new World().init('ash').ok({ type: 'node/Drain', id: id('ash') })
  world.ok({ type: 'node/Update', node: nodeFacts('ash', { version: '0.2.0' }) })
  assert.not(world.node('ash').schedulable)
})

test.run()
