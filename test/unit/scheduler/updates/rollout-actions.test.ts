/** Staged updates, and updates that wait for a client: canaries, blue-green, partitions and pauses. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type ContainerSpec,
  nextDueMs,
  type Rollout,
  type RolloutAction,
  restoreState,
  servicesOf,
  snapshotOf,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { id, spec, World } from '../fixtures.ts'

const web = (world: World) => world.state.workloads.get('web')!
const rollout = (world: World): Rollout => web(world).rollout!
const image = (world: World): string | null => web(world).spec.pod.containers[0]!.image
const generations = (world: World): number[] =>
  world
    .running()
    .map(({ generation }) => generation)
    .sort()
const slots = (world: World): number[] => [...new Set(world.running().map(({ slot }) => slot))].sort()
const act = (action: RolloutAction) => ({ type: 'workload/Rollout', name: 'web', action }) as const
const port = { ports: [{ name: 'http', container: 80, host: null, protocol: 'tcp' }] } as const

const updating = (facts: Partial<WorkloadSpec['update']>, count = 4): World => {
  const update = { ...spec().update, ...facts }
  return new World()
    .init('ash', 'birch')
    .apply({ count, update }, { ...port, image: 'old' })
    .settle()
    .apply({ count, update }, { ...port, image: 'new' })
}

/** Returns the generations of the pods that receive the service's connections. */
const serving = (world: World): number[] =>
  servicesOf(world.state)
    .find(({ name }) => name === 'web')!
    .members.map(({ pod }) => world.state.pods.get(pod)!.generation)
    .sort()

test('after its canaries, an update waits until it is promoted', () => {
  const world = updating({ canary: 1 }).settle()
  assert.equal([generations(world), rollout(world).state], [[1, 1, 1, 2], 'waiting'])
  world.wait(1e9)
  assert.equal([world.nextPlan(), nextDueMs(world.state, world.nowMs)], [null, null])
  world.ok(act('promote')).settle()
  assert.equal([generations(world), rollout(world).state], [[2, 2, 2, 2], 'done'])
  assert.equal(world.eventVerbs('workload/web'), ['created', 'changed', 'waiting', 'promoted', 'updated'])
})

test('a canary that fails while the update waits triggers a rollback', () => {
  const world = updating({ canary: 1 }).settle()
  world.report(world.slot('web.1'), { health: 'unhealthy', failures: 9 }).settle()
  assert.equal([image(world), rollout(world).state], ['old', 'done'])
})

test('an update whose canaries cover all pods needs no promotion', () => {
  assert.is(rollout(updating({ canary: 4 }).settle()).state, 'done')
})

test('a blue-green update switches all connections in one entry', () => {
  const world = updating({ blueGreen: true }).settle()
  assert.equal(
    [generations(world), serving(world)],
    [
      [1, 1, 1, 1, 2, 2, 2, 2],
      [1, 1, 1, 1],
    ],
  )
  assert.is(rollout(world).state, 'waiting')
  world.ok(act('promote'))
  assert.equal(serving(world), [2, 2, 2, 2])
  assert.equal([generations(world.settle()), rollout(world).state], [[2, 2, 2, 2], 'done'])
})

test('an aborted blue-green update leaves the old pods as they were', () => {
  const world = updating({ blueGreen: true })
  const before = world.running().map(pod => pod.id)
  world.settle().ok(act('abort'))
  assert.equal(serving(world), [1, 1, 1, 1])
  assert.equal(
    world
      .settle()
      .running()
      .map(pod => pod.id),
    before,
  )
  assert.equal([image(world), rollout(world).undoes?.reason], ['old', 'it was aborted'])
})

test('a blue-green update without capacity stops no old pod, and rolls back', () => {
  const place = { strategy: 'spread', constraints: [], spread: [], maxPerNode: 1 } as const
  const update = { ...spec().update, blueGreen: true } as const
  const world = new World().init('ash', 'birch').apply({ count: 2, update, place }).settle()
  const before = world.running().map(pod => pod.id)
  world.apply({ count: 2, update, place }, { image: 'new' }).settle()
  assert.equal(
    world.running().map(pod => pod.id),
    before,
  )
  assert.match(rollout(world).undoes!.reason, /web.1 waits: /)
})

test('blue-green is rejected for pods that cannot run side by side', () => {
  const world = new World().init('ash')
  const update = { ...spec().update, blueGreen: true } as const
  const apply = (facts: Partial<WorkloadSpec>, one: Partial<ContainerSpec>) =>
    world.refused(
      { type: 'workload/Apply', spec: spec({ update, ...facts }, one), checkIndex: null },
      'E_INVALID',
    )
  apply({}, { mounts: [{ path: '/data', source: { volume: 'data' } }] })
  apply({ kind: 'global' }, { ports: [{ name: 'http', container: 80, host: 8_080, protocol: 'tcp' }] })
})

test('every slot keeps serving when a node dies while a blue-green update waits', () => {
  const world = updating({ blueGreen: true }).settle().verdict('ash', 'dead').settle()
  assert.is(serving(world).length, 4)
  assert.equal(generations(world.ok(act('promote')).settle()), [2, 2, 2, 2])
})

test('slots up to the partition keep their version until it is lowered', () => {
  const world = updating({ partition: 3 }).settle()
  assert.equal([generations(world), rollout(world).state], [[1, 1, 1, 2], 'done'])
  assert.is(world.slot('web.4').generation, 2)
  world.apply({ count: 4 }, { ...port, image: 'new' }).settle()
  assert.equal([generations(world), rollout(world).state], [[2, 2, 2, 2], 'done'])
})

test('parallelismPercent is rounded up', () => {
  const begun = (parallelismPercent: number, count: number): number =>
    updating({ parallelismPercent }, count)
      .step()!
      .changes.filter(({ type }) => type === 'stop').length
  assert.equal([begun(25, 4), begun(30, 4), begun(1, 4), begun(100, 3)], [1, 2, 1, 3])
})

test('surge limits how many old pods run beside their replacements', () => {
  const first = (facts: Partial<WorkloadSpec['update']>): string[] =>
    updating({ parallelism: 3, ...facts })
      .step()!
      .changes.map(({ type }) => type)
      .sort()
  assert.equal(first({ surge: 1 }), ['start', 'stop', 'stop'])
  assert.equal(first({ order: 'start-first', surge: 0 }), ['stop', 'stop', 'stop'])
  assert.equal(first({ order: 'start-first' }), ['start', 'start', 'start'])
})

test('an update waits delayMs after each available pod', () => {
  const world = updating({ delayMs: 60_000, minReadyMs: 0 }, 3)
  const startMs = world.nowMs
  world.settle()
  assert.equal([generations(world), world.nowMs - startMs], [[2, 2, 2], 120_000])
})

test('while a workload is paused, no running pod is replaced', () => {
  for (const order of ['stop-first', 'start-first'] as const) {
    const world = updating({ order })
    world.step()
    world.obey()
    world.step()
    world.obey()
    world.ok(act('pause')).settle()
    const before = generations(world)
    assert.ok(before.includes(1))
    world.wait(1e9)
    assert.equal([world.nextPlan(), rollout(world).state], [null, 'running'])
    world.apply({ count: 4, update: { ...spec().update, order } }, { ...port, image: 'newer' }).settle()
    assert.equal([slots(world), generations(world).includes(3)], [[1, 2, 3, 4], false])
    world
      .ok({ type: 'workload/Scale', name: 'web', count: 6 })
      .ok({ type: 'node/Drain', id: id('ash') })
      .settle()
    assert.equal(world.spread(), { ash: 0, birch: 6 })
    world.ok(act('resume')).settle()
    assert.equal([generations(world), rollout(world).state], [[3, 3, 3, 3, 3, 3], 'done'])
  }
})

test('an aborted update rolls back, even if it was paused or has failed', () => {
  const world = updating({})
    .settle()
    .apply({ count: 4 }, { ...port, image: 'newer' })
  world.step()
  world.obey()
  world.ok(act('pause')).ok(act('abort')).settle()
  assert.equal([image(world), web(world).isPaused, rollout(world).state], ['new', undefined, 'done'])
  const update = { ...spec().update, onFailure: 'pause' } as const
  world.apply({ count: 4, update }, { ...port, image: 'bad' })
  const { generation } = web(world)
  for (let round = 0; round < 5; round++) {
    world.step()
    world.obey(pod => (pod.generation === generation ? 'failed' : null))
  }
  assert.equal([image(world), rollout(world).state], ['bad', 'failed'])
  world.refused(act('resume'), 'E_CONFLICT')
  world.ok(act('abort')).settle()
  assert.equal([image(world), rollout(world).state], ['new', 'done'])
})

test('rollout actions that do not fit the current state are rejected', () => {
  const world = new World().init('ash')
  world.refused(act('pause'), 'E_NOT_FOUND')
  world.apply().settle()
  for (const action of ['resume', 'abort', 'promote'] as const) world.refused(act(action), 'E_CONFLICT')
  world.apply({}, { image: 'new' })
  world.refused(act('promote'), 'E_CONFLICT')
  world.ok(act('pause')).ok(act('pause'))
  world.apply({ name: 'job', kind: 'batch' }).refused({ ...act('pause'), name: 'job' }, 'E_CONFLICT')
})

test('versions record their author and the result of their update, and survive a snapshot', () => {
  const world = new World().init('ash').apply().settle()
  const by = { who: 'token/b7k', from: null, node: 'id-ash' }
  const command = { type: 'workload/Apply', spec: spec({}, { image: 'new' }), checkIndex: null } as const
  world.do(command, undefined, undefined, by)
  world.settle().apply({}, { image: 'newer' }).settle()
  const restored = restoreState(JSON.parse(JSON.stringify(snapshotOf(world.state))))
  const [first, second] = restored.workloads.get('web')!.versions!
  assert.equal([first!.origin?.by, first!.rollout], [undefined, undefined])
  assert.equal([second!.origin?.by, second!.rollout?.state], ['token/b7k', 'done'])
})

test.run()
