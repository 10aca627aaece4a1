import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { QUERY_MS_MAX } from '../../../node/consensus/epochs/sole-voter.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import type { Outcome } from '../../../scheduler/index.ts'
import { createCluster, hasCaughtUp, type TestNode, tokenCommand, type World } from './world.ts'

const write = (node: TestNode, id: string): Promise<Outcome> =>
  node.consensus.submit(tokenCommand(id), { timeoutMs: 5_000 })

const has = (node: TestNode | undefined, id: string): boolean =>
  node?.consensus.state().tokens.has(id) === true

/** Three nodes, of which only `c` is left. */
const lastOfThree = async (): Promise<{ world: World; last: TestNode }> => {
  const world = await createCluster(['a', 'b', 'c'])
  await world.settle(write(world.leader(), 'before'))
  await world.until('all nodes have applied the write', () => hasCaughtUp(world))
  world.kill('a')
  world.kill('b')
  const last = world.nodes.get('c')!
  await world.until('the survivor has no leader', () => last.consensus.status().leader === null)
  return { world, last }
}

const recovered = async (): Promise<{ world: World; last: TestNode }> => {
  const { world, last } = await lastOfThree()
  await world.settle(last.consensus.recover())
  await world.until('the recovered node is leader', () => last.leadership.at(-1) === true)
  await world.settle(write(last, 'after'))
  return { world, last }
}

/** Adds learners, as voter selection would. */
const addLearners = (world: World, last: TestNode, learners: readonly string[]): Promise<void> =>
  world.settle(last.consensus.changeConfiguration({ voters: ['c'], learners }))

test('the last of three nodes recovers the cluster with its log, and accepts writes', async () => {
  const { last } = await recovered()
  assert.ok(has(last, 'before'))
  assert.ok(has(last, 'after'))
  const { voters, learners, epoch, hasQuorum } = last.consensus.status()
  assert.equal(
    { voters, learners, epoch: epoch.number, hasQuorum },
    { voters: ['c'], learners: [], epoch: 1, hasQuorum: true },
  )
})

test('a recovery is rejected while a leader is active', async () => {
  const world = await createCluster(['a', 'b', 'c'])
  const thrown = await world.settle(
    world.nodes
      .get('c')!
      .consensus.recover()
      .catch((one: unknown) => one),
  )
  assert.instance(thrown, Failure)
  assert.is((thrown as Failure).code, 'E_CONFLICT')
  assert.is(world.leader().consensus.status().epoch.number, 0)
  await world.settle(write(world.leader(), 'undisturbed'))
})

test('a recovery keeps uncommitted entries, because they may have been acknowledged', async () => {
  const world = await createCluster(['a', 'b', 'c'])
  await world.settle(world.leader().consensus.transferLeadership({ to: 'c', timeoutMs: 2_000 }))
  await world.until('c is leader', () => world.nodes.get('c')!.leadership.at(-1) === true)
  const last = world.nodes.get('c')!
  world.kill('a')
  world.kill('b')
  void write(last, 'unknown').catch(() => undefined)
  await world.until('the leader steps down', () => last.consensus.status().role !== 'leader')
  assert.not.ok(has(last, 'unknown'))
  await world.settle(last.consensus.recover())
  await world.until('the recovered node is leader', () => last.leadership.at(-1) === true)
  assert.ok(has(last, 'unknown'))
})

test('members that have not responded since the recovery have no last contact', async () => {
  const { world, last } = await recovered()
  await addLearners(world, last, ['a', 'b'])
  for (const { id, lastContactMs } of last.consensus.status().followers) assert.is(lastContactMs, null, id)
})

test('old voters rejoin after a recovery, even if they had a majority, a leader and a write', async () => {
  const { world, last } = await recovered()
  world.cut(['a', 'c'], ['b', 'c'])
  const [a, b] = [await world.start('a'), await world.start('b')]
  await world.until('the old majority has a leader', () => [a, b].some(one => one.leadership.at(-1) === true))
  const oldLeader = (): TestNode => [a, b].find(one => one.leadership.at(-1) === true)!
  const { term } = last.consensus.status()
  while (oldLeader().consensus.status().term <= term) {
    const giver = oldLeader()
    await world.settle(giver.consensus.transferLeadership({ timeoutMs: 2_000 }))
    await world.until(
      'the other old voter is leader',
      () => giver.leadership.at(-1) === false && oldLeader() !== undefined,
    )
  }
  const old = oldLeader()
  for (const id of ['stray-1', 'stray-2', 'stray-3']) await world.settle(write(old, id))
  assert.ok(old.consensus.state().index > last.consensus.state().index, 'the old leader has the longer log')
  world.cut()
  // The old nodes send the first message, because the recovered node has not added them as members yet.
  await world.until('both are in the new epoch', () =>
    [a, b].every(one => one.consensus.status().epoch.number === 1),
  )
  await addLearners(world, last, ['a', 'b'])
  await world.until(
    'all nodes have converged',
    () => new Set([a, b, last].map(one => one.consensus.digest())).size === 1,
  )
  for (const node of [a, b, last])
    assert.not.ok(has(node, 'stray-1'), `${node.id} discarded the writes of the old epoch`)
  for (const node of [a, b, last]) assert.ok(has(node, 'after'))
  assert.is(last.consensus.status().term, term, 'the higher term of the old epoch did not depose the leader')
  await world.settle(last.consensus.changeConfiguration({ voters: ['a', 'b', 'c'], learners: [] }))
  world.kill('c')
  await world.until('another node is leader', () => [a, b].some(one => one.leadership.at(-1) === true))
  await world.settle(write(world.leader(), 'later'))
})

test("an old voter can neither get the recovered node's vote nor depose it with a higher term", async () => {
  const { world, last } = await recovered()
  const { term } = last.consensus.status()
  const a = await world.start('a')
  await world.until('a has entered the new epoch', () => a.consensus.status().epoch.number === 1)
  await world.pass(3_000)
  assert.is(last.consensus.status().term, term)
  assert.is(last.consensus.status().role, 'leader')
  assert.equal(a.leadership, [])
})

test('a node that crashes between discarding its log and getting the new one continues to rejoin', async () => {
  const { world, last } = await recovered()
  const a = await world.start('a')
  await world.until('a has entered the new epoch', () => a.consensus.status().epoch.number === 1)
  assert.is(a.disk.durable()?.entries.length, 0)
  world.kill('a')
  const again = await world.start('a')
  assert.is(again.consensus.status().epoch.number, 1)
  assert.equal(again.consensus.status().voters, [])
  await addLearners(world, last, ['a', 'b'])
  await world.until('a has caught up', () => has(again, 'after'))
})

test('two independent recoveries never mix', async () => {
  const world = await createCluster(['a', 'b', 'c'])
  await world.until('all nodes have caught up', () => hasCaughtUp(world))
  world.kill('a')
  const [b, c] = [world.nodes.get('b')!, world.nodes.get('c')!]
  world.cut(['b', 'c'])
  for (const node of [b, c]) {
    await world.until('no leader is left', () => node.consensus.status().leader === null)
    await world.settle(node.consensus.recover())
    await world.until('the recovered node is leader', () => node.leadership.at(-1) === true)
    await world.settle(write(node, `of-${node.id}`))
  }
  world.cut()
  await world.settle(b.consensus.changeConfiguration({ voters: ['b'], learners: ['c'] }))
  await world.pass(3_000)
  assert.ok(has(b, 'of-b') && !has(b, 'of-c'))
  assert.ok(has(c, 'of-c') && !has(c, 'of-b'))
})

test('a new node can join a recovered cluster', async () => {
  const { world, last } = await recovered()
  const d = await world.start('d')
  await addLearners(world, last, ['d'])
  await world.until('d has caught up', () => has(d, 'after'))
  assert.is(d.consensus.digest(), last.consensus.digest())
  await world.settle(last.consensus.changeConfiguration({ voters: ['c', 'd'], learners: [] }))
  await world.settle(write(d, 'together'))
})

test('a recovered cluster can be recovered again', async () => {
  const { world, last } = await recovered()
  const d = await world.start('d')
  await addLearners(world, last, ['d'])
  await world.until('d has caught up', () => has(d, 'after'))
  world.kill('c')
  await world.until('no leader is left', () => d.consensus.status().leader === null)
  await world.settle(d.consensus.recover())
  await world.until('d is leader', () => d.leadership.at(-1) === true)
  assert.is(d.consensus.status().epoch.number, 2)
  const back = await world.start('c')
  await world.settle(d.consensus.changeConfiguration({ voters: ['d'], learners: ['c'] }))
  await world.until('both nodes have converged', () => back.consensus.digest() === d.consensus.digest())
})

/** `a` is the only voter and `b` is a learner. Both have the same log, and both are down. */
const stoppedPair = async (): Promise<World> => {
  const world = await createCluster(['a'])
  await world.start('b')
  const a = world.nodes.get('a')!
  await world.settle(a.consensus.changeConfiguration({ voters: ['a'], learners: ['b'] }))
  await world.settle(write(a, 'before'))
  await world.until('both nodes have applied the write', () => hasCaughtUp(world))
  world.kill('a')
  world.kill('b')
  return world
}

test('a restarted sole voter queries the other members first, and does not lead if it missed a recovery', async () => {
  const world = await stoppedPair()
  const b = await world.start('b')
  await world.until('b has no leader', () => b.consensus.status().leader === null)
  await world.settle(b.consensus.recover())
  await world.until('b is leader', () => b.leadership.at(-1) === true)
  const a = await world.start('a')
  const lost = write(a, 'lost').catch((one: unknown) => one)
  await world.until('a has entered the new epoch', () => a.consensus.status().epoch.number === 1)
  assert.equal(a.leadership, [], 'a never became leader')
  assert.not.ok(has(a, 'lost'))
  await world.settle(b.consensus.changeConfiguration({ voters: ['b'], learners: ['a'] }))
  await world.settle(lost)
  assert.is(has(a, 'lost'), has(b, 'lost'), 'both nodes agree on the outcome of the write')
})

test('a sole voter becomes leader once the other members report no newer epoch', async () => {
  const world = await stoppedPair()
  await world.start('b')
  const a = await world.start('a')
  await world.until('a is leader', () => a.leadership.at(-1) === true, 2_000)
  await world.settle(write(a, 'after'))
})

test('a sole voter leads after a timeout if the other members are gone', async () => {
  const world = await stoppedPair()
  const a = await world.start('a')
  await world.pass(QUERY_MS_MAX - 100)
  assert.equal(a.leadership, [], 'a still waits for a response from b')
  await world.until('a is leader', () => a.leadership.at(-1) === true, 1_500)
  await world.settle(write(a, 'after'))
})

test('a sole voter without other members leads at once', async () => {
  const world = await createCluster(['a'])
  world.kill('a')
  const a = await world.start('a')
  await world.until('a is leader', () => a.leadership.at(-1) === true, 50)
})

test.run()
