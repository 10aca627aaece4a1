/** Promotion and restore: fencing, the loss bound, and failures between their steps. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { findLastCopies, restoreState, snapshotOf } from '../../../../scheduler/index.ts'
import { id, serialiseTables } from '../fixtures.ts'
import { AUTOMATIC, mountsOf, VolumeWorld } from './volume-world.ts'

test('a volume fails over once its pod is fenced, and the pod starts once the copy is activated', () => {
  const world = VolumeWorld.of().copy()
  const [standby] = world.standbys()
  world.verdict('ash', 'dead').control().settle()
  assert.match(world.explanation(), `the copy on ${standby} is promoted 18.2 s after the loss`)
  world.refused({ ...world.promotion(), isForced: true }, 'E_CONFLICT')
  world.fence('ash').control().settle()
  assert.equal([world.owner(), world.writers(), world.status().epoch], [standby, [], 1])
  assert.match(world.explanation(), `node ${standby} activates the promoted copy`)
  assert.is(world.status().formerOwners, undefined, 'ash must keep its files until the activation')
  assert.equal(world.activate().writers(), [standby])
  assert.equal(world.status().formerOwners, [id('ash')])
  assert.match(world.events.find(({ verb }) => verb === 'promoted')!.text, 'automatically: at most 18.2 s')
  assert.is(serialiseTables(restoreState(snapshotOf(world.state))), serialiseTables(world.state))
})

test('the loss counts until the lease has expired, and beyond maxDataLoss only a user promotes', () => {
  const world = VolumeWorld.of().copy()
  world.wait(45_000)
  world.fail('ash')
  assert.is(world.owner(), 'ash')
  assert.match(world.explanation(), /may lose 63.2 s of writes.*tutti volume promote data/)
  world.refused({ ...world.promotion(), isAutomatic: true }, 'E_CONFLICT')
  assert.is(world.ok(world.promotion()).activate().writers().length, 1)
})

test('a late verdict, as after a stall or the loss of a zone, does not count as lost writes', () => {
  const world = VolumeWorld.of().copy()
  const heardAtMs = world.nowMs
  world.wait(120_000)
  world.ok({ type: 'node/Verdict', id: id('ash'), state: 'dead', reason: '', heardAtMs })
  assert.is.not(world.fence('ash').control().owner(), 'ash')
  assert.is(world.verdict('ash', 'alive').node('ash').heardAtMs, undefined)
})

test('nothing is promoted automatically without consent, a need, or a node for the pod', () => {
  const cases: readonly (readonly [string, (world: VolumeWorld) => unknown])[] = [
    ['without maxDataLoss', world => world.deploy({ replicas: 2 })],
    ['replaceAfter: never', world => world.deploy(AUTOMATIC, { unreachable: { replaceAfterMs: null } })],
    ['is drained', world => world.ok({ type: 'node/Drain', id: id(world.standbys()[0]!) })],
    ['is dead too', world => world.verdict(world.standbys()[0]!, 'dead')],
    ['no running workload', world => world.verdict('ash', 'dead').ok({ type: 'workload/Stop', name: 'db' })],
  ]
  for (const [reason, prepare] of cases) {
    const world = VolumeWorld.of().copy()
    prepare(world)
    assert.is(world.fail('ash').owner(), 'ash', reason)
    assert.match(world.explanation(), reason)
  }
})

test('the newest copy is promoted, and a late report of another is rejected', () => {
  const world = VolumeWorld.of({ ...AUTOMATIC, replicas: 3 }).copy('birch')
  const older = world.promotion('birch')
  world.wait(1)
  world.copy('birch').wait(1)
  world.copy('cedar').verdict('ash', 'dead').fence('ash').refused(older, 'E_CONFLICT')
  const volumes = world.refs()
  assert.is(world.control().owner(), 'cedar')
  const copy = { id: 'late', asOfMs: world.nowMs }
  world.refused({ type: 'volume/ReportCopy', volumes, node: id('birch'), copy }, 'E_CONFLICT')
})

test('a node that returns before the promotion keeps its volume, and its next outage is fenced again', () => {
  const world = VolumeWorld.of().copy().verdict('ash', 'dead').fence('ash')
  const promotion = world.promotion()
  world.verdict('ash', 'alive').refused(promotion, 'E_CONFLICT')
  world.verdict('ash', 'dead').refused(promotion, 'E_CONFLICT')
})

test('a node that returns after the promotion gets no role until it has set its files aside', () => {
  const world = VolumeWorld.of(AUTOMATIC, ['ash', 'birch']).copy().fail('ash')
  assert.equal(world.verdict('ash', 'alive').control().activate().control().writers(), ['birch'])
  assert.equal(world.standbys(), [])
  world.refused({ type: 'volume/Move', volumes: world.refs(), to: id('ash') }, 'E_CONFLICT')
  const { createdIndex } = world.row()
  const report = {
    type: 'volume/ReportAside',
    name: 'data',
    createdIndex,
    node: id('ash'),
    added: 'aside-1',
  } as const
  world.refused({ ...report, clearedEpoch: 0 }, 'E_CONFLICT')
  assert.equal(
    world
      .ok({ ...report, clearedEpoch: 1 })
      .control()
      .standbys(),
    ['ash'],
  )
  assert.ok(world.eventVerbs('volume/data').includes('set-aside'), 'an event names the files')
})

test('if the promoted node dies before the activation, the next standby is promoted', () => {
  const world = VolumeWorld.of({ ...AUTOMATIC, replicas: 3 }).copy('birch')
  world.wait(1)
  world.copy('cedar').fail('ash').wait(600_000)
  assert.equal(world.fail('cedar').activate().writers(), ['birch'])
  assert.equal(world.status().formerOwners, [id('cedar'), id('ash')])
})

test('if the promoted node dies before the activation and the old one returns, the promotion is reversed', () => {
  const world = VolumeWorld.of(AUTOMATIC, ['ash', 'birch']).copy().fail('ash').fail('birch')
  const late = { type: 'volume/Activated', volumes: world.refs(), node: id('birch') } as const
  world.wait(1)
  assert.equal(world.verdict('ash', 'alive').control().settle().writers(), ['ash'])
  assert.equal(world.status().formerOwners, [id('birch')])
  world.refused(late, 'E_CONFLICT')
})

test('a forced promotion stops the pods of a live node first, and is never reversed', () => {
  const world = VolumeWorld.of().copy()
  const [standby] = world.standbys()
  world.refused(world.promotion(), 'E_CONFLICT')
  world.ok({ ...world.promotion(), isForced: true })
  const activated = { type: 'volume/Activated', volumes: world.refs(), node: id(standby!) } as const
  world.refused(activated, 'E_CONFLICT')
  assert.is(
    world
      .ok({ ...activated, error: 'no space' })
      .control()
      .owner(),
    standby,
  )
  assert.equal(world.fail('ash').writers(), [], 'a pod whose node dies while it stops is fenced')
  assert.equal(world.activate().writers(), [standby])
})

test('a pod without a lease is replaced when its volume gets replicas, and blocks a failover until then', () => {
  const world = VolumeWorld.of(null)
  assert.is(world.slot('db.1').lease, undefined)
  assert.equal(world.deploy(AUTOMATIC).settle().slot('db.1').lease, { stopAfterMs: 10_000, graceMs: 2_000 })
  const early = VolumeWorld.of(null).deploy(AUTOMATIC).control().copy().fail('ash')
  assert.match(early.explanation(), /db.1 has no lease.*tutti volume promote data --force/)
  early.refused(early.promotion(), 'E_CONFLICT')
  assert.is.not(
    early
      .ok({ ...early.promotion(), isForced: true })
      .activate()
      .writers()[0],
    'ash',
  )
})

test('volumes of one pod are promoted together, and only from a copy of all', () => {
  const world = VolumeWorld.of().copy()
  world
    .deploy(AUTOMATIC, {}, { mounts: mountsOf('data', 'wal') })
    .settle()
    .control()
  assert.equal(world.standbys('wal'), world.standbys())
  world.fail('ash').refused(world.promotion(), 'E_CONFLICT')
  world.refused({ ...world.promotion(), volumes: world.refs().slice(0, 1) }, 'E_CONFLICT')
  world.verdict('ash', 'alive').wait(1)
  world.copy().fail('ash')
  assert.equal(world.activate().writers(), [world.owner('wal')])
  assert.is.not(world.owner('wal'), 'ash')
})

test('the copy of a removed node’s volume is kept, and no client can replace it with an empty volume', () => {
  const world = VolumeWorld.of().copy().verdict('ash', 'dead')
  const [standby] = world.standbys()
  assert.equal(findLastCopies(world.state, id(standby!)), ['data'])
  world
    .ok({ type: 'node/Leave', id: id('ash') })
    .fence('ash')
    .deploy(null)
    .control()
    .settle()
  assert.match(world.explanation(), 'tutti volume promote data')
  world.refused({ type: 'volume/SetStandbys', volumes: world.refs(), standbys: [] }, 'E_CONFLICT')
  world.refused(
    { type: 'object/Put', spec: { ...world.row().spec, node: id('cedar') }, checkIndex: null },
    'E_CONFLICT',
  )
  assert.equal(world.ok(world.promotion()).activate().writers(), [standby])
})

test('a stale client write cannot undo a promotion, and a current one keeps the status', () => {
  const world = VolumeWorld.of().copy()
  const { spec } = world.row()
  world.fail('ash').activate().verdict('ash', 'alive')
  world.refused({ type: 'object/Put', spec, checkIndex: null }, 'E_CONFLICT')
  const status = world.status()
  world.ok({ type: 'object/Put', spec: { ...spec, node: null, bytes: 5 }, checkIndex: null })
  assert.equal(world.status(), status)
})

test('a restore on another node requires force without a lease, and invalidates the standby copies', () => {
  const plain = VolumeWorld.of(null).fail('ash')
  const restore = { type: 'volume/Restore', id: 'r1', node: id('cedar'), volumes: plain.refs() } as const
  plain.refused(restore, 'E_CONFLICT')
  assert.equal(
    plain
      .ok({ ...restore, isForced: true })
      .settle()
      .activate()
      .writers(),
    ['cedar'],
  )
  const world = VolumeWorld.of().copy()
  const added = { name: 'clone', createdIndex: 0, owner: null, epoch: 0 }
  world.ok({ ...restore, node: id('ash'), volumes: [...world.refs(), added] }).settle()
  assert.equal([world.writers(), world.status('clone').pending?.type], [[], 'restore'])
  assert.equal(
    world
      .activate()
      .status()
      .standbys.map(({ copy }) => copy),
    [undefined],
  )
  assert.is(world.status().formerOwners, undefined)
})

test.run()
