/** Scale to zero: workloads that sleep, with no pods, while they are idle. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { explain, nextDueMs, servicesOf, type WorkloadSpec } from '../../../../scheduler/index.ts'
import { spec, World } from '../fixtures.ts'

const SLEEP_AFTER_MS = 600_000
const port = { name: 'http', port: 80, targetPort: 80, protocol: 'tcp' } as const
const sleeper = (facts: Partial<WorkloadSpec> = {}): WorkloadSpec => ({
  ...spec({ count: 2 }),
  service: { ports: [port] },
  sleepAfterMs: SLEEP_AFTER_MS,
  ...facts,
})
const apply = (facts?: Partial<WorkloadSpec>) =>
  ({ type: 'workload/Apply', spec: sleeper(facts), checkIndex: null }) as const
const use = { type: 'workload/Use', name: 'web' } as const
const rowOf = ({ state }: World) => state.workloads.get('web')!

/** Returns a cluster whose workload is running and has not been idle long enough to sleep. */
const started = (): World => {
  const world = new World().init('ash', 'birch').ok(apply())
  while (world.step() !== null || world.obey());
  return world
}
const asleep = (): World => {
  const world = started().settle()
  assert.is(rowOf(world).isAsleep, true)
  return world
}

test('an idle workload falls asleep, keeps its count, and is explained as asleep', () => {
  const world = started()
  assert.is(world.running().length, 2)
  assert.is(nextDueMs(world.state, world.nowMs), world.nowMs + SLEEP_AFTER_MS)
  const beganMs = world.nowMs
  world.settle()
  assert.is(world.nowMs, beganMs + SLEEP_AFTER_MS)
  assert.equal(world.live('web'), [])
  assert.is(rowOf(world).spec.count, 2)
  world.wait(3 * 3_600_000)
  const explained = explain(world.state, 'web', world.nowMs)
  assert.equal(explained?.sentences, [
    'web is asleep, last used 3 h ago: the next connection to its service wakes it.',
  ])
  assert.match(explain(world.state, 'web.1', world.nowMs)!.sentences.join(' '), 'web is asleep until')
  assert.is(servicesOf(world.state)[0]!.sleeper, 'web')
})

test('a use wakes a workload at once, and further uses keep it awake', () => {
  const world = asleep()
  world.ok(use)
  while (world.step() !== null || world.obey());
  assert.is(world.running().length, 2)
  for (let round = 0; round < 6; round++) {
    world.wait(SLEEP_AFTER_MS / 4)
    world.ok(use)
    assert.is(world.step(), null)
  }
  assert.equal(world.eventVerbs('workload/web'), ['created', 'asleep', 'woken'])
})

test('a plan to sleep is stale if the workload was used meanwhile', () => {
  const world = started()
  world.wait(SLEEP_AFTER_MS)
  const plan = world.nextPlan()!
  assert.equal([...new Set(plan.changes.map(({ type }) => type))], ['sleep', 'stop'])
  world.ok(use).refused({ type: 'plan/Apply', plan }, 'E_STALE_PLAN')
  assert.is(world.step(), null)
})

test('a plan computed before the workload fell asleep starts no pod', () => {
  const world = started()
  world.ok({ type: 'pod/Remove', id: world.slot('web.1').id }).obey()
  const plan = world.nextPlan()!
  assert.is(plan.changes[0]?.type, 'start')
  const sleep = { type: 'sleep', workload: 'web', usedAtMs: world.nowMs } as const
  world.ok({ type: 'plan/Apply', plan: { basedOnIndex: world.state.index, changes: [sleep] } })
  world.refused({ type: 'plan/Apply', plan }, 'E_STALE_PLAN')
})

test('the idle timer starts only when all pods are ready', () => {
  const world = new World().init('ash').ok(apply())
  world.step()
  world.wait(10 * SLEEP_AFTER_MS)
  assert.is(world.step(), null, 'its pods are still starting')
  world.obey()
  assert.is(nextDueMs(world.state, world.nowMs), world.nowMs + SLEEP_AFTER_MS)
})

test('a workload stays awake while an update replaces its pods', () => {
  const world = started()
  world.ok(apply({ pod: spec({}, { image: 'next' }).pod, sleepAfterMs: 1_000 }))
  while (world.step() !== null || world.obey());
  assert.is(world.running().filter(({ generation }) => generation === 2).length, 1)
  world.wait(1_500)
  assert.is(world.step(), null, 'the first new pod is still within minReady')
  world.settle()
  assert.equal(world.live('web'), [])
  assert.is(world.pods('web').filter(({ generation }) => generation === 2).length, 2)
})

test('a change, scale or restart wakes a workload, and an unchanged spec does not', () => {
  const acts = [
    apply({ count: 1 }),
    { type: 'workload/Scale', name: 'web', count: 3 },
    { type: 'workload/Restart', name: 'web' },
  ] as const
  for (const act of acts) {
    const world = asleep().ok(apply())
    assert.is(rowOf(world).isAsleep, true)
    world.ok(act)
    assert.is(rowOf(world).isAsleep, undefined)
    assert.is(rowOf(world).usedAtMs, world.nowMs)
    assert.is(world.step()?.changes[0]?.type, 'start', act.type)
  }
  const { sleepAfterMs: _, ...always } = sleeper()
  const world = asleep().ok({ type: 'workload/Apply', spec: always, checkIndex: null }).settle()
  assert.is(world.running().length, 2)
  assert.not('usedAtMs' in rowOf(world))
})

test('a use does not wake a stopped workload', () => {
  const world = asleep().ok({ type: 'workload/Stop', name: 'web' }).ok(use).settle()
  assert.equal(world.live('web'), [])
  assert.equal(explain(world.state, 'web', world.nowMs)?.sentences, ['web is stopped.'])
})

test('a batch that depends on a sleeping workload starts, because its first connection wakes the dependency', () => {
  const world = asleep().apply({ name: 'job', kind: 'batch', count: 1, dependsOn: ['web'] })
  world.step()
  assert.is(world.live('job').length, 1)
})

test('a last-use time in the future, from clock skew, does not keep a workload awake', () => {
  const world = started()
  world.nowMs += 100 * SLEEP_AFTER_MS
  world.ok(use)
  world.nowMs -= 100 * SLEEP_AFTER_MS
  world.ok(use)
  assert.is(rowOf(world).usedAtMs, world.nowMs)
  assert.is(nextDueMs(world.state, world.nowMs), world.nowMs + SLEEP_AFTER_MS)
})

test.run()
