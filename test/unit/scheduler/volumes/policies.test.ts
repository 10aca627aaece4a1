/** Volume policies: their validation, their protocol, and how they get from workloads to volumes. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { newPartOf, type VolumePolicy, validateSpec } from '../../../../scheduler/index.ts'
import { spec } from '../fixtures.ts'
import { AUTOMATIC, mountsOf, VolumeWorld } from './volume-world.ts'

const BACKUP = { backup: { schedule: '0 3 * * *', keep: { daily: 7 } } }

const specWith = (policy: VolumePolicy, facts: Parameters<typeof spec>[0] = {}) =>
  spec({ volumePolicies: [{ volume: 'data', policy }], ...facts }, { mounts: mountsOf('data') })

test('a policy that could never take effect is rejected', () => {
  const cases = [
    [specWith({ replicas: 2, maxDataLossMs: 30_000 }), 'must be at least 34 s'],
    [specWith(AUTOMATIC, { unreachable: { stopAfterMs: 60_000 } }), 'must be at least 97 s'],
    [specWith({ maxDataLossMs: 60_000 }), 'requires replicas of 2 or more'],
    [specWith({ replicas: 2 }, { kind: 'global' }), 'not for global workloads'],
    [specWith({ backup: { ...BACKUP.backup, keep: { last: 0 } } }), 'at least one backup'],
    [spec({ volumePolicies: [{ volume: 'data', policy: BACKUP }] }), 'no container mounts'],
  ] as const
  for (const [one, message] of cases) assert.match(validateSpec(one)[0]!.message, message)
  assert.equal(validateSpec(specWith({ replicas: 2, copyEveryMs: 5_000, maxDataLossMs: 30_000 })), [])
})

test('a shared volume can have no policy', () => {
  const world = new VolumeWorld().init('ash')
  const volume = { type: 'volume', name: 'data', node: null, shared: true } as const
  world.refused({ type: 'object/Put', spec: { ...volume, policy: BACKUP }, checkIndex: 0 }, 'E_INVALID')
  world.ok({ type: 'object/Put', spec: volume, checkIndex: 0 })
  world.refused({ type: 'workload/Apply', spec: specWith(BACKUP), checkIndex: 0 }, 'E_INVALID')
})

test('policies and volume commands require protocol 5', () => {
  const volume = { type: 'volume', name: 'data', node: null, policy: BACKUP }
  assert.is(newPartOf({ type: 'workload/Apply', spec: specWith(BACKUP) })?.protocol, 5)
  assert.is(newPartOf({ type: 'object/Put', spec: volume })?.protocol, 5)
  assert.is(newPartOf({ type: 'volume/Move' })?.protocol, 5)
})

test('a new schedule restarts nothing, and the policy outlives a rollback and its workload', () => {
  const world = VolumeWorld.of(null).deploy(null, {}, { image: 'v2' }).settle()
  const { id } = world.slot('db.1')
  assert.is(world.deploy(BACKUP, {}, { image: 'v2' }).settle().slot('db.1').id, id)
  world.ok({ type: 'workload/Rollback', name: 'db', version: null }).settle()
  assert.equal(world.state.workloads.get('db')!.spec.volumePolicies, [{ volume: 'data', policy: BACKUP }])
  assert.equal(world.ok({ type: 'workload/Remove', name: 'db' }).row().spec.policy, BACKUP)
})

test('a workload clears only a policy that it has set, and that no other workload declares', () => {
  const world = VolumeWorld.of(BACKUP).deploy(BACKUP, { name: 'other' })
  assert.equal(world.deploy(null).row().spec.policy, BACKUP)
  assert.is(world.deploy(null, { name: 'other' }).row().spec.policy, undefined)
  world
    .deploy(BACKUP)
    .ok({ type: 'object/Put', spec: { ...world.row().spec, policy: AUTOMATIC }, checkIndex: null })
  assert.equal(world.deploy(null).row().spec.policy, AUTOMATIC)
})

test('each slot’s volume is created with the policy, and its first pod has a lease', () => {
  const source = { volume: 'data', perSlot: true } as const
  const world = new VolumeWorld().init('ash', 'birch')
  const deploy = (policy: VolumePolicy) =>
    world.apply(
      { name: 'db', count: 2, volumePolicies: [{ ...source, policy }] },
      { mounts: [{ path: '/d', source }] },
    )
  deploy(AUTOMATIC).settle().control()
  for (const slot of ['db.1', 'db.2']) {
    assert.ok(world.slot(slot).lease, `${slot} has a lease`)
    assert.is(world.standbys(`data-${slot}`).length, 1)
  }
  assert.equal(deploy(BACKUP).row('data-db.2').spec.policy, BACKUP)
})

test.run()
