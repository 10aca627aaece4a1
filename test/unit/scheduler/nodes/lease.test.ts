/** The `unreachable` policy: when the slots of an unreachable node are rescheduled, and what users see until then. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { explain, silenceOfEndMs, type UnreachablePolicy } from '../../../../scheduler/index.ts'
import { id, World } from '../fixtures.ts'

const LEASE = { stopAfterMs: 20_000, graceMs: 10_000 }
const END_MS = silenceOfEndMs(LEASE)

/** Returns a cluster of three nodes, with `db.1` running on `ash`. */
const running = (unreachable: UnreachablePolicy, facts = {}): World => {
  const world = new World()
    .init('ash')
    .apply({ name: 'db', count: 1, unreachable, ...facts })
    .settle()
  return world.join('birch').join('cedar').settle()
}

const fence = (world: World, silentMs: number, name = 'ash') =>
  ({ type: 'node/Fence', id: id(name), sinceMs: world.node(name).stateChangedAtMs, silentMs }) as const

const nodeOf = (world: World): string | undefined => {
  const [pod, ...more] = world.live()
  assert.equal(more, [], 'the slot has one pod')
  return pod && world.state.nodes.get(pod.node)?.name
}

test('a pod with a lease is replaced only after its node has been unreachable for the whole fencing period', () => {
  const world = running({ stopAfterMs: 20_000 })
  assert.equal(world.live()[0]?.lease, LEASE)
  world.verdict('ash', 'dead').settle()
  assert.is(nodeOf(world), 'ash')
  world.ok(fence(world, END_MS - 1)).settle()
  assert.is(nodeOf(world), 'ash', 'one millisecond too early')
  world.ok(fence(world, END_MS)).settle()
  assert.is.not(nodeOf(world), 'ash')
})

test('the fencing period restarts when a node returns', () => {
  const world = running({ stopAfterMs: 20_000 }).verdict('ash', 'dead')
  const staleFence = fence(world, END_MS)
  world.ok(fence(world, END_MS - 1))
  world.nowMs += 1_000
  world.verdict('ash', 'alive')
  assert.is(world.node('ash').silentMs, undefined)
  world.refused(staleFence, 'E_CONFLICT')
  world.nowMs += 1_000
  world.verdict('ash', 'dead')
  world.refused(staleFence, 'E_CONFLICT')
  world.settle()
  assert.is(nodeOf(world), 'ash')
})

test('removing an unreachable node does not cut the wait for its leases short', () => {
  const world = running({ stopAfterMs: 20_000 }).verdict('ash', 'dead')
  world.ok({ type: 'node/Leave', id: id('ash') }).settle()
  assert.is(nodeOf(world), 'ash')
  world.ok(fence(world, END_MS)).settle()
  assert.is.not(nodeOf(world), 'ash')
})

test('apply rejects a plan that marks a pod as lost while it may still run', () => {
  const world = running({ stopAfterMs: 20_000 }).verdict('ash', 'dead')
  const lose = { type: 'lose', pod: world.live()[0]!.id, reason: 'ash is dead' } as const
  const plan = () =>
    ({ type: 'plan/Apply', plan: { basedOnIndex: world.state.index, changes: [lose] } }) as const
  world.refused(plan(), 'E_STALE_PLAN')
  world.ok(fence(world, END_MS)).ok(plan())
})

test('a drain stops a pod with a lease before its replacement starts, even with start-first', () => {
  const update = { parallelism: 1, order: 'start-first' } as const
  const world = running({ stopAfterMs: 20_000 }, { update })
  const first = world.live()[0]!
  world.ok({ type: 'node/Drain', id: id('ash') })
  for (let step = 0; step < 20; step++) {
    assert.ok(world.live().length <= 1, 'the slot never has two pods')
    world.step()
    world.obey()
  }
  assert.is.not(nodeOf(world), 'ash')
  assert.is.not(world.live()[0]?.id, first.id)
})

test('changing stopAfter replaces the pods, because a partitioned node knows only the old value', () => {
  const world = running({ stopAfterMs: 20_000 })
  const { generation } = world.live()[0]!
  world.apply({ name: 'db', count: 1, unreachable: { stopAfterMs: 5_000 } }).settle()
  assert.equal(world.live()[0]?.lease, { ...LEASE, stopAfterMs: 5_000 })
  assert.is(world.live()[0]?.generation, generation + 1)
})

test('pods of a dead node are replaced after `replaceAfterMs`, or never', () => {
  const world = running({ replaceAfterMs: 60_000 }).verdict('ash', 'dead')
  world.ok(fence(world, 59_999)).settle()
  assert.is(nodeOf(world), 'ash')
  world.ok(fence(world, 60_000)).settle()
  assert.is.not(nodeOf(world), 'ash')

  const never = running({ replaceAfterMs: null }).verdict('ash', 'dead')
  never.ok(fence(never, 1e9)).settle()
  assert.is(nodeOf(never), 'ash')
  never.ok({ type: 'node/Leave', id: id('ash') }).settle()
  assert.is.not(nodeOf(never), 'ash', 'an operator has removed the node')
})

test('explain and the pending reason show what a fenced slot waits for', () => {
  const world = running({ stopAfterMs: 20_000 }).verdict('ash', 'dead').settle()
  world.nowMs = world.node('ash').stateChangedAtMs + 15_000
  const { sentences = [] } = explain(world.state, 'db.1', world.nowMs) ?? {}
  assert.ok(
    sentences.includes('Node ash has no contact: db.1 may start elsewhere in 23 s.'),
    sentences.join('\n'),
  )
  assert.is(
    world.state.workloads.get('db')?.pending[0]?.reason,
    'node ash has no contact: db.1 may start elsewhere 38 s after the loss',
  )
  assert.is(world.nextPlan(), null, 'the pending reason is written once')
})

test('a run-once batch is rescheduled once its expired lease proves that it has stopped', () => {
  const restart = { policy: 'never', backoffMs: 0, backoffMsMax: 0, attemptsMax: null } as const
  const world = running({ stopAfterMs: 20_000 }, { kind: 'batch', restart })
  world
    .ok({ type: 'node/Stop', id: id('ash'), keepPodsMs: 1_000 })
    .verdict('ash', 'dead')
    .settle()
  assert.is(nodeOf(world), 'ash')
  world.ok(fence(world, END_MS)).settle()
  assert.is.not(nodeOf(world), 'ash')
})

test.run()
