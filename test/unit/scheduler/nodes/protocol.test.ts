// Which protocol versions may coexist in a cluster, and how the protocol level rises.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { checkProtocol, PROTOCOL, protocolLevel } from '../../../../scheduler/index.ts'
import { id, nodeFacts, SECRET, World } from '../fixtures.ts'

const update = (name: string, protocol: number) => ({
  type: 'node/Update' as const,
  node: nodeFacts(name, { protocol }),
})
const join = (name: string, protocol: number) => ({
  type: 'node/Join' as const,
  node: nodeFacts(name, { protocol }),
  tokenId: 't1',
  secretHash: SECRET,
})
const old = (): World => {
  const world = new World()
  world.facts = { protocol: 1 }
  return world.init('ash', 'birch')
}
const upgraded = (): World => old().ok(update('ash', 2)).ok(update('birch', 2))

test('the protocol level is the lowest of all members, dead ones included', () => {
  const world = old().ok(update('ash', 2)).verdict('birch', 'dead')
  assert.is(protocolLevel(world.state), 1)
  world.ok({ type: 'node/Leave', id: id('birch') })
  assert.is(protocolLevel(world.state), 2)
})

test('a node with an adjacent protocol may join, and others are rejected with advice', () => {
  const world = upgraded().ok(join('cedar', 3))
  assert.is(protocolLevel(world.state), 2)
  world.refused(join('doug', 4), 'E_VERSION')
  const refusal = checkProtocol(world.state, nodeFacts('doug', { protocol: 4 }))
  assert.match(refusal?.message ?? '', /protocol 4 and node ash still 2.*upgrade one version at a time/)
})

test('once all members are upgraded, older versions are rejected', () => {
  const world = upgraded()
  world.refused(join('cedar', 1), 'E_VERSION')
  world.refused(update('ash', 1), 'E_VERSION')
  assert.match(
    checkProtocol(world.state, nodeFacts('cedar', { protocol: 1 }))?.message ?? '',
    /install the version/,
  )
})

test('nodes that were all upgraded while stopped can rejoin after skipping a protocol', () => {
  const world = new World()
  world.facts = { protocol: PROTOCOL - 2 }
  world.init('ash', 'birch')
  world.refused(update('ash', PROTOCOL), 'E_VERSION')
  world.ok({ type: 'cluster/Upgrade', protocol: PROTOCOL - 1 }).ok(update('ash', PROTOCOL))
  world.refused(update('birch', PROTOCOL - 2), 'E_VERSION')
  assert.is(protocolLevel(world.ok(update('birch', PROTOCOL)).state), PROTOCOL)
})

test.run()
