/** The choice of standbys, their reports, and alerts. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { constraint, id, spec } from '../fixtures.ts'
import { AUTOMATIC, HOUR_MS, VolumeWorld } from './volume-world.ts'

const zoned = (zones: Readonly<Record<string, string>>): VolumeWorld => {
  const world = VolumeWorld.of(null, Object.keys(zones))
  for (const [name, zone] of Object.entries(zones))
    world.ok({ type: 'node/Set', id: id(name), labels: { zone } })
  return world
}

test('a standby is in another zone, on a node that the constraints allow', () => {
  const world = zoned({ ash: 'a', birch: 'a', cedar: 'b', dogwood: 'c' })
  const place = { ...spec().place, constraints: [constraint('zone', '!=', 'b')] }
  assert.equal(world.deploy(AUTOMATIC, { place }).settle().control().standbys(), ['dogwood'])
})

test('a node with capacity for the pod is preferred, but a copy without is better than none', () => {
  const world = new VolumeWorld().init('ash').join('birch', { capacity: { cpuMillis: 100, memoryBytes: 1 } })
  world.create('data').deploy(AUTOMATIC, {}, { resources: { cpuMillis: 1_000, memoryBytes: 0 } })
  assert.equal(world.settle().control().copy().standbys(), ['birch'])
  assert.match(world.status().standbyProblem!, 'birch has too little free capacity')
  assert.equal(world.join('cedar').control().copy('cedar').control().standbys(), ['cedar'])
  assert.is(world.status().standbyProblem, undefined)
})

test('a standby stays when nodes join, and when its daemon restarts', () => {
  const world = VolumeWorld.of(AUTOMATIC, ['ash', 'birch'])
  for (const name of ['cedar', 'dogwood', 'elm']) world.join(name)
  world.ok({ type: 'node/Stop', id: id('birch'), keepPodsMs: 60_000 })
  assert.equal(world.control().standbys(), ['birch'])
})

test('a dead standby is dropped only when its successor has a copy', () => {
  const world = VolumeWorld.of(AUTOMATIC, ['ash', 'birch']).copy().join('cedar')
  assert.equal(world.verdict('birch', 'dead').control().standbys(), ['birch', 'cedar'])
  assert.equal(world.copy('cedar').control().standbys(), ['cedar'])
})

test('a standby that keeps failing retains its copy, causes one event, and is replaced', () => {
  const world = VolumeWorld.of(AUTOMATIC, ['ash', 'birch']).copy().join('cedar')
  for (const error of ['no space', 'still no space']) {
    world.ok({ type: 'volume/ReportCopy', volumes: world.refs(), node: id('birch'), error })
    world.wait(200_000)
  }
  assert.is(world.control().status().standbys[0]!.copy?.id, 'c1')
  assert.equal(world.copy('cedar').control().standbys(), ['cedar'])
  assert.equal(world.eventVerbs('volume/data').slice(-7), [
    'copied',
    'copy-failed',
    'standbys',
    'copy-stale',
    'copied',
    'standbys',
    'copied',
  ])
})

test('reports are no modification, and those that are older or for an earlier volume of the name are rejected', () => {
  const world = VolumeWorld.of()
  const { modifiedIndex, spec: volume } = world.row()
  const report = { type: 'volume/ReportCopy', volumes: world.refs(), node: id(world.standbys()[0]!) } as const
  assert.is(world.copy().row().modifiedIndex, modifiedIndex)
  world.refused({ ...report, copy: { id: 'old', asOfMs: world.nowMs - 1 } }, 'E_CONFLICT')
  world.ok({ type: 'workload/Remove', name: 'db' }).settle()
  world.ok({ type: 'object/Remove', key: 'volume/data', checkIndex: null })
  world.ok({ type: 'object/Put', spec: volume, checkIndex: 0 }).control()
  world.refused({ ...report, copy: { id: 'new', asOfMs: world.nowMs + 1 } }, 'E_CONFLICT')
})

test('too few nodes are reported, and standbys go when the policy does', () => {
  const world = VolumeWorld.of({ replicas: 3 }, ['ash', 'birch']).copy()
  assert.is(world.status().standbyProblem, 'only 2 of 3 replicas have a node: the cluster has no other node')
  assert.equal(world.deploy(null).control().status(), { epoch: 0, standbys: [] })
})

test('a backup is overdue an hour after its time, until one succeeds', () => {
  const world = VolumeWorld.of({ backup: { schedule: '0 * * * *', keep: { last: 1 } } })
  const report = {
    type: 'volume/BackedUp',
    name: 'data',
    createdIndex: world.row().createdIndex,
    node: id('ash'),
  } as const
  world.wait(2 * HOUR_MS)
  assert.is(world.control().status().backup!.isOverdue, undefined)
  world.ok({ ...report, failure: { atMs: world.nowMs, code: 'E_DISK_FULL', message: 'full' } }).wait(1)
  assert.is(world.control().status().backup!.isOverdue, true)
  world.ok({ ...report, last: { id: 'b1', atMs: world.nowMs, bytes: 1, addedBytes: 1 } }).control()
  assert.equal(Object.keys(world.status().backup!).sort(), ['last', 'repositories', 'sinceMs'])
  assert.equal(world.eventVerbs('volume/data').slice(-3), ['backup-failed', 'backup-overdue', 'backed-up'])
})

test('a pod whose volume has only a backup left is pointed to it, not to the removal of the volume', () => {
  const world = VolumeWorld.of({ backup: { schedule: '0 * * * *', keep: { last: 1 } } })
  const last = { id: 'b1', atMs: world.nowMs, bytes: 1, addedBytes: 1 }
  const { createdIndex } = world.row()
  world.ok({ type: 'volume/BackedUp', name: 'data', createdIndex, node: id('ash'), last })
  world.ok({ type: 'node/Leave', id: id('ash') }).settle()
  const [workload] = world.state.workloads.values()
  assert.match(
    JSON.stringify(workload!.pending),
    'has left the cluster: it waits for the restore of a backup',
  )
})

test.run()
