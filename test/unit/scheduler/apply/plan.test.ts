/** The preconditions of a plan: a plan is rejected as stale if the state has changed since it was computed. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Plan, PlanChange, Pod, PodId } from '../../../../scheduler/index.ts'
import { type Act, id, nodeFacts, spec, World } from '../fixtures.ts'

/** Returns a two-node cluster with a one-pod service, and its first plan, which is not yet applied. */
const planned = (one = {}): { world: World; late: Plan } => {
  const world = new World().init('ash', 'birch').apply({ count: 1 }, one)
  return { world, late: world.nextPlan()! }
}

const assertRejected = (world: World, plan: Plan, reason: RegExp, code = 'E_STALE_PLAN'): void => {
  world.refused({ type: 'plan/Apply', plan }, code)
  const outcome = [...world.state.requests.values()].at(-1)
  assert.match(outcome?.ok === false ? outcome.refusal.message : '', reason)
}

const assertStaleAfter = (act: Act, reason: RegExp): void => {
  const { world, late } = planned()
  assertRejected(world.ok(act), late, reason)
}

const edit = (plan: Plan, facts: Partial<Pod>): Plan => ({
  ...plan,
  changes: plan.changes.map(change =>
    change.type === 'start' ? { ...change, pod: { ...change.pod, ...facts } } : change,
  ),
})

test('a pod is not started when its workload was changed, scaled, stopped or removed meanwhile', () => {
  assertStaleAfter({ type: 'workload/Scale', name: 'web', count: 2 }, /has changed/)
  assertStaleAfter({ type: 'workload/Stop', name: 'web' }, /has changed/)
  assertStaleAfter({ type: 'workload/Restart', name: 'web' }, /has changed/)
  assertStaleAfter({ type: 'workload/Remove', name: 'web' }, /is gone/)
})

test('a pod is not started on a node that died, was drained or changed meanwhile', () => {
  const node = planned().late.changes.flatMap(change => (change.type === 'start' ? change.pod.node : []))[0]!
  assertStaleAfter({ type: 'node/Verdict', id: node, state: 'dead', reason: '' }, /is dead/)
  assertStaleAfter({ type: 'node/Drain', id: node }, /is drained/)
  assertStaleAfter({ type: 'node/Leave', id: node }, /is left/)
  const name = node.replace('id-', '')
  assertStaleAfter({ type: 'node/Update', node: nodeFacts(name, { labels: { a: 'b' } }) }, /has changed/)
})

test('the second of two equal plans is rejected, because the slot has an owner', () => {
  const { world, late } = planned()
  const other = edit(world.nextPlan()!, {})
  world.ok({ type: 'plan/Apply', plan: late })
  assertRejected(world, other, /slot web.1 has changed/)
  assertRejected(world, { ...other, basedOnIndex: world.state.index }, /live owner/)
})

test('a plan is rejected as a whole if its last change is stale', () => {
  const world = new World().init('ash', 'birch').apply({ count: 2 })
  const late = world.nextPlan()!
  const changes: PlanChange[] = [...late.changes, { type: 'stop', pod: 'ghost' as PodId, reason: '' }]
  assertRejected(world, { ...late, changes }, /has ended/)
  assert.is(world.live().length, 0)
})

test('a start is rejected if its port was taken meanwhile', () => {
  const ports = [{ name: 'http', container: 80, host: 8_080, protocol: 'tcp' as const }]
  const { world, late } = planned({ ports })
  world.ok({
    type: 'workload/Apply',
    spec: spec({ name: 'other', kind: 'global' }, { ports }),
    checkIndex: null,
  })
  const { state, nowMs } = world
  const others = world
    .nextPlan()!
    .changes.filter(change => change.type === 'start' && change.pod.workload === 'other')
  world.ok({ type: 'plan/Apply', plan: { basedOnIndex: state.index, changes: others } })
  assert.is(world.nowMs, nowMs)
  assertRejected(world, late, /port 8080\/tcp .* is taken/)
})

test('a start is rejected if an earlier start of the same plan took its resources', () => {
  const { world, late } = planned({ resources: { cpuMillis: 3_000, memoryBytes: 0 } })
  const twice = late.changes.flatMap(change =>
    change.type === 'start'
      ? [change, { ...change, pod: { ...change.pod, id: 'twin' as PodId, slot: 2 } }]
      : [],
  )
  world.ok({ type: 'workload/Scale', name: 'web', count: 2 })
  assertRejected(world, { basedOnIndex: world.state.index, changes: twice }, /too few resources/)
})

test('a plan that starts two pods in one slot is rejected', () => {
  const { world, late } = planned()
  const twins = edit(late, { id: 'twin' as PodId }).changes
  assertRejected(world, { ...late, changes: [...late.changes, ...twins] }, /two pods in the slot/)
  assertRejected(world, { ...late, changes: [...late.changes, ...late.changes] }, /used once/, 'E_INVALID')
})

test('a pod cannot be marked as lost once its node is alive again', () => {
  const world = new World().init('ash', 'birch').apply({ count: 2 }).settle().verdict('ash', 'dead')
  const late = world.nextPlan()!
  assertRejected(world.verdict('ash', 'alive'), late, /ash is alive/)
})

test('a pod is not stopped when another pod of its slot has changed meanwhile', () => {
  const update = { parallelism: 1, order: 'start-first' } as const
  const world = new World().init('ash', 'birch').apply({ count: 1, update }).settle()
  world.apply({ count: 1, update }, { image: 'new' }).step()
  const successor = world.slot('web.1')
  world.report(successor, { state: 'running', health: 'healthy' })
  world.wait(5_000)
  world.ok({ type: 'plan/Apply', plan: world.nextPlan()! })
  const late = world.nextPlan()!
  assert.equal(
    late.changes.map(({ type }) => type),
    ['stop'],
  )
  world.report(world.slot('web.1'), { state: 'failed' })
  assertRejected(world, late, /slot web.1 has changed/)
})

test('a pod is not stopped for an update when the workload has lost another one meanwhile', () => {
  const started = () => {
    const world = new World()
      .init('ash', 'birch')
      .apply({ count: 2 })
      .settle()
      .apply({ count: 2 }, { image: 'new' })
    return { world, late: world.nextPlan()!, other: world.slot('web.2') }
  }
  const failed = started()
  assertRejected(failed.world.report(failed.other, { state: 'failed' }), failed.late, /web.2 is missing, too/)
  const sick = started()
  assertRejected(sick.world.report(sick.other, { health: 'unhealthy' }), sick.late, /web.2 is missing, too/)
  const dead = started()
  const { name } = dead.world.state.nodes.get(dead.other.node)!
  assertRejected(dead.world.verdict(name, 'dead'), dead.late, /web.2 is missing, too/)
  const same = started()
  same.world.report(same.other).ok({ type: 'plan/Apply', plan: same.late })
})

test('a pod that is stopping or has terminated is not stopped again', () => {
  const world = new World()
    .init('ash')
    .apply({ count: 1 })
    .settle()
    .ok({ type: 'workload/Scale', name: 'web', count: 0 })
  const late = world.step()!
  assertRejected(world, { ...late, basedOnIndex: world.state.index }, /being stopped/)
  world.settle()
  assertRejected(world, { ...late, basedOnIndex: world.state.index }, /has ended/)
})

test('a malformed pod in a plan is rejected', () => {
  const { world, late } = planned({ ports: [{ name: 'http', container: 80, host: null, protocol: 'tcp' }] })
  assertRejected(world, edit(late, { state: 'running' }), /is assigned/, 'E_INVALID')
  assertRejected(world, edit(late, { slot: 0 }), /count from 1/, 'E_INVALID')
  assertRejected(world, edit(late, { node: id('nowhere') }), /known node/, 'E_INVALID')
  assertRejected(world, edit(late, { ports: [] }), /one host port/, 'E_INVALID')
  assertRejected(world, edit(late, { slot: 2 }), /not wanted/)
  assertRejected(world, edit(late, { generation: 2 }), /another generation/)
})

test('an applied plan produces events for assigned, lost and pending pods', () => {
  const world = new World().init('ash', 'birch').apply({ count: 1 }).settle()
  world.verdict(world.state.nodes.get(world.slot('web.1').node)!.name, 'dead').step()
  assert.equal(world.eventVerbs('pod/web.1'), ['assigned', 'running', 'lost', 'assigned'])
  world.apply({ count: 9, place: { strategy: 'spread', constraints: [], spread: [], maxPerNode: 1 } }).step()
  assert.equal(world.eventVerbs('pod/web.2'), ['pending'])
})

test.run()
