/** Moves with pre-copy: the pods stop only when the target has the images and most of the files. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { id } from '../scheduler/fixtures.ts'
import { type Name, ReplicaCluster } from './replica-cluster.ts'

const move = (cluster: ReplicaCluster, to: Name | null): void =>
  void cluster.world.ok({ type: 'volume/Move', volumes: cluster.refs, to: to && id(to) })

const untilReady = (cluster: ReplicaCluster): Promise<void> =>
  cluster.until('the end of the pre-copy', () => cluster.row().spec.movingTo !== undefined)

const untilOn = (cluster: ReplicaCluster, name: Name): Promise<void> =>
  cluster.until('the move', () => cluster.row().spec.node === id(name))

test('a group moves as one with its last writes, without waiting for a timer, and leaves nothing behind', async () => {
  const cluster = new ReplicaCluster(['data', 'wal'])
  cluster.onTick = () => assert.is(cluster.row('data').spec.node, cluster.row('wal').spec.node)
  move(cluster, 'birch')
  await untilReady(cluster)
  assert.equal(cluster.sides('birch', 'move'), ['first'])
  await cluster.pass(2_000 - (cluster.clock.wallMs() % 1_000))
  assert.is(cluster.row().spec.node, id('ash'), 'the move waits for the pod')
  cluster.write('ash', 'last')
  cluster.runPods()
  await cluster.pass(800)
  assert.equal(
    [cluster.row().spec.node, cluster.live('birch'), cluster.live('birch', 'wal')],
    [id('birch'), 'last', 'last'],
  )
  await cluster.until('the removal of the old files', () => cluster.live('ash') === null)
  assert.equal([cluster.sides('ash'), cluster.sides('birch')], [[], []])
})

test('a failed pre-copy leaves the pod running, shows its error, and is retried', async () => {
  const cluster = new ReplicaCluster()
  cluster.fetchImages = () => Promise.reject(new Error('the registry is down'))
  move(cluster, 'birch')
  await cluster.pass(5_000)
  cluster.runPods()
  assert.equal(
    [cluster.status().move?.error, cluster.world.running('db').length],
    ['the registry is down', 1],
  )
  cluster.fetchImages = async () => undefined
  await untilReady(cluster)
  assert.is(cluster.status().move?.error, undefined)
})

test('a move that is cancelled and repeated at any point loses no write', async () => {
  for (let ticks = 0; ticks < 14; ticks++) {
    const cluster = new ReplicaCluster()
    move(cluster, 'birch')
    await untilReady(cluster)
    cluster.runPods()
    for (let tick = 0; tick < ticks; tick++) await cluster.tick()
    if (cluster.row().spec.node === id('birch')) continue
    move(cluster, null)
    cluster.write('ash', 'second')
    move(cluster, 'birch')
    await untilOn(cluster, 'birch')
    await cluster.pass(500)
    assert.equal([cluster.live('birch'), cluster.sides('birch')], ['second', []], `after ${ticks} ticks`)
  }
})

test('a move resumes wherever its target is killed', async () => {
  for (let ticks = 0; ticks < 14; ticks++) {
    const cluster = new ReplicaCluster()
    move(cluster, 'birch')
    await untilReady(cluster)
    cluster.write('ash', 'last')
    cluster.runPods()
    for (let tick = 0; tick < ticks; tick++) await cluster.tick()
    cluster.kill('birch')
    cluster.start('birch')
    await untilOn(cluster, 'birch')
    assert.is(cluster.live('birch'), 'last')
  }
})

test('a cancelled move leaves nothing on its target, even if that was down', async () => {
  const cluster = new ReplicaCluster()
  move(cluster, 'birch')
  await untilReady(cluster)
  cluster.kill('birch')
  move(cluster, null)
  cluster.start('birch')
  await cluster.until('the clean-up', () => cluster.sides('birch').length === 0)
  assert.is(cluster.live('ash'), 'first')
})

test('a move sets aside files of unknown origin that it finds on its target', async () => {
  const cluster = new ReplicaCluster()
  cluster.write('birch', 'unknown')
  move(cluster, 'birch')
  await untilReady(cluster)
  cluster.runPods()
  await untilOn(cluster, 'birch')
  assert.equal([cluster.live('birch'), cluster.sides('birch', 'aside-')], ['first', ['unknown']])
})

test('a cluster with an earlier version moves a volume as a tar archive', async () => {
  const cluster = new ReplicaCluster(['data'], { protocol: 4 })
  cluster.world.ok({
    type: 'object/Put',
    spec: { ...cluster.row().spec, movingTo: id('birch') },
    checkIndex: null,
  })
  cluster.runPods()
  await untilOn(cluster, 'birch')
  assert.equal([cluster.live('birch'), cluster.disks.birch.ledger], ['first', ''])
})

test('a move whose final transfer keeps failing is cancelled, and the pod resumes on its files', async () => {
  const cluster = new ReplicaCluster(['data', 'wal'])
  move(cluster, 'birch')
  await untilReady(cluster)
  // The source stays alive in the state, as when only the target cannot reach it.
  cluster.kill('ash')
  cluster.runPods()
  await cluster.until('the first failure', () => cluster.status().move?.error !== undefined)
  await cluster.pass(50_000)
  assert.is(cluster.row().spec.movingTo, id('birch'), 'a short fault does not cancel the move')
  await cluster.until('the cancellation', () => cluster.status().move === undefined)
  cluster.runPods()
  assert.equal(
    [cluster.world.running('db').map(({ node }) => node), cluster.live('ash'), cluster.status('wal').move],
    [[id('ash')], 'first', undefined],
  )
  const event = cluster.world.events.find(({ verb }) => verb === 'staying')
  assert.match(event?.text ?? '', /its move to birch kept failing, and was cancelled: .*ash/)
})

test.run()
