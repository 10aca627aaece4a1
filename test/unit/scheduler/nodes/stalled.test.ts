import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { newPartOf, type Pod, stallTimeoutMsOf, type WorkloadSpec } from '../../../../scheduler/index.ts'
import { id, World } from '../fixtures.ts'

const stall = (name: string, isStalled = true) =>
  ({ type: 'node/SetStalled', id: id(name), isStalled }) as const

/** Returns a cluster in which the node of the only pod was declared dead after a stall, and the leader has planned. */
const afterTimeout = (facts: Partial<WorkloadSpec> = {}): { world: World; old: Pod; name: string } => {
  const world = new World()
    .init('ash', 'birch')
    .apply({ count: 1, ...facts })
    .settle()
  const old = world.slot('web.1')
  const { name } = world.state.nodes.get(old.node)!
  world.ok(stall(name)).verdict(name, 'dead')
  for (let plans = 0; world.step() !== null; plans++) assert.ok(plans < 10, 'planning ends')
  return { world, old, name }
}

test('a stalled node keeps its pods and gets no new ones, until it responds again', () => {
  const world = new World().init('ash', 'birch').apply({ count: 2 }).settle()
  world.ok(stall('birch')).apply({ count: 4 }).settle()
  assert.equal(world.spread(), { ash: 3, birch: 1 })
  world.ok(stall('birch', false)).apply({ count: 6 }).settle()
  assert.equal(world.spread(), { ash: 3, birch: 3 })
  assert.equal(world.eventVerbs('node/birch').slice(-2), ['stalled', 'alive'])
})

test('a node that returns before the replacement is ready keeps its pod', () => {
  const { world, old, name } = afterTimeout()
  assert.equal(
    world.live().map(({ state }) => state),
    ['running', 'assigned'],
  )
  world.verdict(name, 'alive').settle()
  assert.equal(
    world.live().map(pod => pod.id),
    [old.id],
  )
  assert.is(world.node(name).stalled, undefined)
})

test('the pod is lost once its replacement is ready', () => {
  const { world, old, name } = afterTimeout()
  world.settle()
  assert.is(world.state.pods.get(old.id)?.state, 'lost')
  world.verdict(name, 'alive').settle()
  assert.is(world.running().length, 1)
})

test('a replacement is not held back by the share of the pod that it replaces', () => {
  const world = new World().init('ash', 'birch')
  world.apply({ count: 1 }, { resources: { cpuMillis: 500, memoryBytes: 0 } }).settle()
  const share = { limit: { cpuMillis: 500 } }
  world.ok({
    type: 'object/Put',
    spec: { type: 'stored', kind: 'share', name: 'default', share },
    checkIndex: null,
  })
  const { name } = world.state.nodes.get(world.slot('web.1').node)!
  world.ok(stall(name)).verdict(name, 'dead').settle()
  assert.equal(
    world.running().map(pod => pod.node === id(name)),
    [false],
  )
})

test('the pod is lost at once if it is not wanted, or its slot must not have two pods', () => {
  for (const facts of [{ kind: 'batch' }, { ordered: true }] as const) {
    const { world, old } = afterTimeout(facts)
    assert.is(world.state.pods.get(old.id)?.state, 'lost')
  }
  const { world, old } = afterTimeout()
  world.apply({ count: 0 }).step()
  assert.is(world.state.pods.get(old.id)?.state, 'lost')
})

test('a pod with a lease gets no replacement before it is fenced', () => {
  const { world, old } = afterTimeout({ unreachable: { stopAfterMs: 5_000 } })
  assert.equal(
    world.live().map(pod => pod.id),
    [old.id],
  )
})

test('the stall timeout is a setting with a limit', () => {
  const world = new World().init('ash')
  assert.is(stallTimeoutMsOf(world.state.cluster), 60_000)
  world.ok({ type: 'cluster/SetStallTimeout', waitMs: 0 })
  assert.is(stallTimeoutMsOf(world.state.cluster), 0)
  for (const waitMs of [-1, 0.5, 600_001])
    world.refused({ type: 'cluster/SetStallTimeout', waitMs }, 'E_INVALID')
})

test("the leader ends its own drain without an exemption from the next, and never an operator's", () => {
  const world = new World().init('ash', 'birch')
  const drain = { type: 'node/Drain', id: id('birch') } as const
  const recover = { type: 'node/Activate', id: id('birch'), recovered: true } as const
  world.ok({ ...drain, ailing: 'slow' }).ok(recover)
  assert.ok(world.node('birch').schedulable, 'the node is active')
  world
    .ok({ ...drain, ailing: 'slow' })
    .ok(drain)
    .refused(recover, 'E_CONFLICT')
  assert.not.ok(world.node('birch').schedulable, 'the node stays drained')
})

test('the commands for stalls and recoveries need protocol 5', () => {
  const commands = [
    stall('ash'),
    { type: 'cluster/SetStallTimeout' },
    { type: 'node/Activate', recovered: true },
  ] as const
  for (const command of commands) assert.is(newPartOf(command)?.protocol, 5)
})

test.run()
