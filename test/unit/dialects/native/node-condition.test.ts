// Node health as `tutti nodes` shows it, which is the same from every node.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createGateway } from '../../../../node/api/gateway/gateway.ts'
import { viewInputOf } from '../../../../node/api/operations/view-input.ts'
import type { NodeView } from '../../../../node/dialects/native/schema/api.ts'
import { membersView, nodesView } from '../../../../node/dialects/native/views/cluster.ts'
import { type NodeId, PROTOCOL } from '../../../../scheduler/index.ts'
import { type ApiWorld, AT_MS, apiWorld, nodeFacts } from '../../../harness/api/world.ts'

const ID = 'peer-birch' as NodeId

const viewInput = (world: ApiWorld) => {
  const deps = world.deps('ash', { voteReasons: () => new Map([[ID, 'zone b is lost as a whole']]) })
  const clock = { ...deps.clock, wallMs: () => AT_MS + 10_000 }
  return viewInputOf({ ...deps, clock, gateway: createGateway(deps) })
}

const birchIn = (world: ApiWorld): NodeView => {
  const found = nodesView(viewInput(world)).find(({ id }) => id === ID)
  assert.ok(found)
  return found
}

const gossip = (world: ApiWorld, metadata: Readonly<Record<string, string>>): void => {
  const member = world.members.get(ID)
  assert.ok(member)
  world.members.set(ID, { ...member, metadata: { ...member.metadata, ...metadata } })
}

test('a healthy node has full health and no probation', () => {
  const { protocol, probationMs, losses, ailing, health, ailments, skewMs } = birchIn(
    apiWorld(['ash', 'birch', 'cedar']),
  )
  assert.equal([protocol, probationMs, losses, ailing, health, skewMs], [PROTOCOL, null, 0, null, 100, 0])
  assert.equal(ailments, [])
})

test('a node that was lost twice is on probation and has lower health', () => {
  const world = apiWorld(['ash', 'birch', 'cedar'])
  world.log.commit({ type: 'node/Update', atMs: AT_MS, node: nodeFacts('birch', '127.0.0.2') })
  for (const state of ['dead', 'alive', 'dead', 'alive'] as const)
    world.log.commit({ type: 'node/Verdict', atMs: AT_MS, id: ID, state, reason: 'silent', counted: true })
  const { probationMs, losses, health, ailments } = birchIn(world)
  assert.equal([probationMs, losses, health], [20_000, 2, 85])
  assert.equal(ailments, ['it was lost 2 times recently'])
})

test('a stopped node shows how long its pods are retained', () => {
  const world = apiWorld(['ash', 'birch', 'cedar'])
  assert.is(birchIn(world).podsKeptMs, null)
  world.log.commit({ type: 'node/Stop', atMs: AT_MS, id: ID, keepPodsMs: 60_000 })
  assert.is(birchIn(world).podsKeptMs, 50_000)
})

test("disk latency and clock skew come from gossip, and skew between only two nodes lowers neither's health", () => {
  const world = apiWorld(['ash', 'birch', 'cedar'])
  gossip(world, { diskMs: '1024', skewMs: '-4096' })
  const birch = birchIn(world)
  assert.equal([birch.diskMs, birch.skewMs, birch.health], [1_024, -4_096, 15])
  const pair = apiWorld(['ash', 'birch'])
  gossip(pair, { skewMs: '-4096' })
  assert.equal([birchIn(pair).skewMs, birchIn(pair).health], [-4_096, 100])
})

test("a node's full disk is visible from other nodes", () => {
  const world = apiWorld(['ash', 'birch', 'cedar'])
  assert.is(birchIn(world).diskProblem, null)
  gossip(world, { disk: 'full' })
  assert.is(birchIn(world).diskProblem, 'full')
})

test('a drained node shows the reason until an operator activates it', () => {
  const world = apiWorld(['ash', 'birch', 'cedar'])
  world.log.commit({ type: 'node/Drain', atMs: AT_MS, id: ID, ailing: 'health 40 of 100: …' })
  assert.equal([birchIn(world).schedulable, birchIn(world).ailing], [false, 'health 40 of 100: …'])
  world.log.commit({ type: 'node/Activate', atMs: AT_MS, id: ID })
  assert.equal([birchIn(world).schedulable, birchIn(world).ailing], [true, null])
})

test('a member shows why it is not declared dead yet', () => {
  const members = membersView(viewInput(apiWorld(['ash', 'birch', 'cedar'])))
  assert.is(members.find(({ id }) => id === ID)?.seat, 'zone b is lost as a whole')
})

test.run()
