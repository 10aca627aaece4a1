// Learners that pull the log from relays can write, read and report their age like all other nodes.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { isRecentlyActive } from '../../../node/control/node-lifecycle.ts'
import { defaultOptions } from '../../../raft/index.ts'
import { createCluster, hasCaughtUp, type TestNode, tokenCommand, type World } from './world.ts'

const TICK_MS = 25
const CORE = { ...defaultOptions(TICK_MS), directLearnersMax: 0, relayFanOut: 1 }
/** The interval of heartbeats and reports of learners, plus the time in transit. */
const CONTACT_MS_MAX = (CORE.idleHeartbeatTicks + CORE.heartbeatTicks) * TICK_MS

/** `a` (the leader), `b` and `c` are voters. `d` and `e` pull the log from `b` and `c`. */
const createRelayed = async (options = {}): Promise<World> => {
  const world = await createCluster(['a', 'b', 'c', 'd', 'e'], { core: CORE, ...options })
  await world.settle(
    world.leader().consensus.changeConfiguration({ voters: ['a', 'b', 'c'], learners: ['d', 'e'] }),
  )
  await world.until('both learners use relays', () => ['d', 'e'].every(id => isRelayed(world, id)))
  return world
}

const isRelayed = (world: World, id: string): boolean =>
  world
    .leader()
    .consensus.status()
    .followers.find(one => one.id === id)?.progress === 'relay'

const write = async (world: World, node: TestNode, id: string): Promise<number> => {
  const outcome = await world.settle(node.consensus.submit(tokenCommand(id), { timeoutMs: 5_000 }))
  assert.ok(outcome.ok)
  return outcome.index
}

test("read-your-writes: a write through a relayed learner is in the learner's state when it resolves", async () => {
  const world = await createRelayed()
  const node = world.nodes.get('d')!
  assert.is(node.consensus.status().role, 'learner')
  await write(world, node, 'mine')
  assert.ok(node.consensus.state().tokens.has('mine'))
})

test('commits reach relayed learners at once, not with the next heartbeat', async () => {
  const world = await createRelayed()
  await world.until('all nodes have caught up', () => hasCaughtUp(world))
  await write(world, world.leader(), 'news')
  await world.until('all nodes have applied the write', () => hasCaughtUp(world), 20)
})

test('a barrier on a relayed learner covers every write acknowledged before', async () => {
  const world = await createRelayed()
  const index = await write(world, world.leader(), 'before')
  const node = world.nodes.get('e')!
  assert.ok((await world.settle(node.consensus.barrier({ timeoutMs: 5_000 }))) >= index)
  assert.ok(node.consensus.state().index >= index)
})

test("a relayed learner's age follows the idle heartbeats, and grows when its relay is cut off", async () => {
  const world = await createRelayed()
  const ageOf = (id: string): number => world.nodes.get(id)!.consensus.status().ageMs ?? Number.NaN
  for (let sample = 0; sample < 20; sample++) {
    await world.pass(30)
    assert.ok(ageOf('d') <= CONTACT_MS_MAX, `${ageOf('d')} ms`)
  }
  world.cut(['d', 'a'], ['d', 'b'], ['d', 'c'])
  await world.pass(5_000)
  assert.ok(ageOf('d') >= 4_800, `${ageOf('d')} ms`)
  assert.is(world.nodes.get('d')!.consensus.status().leader, null)
})

test('relayed learners report often enough for failure detection', async () => {
  const world = await createRelayed()
  for (let sample = 0; sample < 20; sample++) {
    await world.pass(30)
    for (const follower of world.leader().consensus.status().followers) {
      assert.ok(follower.contactEveryMs <= CONTACT_MS_MAX)
      assert.ok(isActive(world, follower.id), `${follower.id}: ${follower.lastContactMs} ms`)
    }
  }
  world.kill('d', { silently: true })
  await world.pass(2 * CONTACT_MS_MAX)
  assert.not(isActive(world, 'd'))
})

/** Whether the leader's failure detection considers the node recently active. */
const isActive = (world: World, node: string): boolean => {
  const { followers } = world.leader().consensus.status()
  const { lastContactMs, contactEveryMs } = followers.find(({ id }) => id === node)!
  return isRecentlyActive({ contactMs: lastContactMs, contactEveryMs })
}

test('when a relay is killed, its downstreams switch upstreams within an election timeout', async () => {
  const world = await createRelayed()
  world.kill('b')
  await write(world, world.leader(), 'after')
  await world.until('all nodes have applied the write', () => hasCaughtUp(world), 150)
})

test('a relayed learner that lags behind the compacted log gets a snapshot', async () => {
  const world = await createRelayed({ snapshotEntries: 10 })
  world.kill('d')
  for (let i = 0; i < 100; i++) await write(world, world.leader(), `s${i}`)
  const back = await world.start('d')
  await world.until('the learner has caught up', () => hasCaughtUp(world))
  assert.ok(back.consensus.status().snapshotIndex > 50)
  await world.until('the learner uses a relay again', () => isRelayed(world, 'd'))
})

test.run()
