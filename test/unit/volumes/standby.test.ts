/** Standby copies, promotion and restore in place. No crash, delay or outdated replica may cost a complete copy. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Command } from '../../../scheduler/index.ts'
import { TORN } from '../../simulation/world/volume-files.ts'
import { id } from '../scheduler/fixtures.ts'
import { type Name, ReplicaCluster } from './replica-cluster.ts'

/** The number of ticks after which a crash is tried. A round, an activation and a clean-up each take fewer. */
const CRASH_POINTS = 24

const withStandby = async (volumes?: readonly string[]): Promise<ReplicaCluster> => {
  const cluster = new ReplicaCluster(volumes)
  await cluster.addStandby('birch')
  return cluster
}

const requireIntactCopy = (cluster: ReplicaCluster): void => {
  cluster.onTick = () => {
    const copies = new Set(cluster.volumes.map(volume => cluster.copy('birch', volume)))
    assert.ok(
      copies.size === 1 && !copies.has(TORN.toString()) && !copies.has(null),
      `the log names ${[...copies]}`,
    )
  }
}

const failOver = async (cluster: ReplicaCluster, from: Name, to: Name): Promise<void> => {
  cluster.kill(from)
  cluster.world.verdict(from, 'dead')
  cluster.promote(to)
  await cluster.until('the activation', () => cluster.status().pending === undefined)
}

test('the copy of a group that the log names is intact wherever a round is killed', async () => {
  for (const victim of ['ash', 'birch'] as const) {
    const cluster = await withStandby(['data', 'wal'])
    requireIntactCopy(cluster)
    for (let ticks = 0; ticks < CRASH_POINTS; ticks++) {
      cluster.write('ash', `write ${ticks}`)
      // A restarted standby begins a round at once.
      cluster.kill('birch')
      cluster.start('birch')
      for (let tick = 0; tick < ticks; tick++) await cluster.tick()
      cluster.kill(victim)
      await cluster.tick()
      cluster.start(victim)
      await cluster.until('the next copy', () => cluster.copy('birch') === `write ${ticks}`)
    }
    assert.is(cluster.sides('birch').length, 2, 'two sides are enough')
  }
})

test('a copy whose report has an unknown outcome stays intact, because the report may still commit', async () => {
  const cluster = await withStandby()
  const delayed: Command[] = []
  cluster.intercept = command =>
    command.type === 'volume/ReportCopy' && command.copy !== undefined && delayed.push(command) > 0
  cluster.write('ash', 'second')
  await cluster.until('a report', () => delayed.length > 0)
  cluster.write('ash', 'third')
  cluster.kill('birch')
  cluster.start('birch')
  await cluster.pass(20_000)
  assert.equal(cluster.sides('birch'), ['first', 'second'])
  cluster.intercept = () => false
  requireIntactCopy(cluster)
  await cluster.until('the next copy', () => cluster.copy('birch') === 'third')
  await cluster.until('the reuse of the side', () => cluster.sides('birch').includes(TORN.toString()))
  assert.is(cluster.world.do(delayed[0]!).ok, false, 'a late duplicate is rejected')
})

test('a promotion activates the copy of the whole group wherever its node is killed', async () => {
  for (let ticks = 0; ticks < CRASH_POINTS; ticks++) {
    const cluster = await withStandby(['data', 'wal'])
    cluster.kill('ash')
    cluster.world.verdict('ash', 'dead')
    cluster.promote('birch')
    assert.match((await cluster.tryStart('birch')) ?? '', 'being replaced')
    for (let tick = 0; tick < ticks; tick++) await cluster.tick()
    cluster.kill('birch')
    cluster.start('birch')
    await cluster.until('the activation', () => cluster.status().pending === undefined)
    assert.equal([cluster.live('birch'), cluster.live('birch', 'wal')], ['first', 'first'])
    assert.is(await cluster.tryStart('birch'), null)
  }
})

test('a copy that has vanished is not activated, and the previous node keeps its files for a reversal', async () => {
  const cluster = await withStandby()
  cluster.disks.birch.sides.clear()
  cluster.promote('birch')
  cluster.runPods()
  await cluster.until('the error', () => cluster.status().pending?.error !== undefined)
  await cluster.pass(35_000)
  assert.equal([cluster.live('ash'), cluster.live('birch')], ['first', null])
  cluster.world.ok({ type: 'volume/Revert', volumes: cluster.refs })
  await cluster.until('the clean-up', () => cluster.status().formerOwners === undefined)
  assert.equal([cluster.live('ash'), cluster.sides('ash')], ['first', []])
})

test('a node that returns with an outdated replica serves nothing, and sets its diverged files aside', async () => {
  const cluster = await withStandby()
  const fromIndex = cluster.world.state.index
  cluster.write('ash', 'diverged')
  await failOver(cluster, 'ash', 'birch')
  cluster.world.verdict('ash', 'alive')
  cluster.start('ash', { fromIndex })
  const ash = cluster.services.get('ash')!
  const copying = ash.authorize({
    from: id('birch'),
    names: ['data'],
    source: 'capture',
    purpose: { type: 'copy' },
  })
  const refusals = Promise.all(
    [copying, ash.checkSource(['data'])].map(each => each.catch(thrown => thrown.code)),
  )
  await cluster.until('the report', () => cluster.status().formerOwners === undefined)
  assert.equal(await refusals, ['E_CONFLICT', 'E_CONFLICT'])
  assert.match((await cluster.tryStart('ash')) ?? '', 'on another node')
  assert.equal([cluster.live('ash'), cluster.sides('ash', 'aside-')], [null, ['diverged']])
  assert.equal(
    cluster.status().setAside?.map(({ node }) => node),
    [id('ash')],
  )
})

test('diverged files survive a crash at any point, and the return of the volume to their node', async () => {
  for (let ticks = 0; ticks < CRASH_POINTS; ticks += 2) {
    const cluster = await withStandby()
    cluster.write('ash', 'diverged')
    await failOver(cluster, 'ash', 'birch')
    cluster.write('birch', 'second')
    cluster.world.verdict('ash', 'alive')
    cluster.start('ash')
    for (let tick = 0; tick < ticks; tick++) await cluster.tick()
    cluster.kill('ash')
    cluster.start('ash')
    await cluster.until('the report', () => cluster.status().formerOwners === undefined)
    await cluster.addStandby('ash')
    await failOver(cluster, 'birch', 'ash')
    await cluster.pass(1_000)
    assert.equal([cluster.live('ash'), cluster.sides('ash')], ['second', ['diverged']])
  }
})

test('a replaced disk neither starts the pod nor overwrites the copy', async () => {
  const cluster = await withStandby()
  cluster.disks.ash.id = 'second'
  for (const replace of [() => cluster.disks.ash.live.clear(), () => cluster.write('ash', '')]) {
    replace()
    await cluster.pass(35_000)
    assert.match((await cluster.tryStart('ash')) ?? '', 'tutti volume promote data')
    assert.match(cluster.status().standbys[0]?.error ?? '', 'missing')
    assert.is(cluster.copy('birch'), 'first')
  }
  cluster.world.ok({ type: 'volume/SetStandbys', volumes: cluster.refs, standbys: [] })
  await cluster.pass(5_000)
  assert.equal(cluster.sides('birch'), ['first'], 'the last copy outlives its role')
})

test('a volume that its pod has emptied may start, but does not overwrite the copy', async () => {
  const cluster = await withStandby()
  cluster.write('ash', '')
  await cluster.until('the error', () => cluster.status().standbys[0]?.error !== undefined)
  assert.equal([await cluster.tryStart('ash'), cluster.copy('birch')], [null, 'first'])
})

test('copies are deleted when the standby is replaced, or the volume is removed while it is down', async () => {
  const cluster = await withStandby()
  await cluster.addStandby('cedar')
  await cluster.until('the removal on birch', () => cluster.sides('birch').length === 0)
  cluster.kill('cedar')
  cluster.world.ok({ type: 'workload/Remove', name: 'db' })
  cluster.runPods()
  cluster.world.ok({ type: 'object/Remove', key: 'volume/data', checkIndex: null })
  cluster.start('cedar')
  await cluster.pass(1_000)
  assert.equal([cluster.sides('cedar'), cluster.disks.cedar.ledger], [[], ''])
})

test('a restore in place waits for the pod to stop, and sets the replaced files aside', async () => {
  const cluster = new ReplicaCluster()
  cluster.disks.ash.sides.set('data restore-r1', Buffer.from('restored'))
  cluster.world.ok({ type: 'volume/Restore', volumes: cluster.refs, id: 'r1', node: id('ash') })
  await cluster.pass(2_000)
  assert.is(cluster.live('ash'), 'first')
  cluster.runPods()
  await cluster.until('the report', () => cluster.status().setAside !== undefined)
  assert.equal(
    [cluster.live('ash'), cluster.sides('ash'), cluster.status().pending],
    ['restored', ['first'], undefined],
  )
})

test.run()
