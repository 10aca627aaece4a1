import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { isReady, nextDueMs, type WorkloadSpec } from '../../../scheduler/index.ts'
import { World } from './fixtures.ts'

const updating = (update: WorkloadSpec['update'], count = 4): World =>
  new World()
    .init('ash', 'birch')
    .apply({ count, update })
    .settle()
    .apply({ count, update }, { image: 'new' })

/**
 * Runs until the cluster converges. Returns the lowest number of ready pods and the highest number of live pods seen.
 */
const watch = (world: World): { readyMin: number; liveMax: number } => {
  let readyMin = Number.POSITIVE_INFINITY
  let liveMax = 0
  for (let round = 0; round < 200; round++) {
    const isPlanned = world.step() !== null
    readyMin = Math.min(
      readyMin,
      world.live('web').filter(pod => isReady(pod) && pod.desired === 'running').length,
    )
    liveMax = Math.max(liveMax, world.live('web').length)
    if (world.obey() || isPlanned) continue
    const dueMs = nextDueMs(world.state, world.nowMs)
    if (dueMs === null) return { readyMin, liveMax }
    world.nowMs = dueMs
  }
  throw new Error('the update does not finish')
}

test('stop-first replaces parallelism pods at a time and never exceeds the desired count', () => {
  const world = updating({ parallelism: 1, order: 'stop-first' })
  assert.equal(watch(world), { readyMin: 3, liveMax: 4 })
  assert.ok(world.running().every(pod => pod.generation === 2))
  assert.equal(watch(updating({ parallelism: 3, order: 'stop-first' })), { readyMin: 1, liveMax: 4 })
})

test('start-first keeps a ready pod in every slot', () => {
  assert.equal(watch(updating({ parallelism: 2, order: 'start-first' })), { readyMin: 4, liveMax: 6 })
})

test('an update waits while a new pod is not healthy', () => {
  const world = updating({ parallelism: 1, order: 'stop-first' })
  world.step()
  world.obey()
  world.step()
  world.report(world.slot('web.1'), { state: 'running', health: 'starting' })
  assert.is(world.nextPlan(), null)
  world.report(world.slot('web.1'), { health: 'unhealthy' })
  assert.is(world.nextPlan(), null)
  world.report(world.slot('web.1'), { health: 'healthy' })
  world.wait(5_000)
  assert.is(world.step()?.changes[0]?.type, 'stop')
})

/** Simulates a crash loop for `untilMs`: each new pod is reported ready for `upMs`, and then unhealthy. */
const crashAfter = (world: World, upMs: number, untilMs: number): void => {
  const endMs = world.nowMs + untilMs
  for (let round = 1; world.nowMs < endMs; round++) {
    while (world.step()) world.obey()
    const fresh = world.live('web').filter(pod => pod.generation === 2 && pod.desired === 'running')
    for (const pod of fresh)
      world.report(pod, { state: 'running', health: 'none', failures: round - 1, restarts: round - 1 })
    world.step()
    world.wait(upMs)
    world.step()
    for (const pod of fresh)
      world.report(world.state.pods.get(pod.id)!, { health: 'unhealthy', failures: round })
    world.wait(500)
  }
}

for (const order of ['stop-first', 'start-first'] as const)
  test(`a version that crashes after two seconds reaches only one pod, ${order}`, () => {
    const world = updating({ parallelism: 1, order, onFailure: 'pause' })
    crashAfter(world, 2_000, 60_000)
    const old = world.running().filter(pod => pod.generation === 1)
    assert.is(old.length, order === 'stop-first' ? 3 : 4)
    assert.is(world.live('web').filter(pod => pod.generation === 2).length, 1)
  })

test('an update continues when a pod that crashed once becomes available', () => {
  const world = updating({ parallelism: 1, order: 'start-first' })
  crashAfter(world, 2_000, 2_000)
  world.settle()
  assert.ok(world.running().every(pod => pod.generation === 2))
})

test('update.minReadyMs sets how long a new pod must be ready', () => {
  const world = updating({ parallelism: 1, order: 'stop-first', minReadyMs: 20_000 }, 2)
  const startMs = world.nowMs
  world.settle()
  assert.is(world.nowMs - startMs, 40_000)
  const hasty = updating({ parallelism: 1, order: 'stop-first', minReadyMs: 0 }, 2)
  const hastyMs = hasty.nowMs
  hasty.settle()
  assert.is(hasty.nowMs, hastyMs)
})

test('clock skew on a node neither skips minReady nor extends it forever', () => {
  for (const skewMs of [-1e9, 1e9]) {
    const world = updating({ parallelism: 1, order: 'stop-first' }, 2)
    const startMs = world.nowMs
    while (world.step()) {
      world.wait(skewMs)
      world.obey()
      world.wait(-skewMs)
    }
    assert.is(nextDueMs(world.state, world.nowMs), startMs + 5_000)
    world.wait(5_000)
    assert.is(world.step()?.changes[0]?.type, 'stop')
  }
})

test('an update stops at a new pod that fails, and the other slots keep their old pods', () => {
  const world = updating({ parallelism: 1, order: 'stop-first', onFailure: 'pause' })
  for (let round = 0; round < 20; round++) {
    world.step()
    world.obey(pod => (pod.generation === 2 ? 'failed' : null))
    world.wait(5_000)
  }
  assert.equal(
    world
      .running()
      .map(pod => pod.slot)
      .sort(),
    [2, 3, 4],
  )
})

test('a failing start-first update stops no old pod', () => {
  const world = updating({ parallelism: 1, order: 'start-first', onFailure: 'pause' })
  for (let round = 0; round < 20; round++) {
    world.step()
    world.obey(pod => (pod.generation === 2 ? 'failed' : null))
    world.wait(5_000)
  }
  assert.is(world.running().filter(pod => pod.generation === 1).length, 4)
})

test('a rollback replaces the failing pods first', () => {
  const world = updating({ parallelism: 1, order: 'stop-first' })
  world.step()
  world.obey()
  world.step()
  world.report(world.slot('web.1'), { state: 'running', health: 'unhealthy' })
  world.apply({ count: 4, update: { parallelism: 1, order: 'stop-first' } }, { image: 'old' })
  const stops = world
    .step()!
    .changes.flatMap(change => (change.type === 'stop' ? world.state.pods.get(change.pod)!.slot : []))
  assert.equal(stops, [1])
  assert.ok(
    world
      .settle()
      .running()
      .every(pod => pod.generation === 3),
  )
})

test('a third generation during a start-first update never leaves three pods in a slot', () => {
  const update = { parallelism: 1, order: 'start-first' } as const
  const world = updating(update, 1)
  world.step()
  world.apply({ count: 1, update }, { image: 'newest' })
  assert.ok(watch(world).liveMax <= 2)
  assert.equal(
    world.running().map(pod => pod.generation),
    [3],
  )
})

test('empty slots are filled with the new generation at once, whatever the parallelism', () => {
  const world = updating({ parallelism: 1, order: 'stop-first' }).ok({
    type: 'workload/Scale',
    name: 'web',
    count: 8,
  })
  const starts = world.step()!.changes.filter(({ type }) => type === 'start')
  assert.is(starts.length, 4)
})

test('an update spreads the new pods as evenly as the old ones were', () => {
  assert.equal(updating({ parallelism: 1, order: 'start-first' }, 6).settle().spread(), { ash: 3, birch: 3 })
})

test.run()
