/** The last copy of a volume's files survives a lost disk, a restore, a wrong clock and a recovery of the cluster. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { id } from '../scheduler/fixtures.ts'
import { type Name, ReplicaCluster } from './replica-cluster.ts'

const withStandby = async (volumes?: readonly string[]): Promise<ReplicaCluster> => {
  const cluster = new ReplicaCluster(volumes)
  await cluster.addStandby('birch')
  return cluster
}

const lose = (cluster: ReplicaCluster, name: Name): void => {
  cluster.kill(name)
  cluster.world.verdict(name, 'dead')
}

const untilDecided = (cluster: ReplicaCluster): Promise<void> =>
  cluster.until('the outcome of the activation', () => {
    const { pending } = cluster.status()
    return pending === undefined || pending.error !== undefined
  })

const restoreOn = async (cluster: ReplicaCluster, name: Name): Promise<void> => {
  cluster.disks[name].sides.set('data restore-r1', Buffer.from('backup'))
  cluster.world.ok({
    type: 'volume/Restore',
    volumes: cluster.refs,
    id: 'r1',
    node: id(name),
    isForced: true,
  })
  cluster.runPods()
  await untilDecided(cluster)
}

/** Gives the volume a schedule and one backup, which reads the files as a real one does. */
const backUp = async (cluster: ReplicaCluster): Promise<void> => {
  const { spec, createdIndex } = cluster.row()
  const policy = { backup: { schedule: '0 3 * * *', keep: { daily: 7 } } }
  cluster.world.ok({ type: 'object/Put', spec: { ...spec, policy }, checkIndex: null })
  await Promise.all([cluster.services.get('ash')!.checkSource(['data']), cluster.pass(200)])
  const last = { id: '11111111', atMs: cluster.world.nowMs, bytes: 5, addedBytes: 5 }
  cluster.world.ok({ type: 'volume/BackedUp', name: 'data', createdIndex, node: id('ash'), last })
}

test('a restore sets the standby copy aside if the node with the replaced files is dead', async () => {
  for (const node of ['birch', 'cedar'] as const) {
    const cluster = await withStandby()
    lose(cluster, 'ash')
    await restoreOn(cluster, node)
    await cluster.pass(1_000)
    assert.equal([cluster.live(node), cluster.sides('birch', 'aside-')], ['backup', ['first']])
    assert.is(cluster.status().setAside?.[0]?.node, id('birch'))
  }
})

test('a restore sets the standby copy aside if a node that is alive has lost the replaced files', async () => {
  for (const node of ['ash', 'birch', 'cedar'] as const) {
    const cluster = await withStandby()
    cluster.disks.ash.live.clear()
    cluster.disks.ash.sides.set('data aside-19700101T000000Z', Buffer.from('unrelated'))
    await restoreOn(cluster, node)
    await cluster.pass(1_000)
    assert.equal([cluster.live(node), cluster.sides('birch', 'aside-')], ['backup', ['first']], node)
  }
})

test('a restore keeps no standby copy if the replaced files are set aside on their node', async () => {
  for (const node of ['ash', 'cedar'] as const) {
    const cluster = await withStandby()
    await restoreOn(cluster, node)
    await cluster.until('the next copy', () => cluster.copy('birch') === 'backup')
    await cluster.until('the replaced files', () => cluster.status().setAside !== undefined)
    assert.equal([cluster.sides('ash', 'aside-'), cluster.sides('birch', 'aside-')], [['first'], []], node)
  }
})

test('a cluster that was restored from an earlier state promotes the newest copy, wherever the node is killed', async () => {
  for (const ticks of [0, 2, 4, 6]) {
    const cluster = await withStandby(['data', 'wal'])
    const { index } = cluster.world.state
    for (const text of ['second', 'third', 'fourth']) {
      cluster.write('ash', text)
      cluster.kill('birch')
      cluster.start('birch')
      await cluster.until('the next copy', () => cluster.copy('birch') === text)
    }
    cluster.kill('ash')
    cluster.restoreState(index)
    cluster.world.verdict('ash', 'dead')
    cluster.promote('birch')
    for (let tick = 0; tick < ticks; tick++) await cluster.tick()
    cluster.kill('birch')
    cluster.start('birch')
    await untilDecided(cluster)
    assert.equal([cluster.live('birch'), cluster.live('birch', 'wal')], ['fourth', 'fourth'])
  }
})

test('a promotion that repeats the epoch of a forgotten one does not start on an empty volume', async () => {
  const cluster = await withStandby()
  const { index } = cluster.world.state
  lose(cluster, 'ash')
  cluster.promote('birch')
  await untilDecided(cluster)
  cluster.restoreState(index)
  cluster.world.verdict('ash', 'dead')
  await cluster.until('the diverged files', () => cluster.status().setAside !== undefined)
  cluster.promote('birch')
  await untilDecided(cluster)
  assert.match(cluster.status().pending?.error ?? '', 'no longer on the disk')
  assert.equal(cluster.sides('birch', 'aside-'), ['first'])
})

test('the copy of a volume that a restored cluster has forgotten survives a new volume of that name', async () => {
  const cluster = await withStandby()
  cluster.kill('ash')
  cluster.restoreState(cluster.row().createdIndex - 1)
  await cluster.pass(500)
  cluster.world.ok({
    type: 'object/Put',
    spec: { type: 'volume', name: 'data', node: id('cedar') },
    checkIndex: 0,
  })
  cluster.write('cedar', 'new')
  await cluster.addStandby('birch')
  assert.equal(cluster.sides('birch', 'aside-'), ['first'])
})

test("a copy is not dated later than the standby's clock, which would hide its age", async () => {
  const cluster = new ReplicaCluster()
  cluster.kill('ash')
  cluster.start('ash', { aheadMs: 3_600_000 })
  await cluster.addStandby('birch')
  assert.ok(cluster.status().standbys[0]!.copy!.asOfMs <= cluster.clock.wallMs(), 'the copy is from the past')
})

test('a volume with backups neither starts nor moves empty after the loss of its disk', async () => {
  const cluster = new ReplicaCluster()
  await backUp(cluster)
  assert.is(await cluster.tryStart('ash'), null)
  cluster.disks.ash.live.clear()
  cluster.world.ok({ type: 'volume/Move', volumes: cluster.refs, to: id('birch') })
  await cluster.pass(1_000)
  assert.match(cluster.status().move?.error ?? '', 'missing')
  assert.match((await cluster.tryStart('ash')) ?? '', 'tutti volume restore data')
})

test('a forced move starts empty, also on a node that once had the files', async () => {
  const cluster = new ReplicaCluster()
  await backUp(cluster)
  cluster.world.ok({ type: 'volume/Move', volumes: cluster.refs, to: id('birch') })
  await cluster.until('the pre-copy', () => cluster.row().spec.movingTo !== undefined)
  cluster.runPods()
  await cluster.until('the removal of the old files', () => cluster.live('ash') === null)
  cluster.kill('birch')
  cluster.world.ok({ type: 'node/Leave', id: id('birch') })
  cluster.world.ok({ type: 'object/Put', spec: { ...cluster.row().spec, node: id('ash') }, checkIndex: null })
  await Promise.all([cluster.services.get('ash')!.checkSource(['data']), cluster.pass(200)])
  assert.is(await cluster.tryStart('ash'), null)
})

test.run()
