/** Updates whose new pods depend on something that becomes available late, such as an image, a database or a config. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { ContainerStatus, Pod, Rollout, WorkloadSpec } from '../../../../scheduler/index.ts'
import { spec, World } from '../fixtures.ts'

const web = (world: World) => world.state.workloads.get('web')!
const rollout = (world: World): Rollout => web(world).rollout!
const generations = (world: World): readonly number[] =>
  world
    .running()
    .map(({ generation }) => generation)
    .sort()

const updating = (facts: Partial<WorkloadSpec['update']> = {}, count = 2): World => {
  const update = { ...spec().update, ...facts }
  return new World()
    .init('ash', 'birch')
    .apply({ count, update }, { image: 'old' })
    .settle()
    .apply({ count, update }, { image: 'new' })
}

/** The time of each pod's last attempt, per world. */
const tries = new WeakMap<World, Map<Pod['id'], number>>()

/** Reports another exit of the pod's process once its exponential backoff has elapsed, as its node would. */
const reportCrash = (world: World, pod: Pod, status: Partial<ContainerStatus> = {}): void => {
  const { failures = 0, createdAtMs } = pod
  const lastTries = tries.get(world) ?? new Map<Pod['id'], number>()
  tries.set(world, lastTries)
  const pauseMs = failures === 0 ? 0 : Math.min(30_000, 1_000 * 2 ** (failures - 1))
  const lastMs = lastTries.get(pod.id) ?? createdAtMs
  if (world.nowMs - lastMs < pauseMs) return
  lastTries.set(pod.id, world.nowMs)
  world.report(pod, {
    state: 'running',
    health: 'unhealthy',
    failures: failures + 1,
    reason: 'exited with code 1; tried again later',
    containers: [{ name: 'main', image: 'new', runtimeId: null, state: 'exited', exitCode: 1, ...status }],
  })
}

/** Runs for `seconds`. New pods fail until `isDependencyUp` returns true, and are healthy afterwards. */
const run = (
  world: World,
  seconds: number,
  isDependencyUp: () => boolean = () => false,
  status: Partial<ContainerStatus> = {},
): World => {
  for (let second = 0; second < seconds; second++) {
    while (world.step());
    for (const pod of world.live()) {
      if (pod.desired === 'stopped') world.report(pod, { state: 'stopped' })
      else if (pod.generation === 2 && !isDependencyUp()) reportCrash(world, pod, status)
      else if (pod.state !== 'running' || pod.health !== 'none')
        world.report(pod, { state: 'running', health: 'none', failures: 0, containers: [] })
    }
    world.wait(1_000)
  }
  return world
}

test('an update continues as soon as the dependency of its pods is available', () => {
  for (const onFailure of ['rollback', 'pause', 'continue', 'wait'] as const) {
    const world = updating({ onFailure })
    const readyMs = world.nowMs + 60_000
    run(world, 55)
    assert.is(rollout(world).state, 'running', `${onFailure}: the update waits`)
    run(world, 60, () => world.nowMs >= readyMs)
    assert.equal([rollout(world).state, generations(world)], ['done', [2, 2]], onFailure)
  }
})

test('while an update waits for a failing pod, no other pod is replaced', () => {
  assert.equal(generations(run(updating({}, 4), 60)), [1, 1, 1, 2])
  assert.equal(generations(run(updating({ maxFailureRatio: 0.25 }, 4), 60)), [1, 1, 2, 2], 'one pod may fail')
  assert.equal(generations(run(updating({ onFailure: 'continue' }, 4), 60)), [2, 2, 2, 2])
})

test('the progress deadline also applies to crash-looping pods', () => {
  const long = run(updating({ progressDeadlineMs: 1_800_000 }), 1_790)
  assert.is(rollout(long).state, 'running')
  run(long, 60)
  assert.match(rollout(long).undoes!.reason, /^web\.1 has failed \d+ times in a row: exited with code 1$/)
  const short = run(updating({ progressDeadlineMs: 20_000 }), 40)
  assert.is(rollout(short).undoes?.generation, 2)
  assert.is(rollout(run(updating({ progressDeadlineMs: null }), 3_600)).state, 'running', 'never')
})

test('a command that cannot run, or fails after it was ready, fails the update after three attempts', () => {
  const faults = [
    { refusedFor: 'command' },
    { exitCode: 127 },
    { exitCode: 126 },
    { wasProven: true },
  ] as const
  for (const status of faults)
    assert.is(rollout(run(updating(), 20, () => false, status)).undoes?.generation, 2)
  assert.is(rollout(run(updating(), 60, () => false, { refusedFor: 'image' })).undoes, undefined)
})

test('with onFailure wait, an update past its deadline waits, and continues when a pod is ready', () => {
  const world = run(updating({ onFailure: 'wait', progressDeadlineMs: 30_000 }), 600)
  assert.equal([rollout(world).state, rollout(world).endedAtMs], ['waiting', undefined])
  assert.equal(world.eventVerbs('workload/web'), ['created', 'changed', 'waiting'])
  run(world, 30, () => true)
  assert.equal([rollout(world).state, generations(world)], ['done', [2, 2]])
})

test('with onFailure wait, earlier failures of a ready pod do not delay the next pod', () => {
  const isUpdated = (pod: Pod): boolean => pod.generation === 2
  const secondsUntilNext = (onFailure: 'wait' | 'pause'): number => {
    const world = updating({ onFailure })
    while (!world.live().some(isUpdated)) {
      assert.ok(world.step() !== null, 'the update begins')
      world.obey()
    }
    world.report(world.live().find(isUpdated)!, { state: 'running', health: 'none', failures: 4 })
    for (let second = 0; second < 300; second++) {
      while (world.step());
      if (world.live().some(pod => pod.generation === 1 && pod.desired === 'stopped')) return second
      world.wait(1_000)
    }
    return Number.POSITIVE_INFINITY
  }
  assert.equal([secondsUntilNext('wait'), secondsUntilNext('pause')], [5, 80])
})

test('with onFailure wait, a canary still waits until it is promoted', () => {
  const world = run(updating({ onFailure: 'wait', canary: 1 }, 3), 60, () => true)
  assert.equal([rollout(world).state, generations(world)], ['waiting', [1, 1, 2]])
  world.ok({ type: 'workload/Rollout', name: 'web', action: 'promote' })
  assert.equal(generations(run(world, 60, () => true)), [2, 2, 2])
})

test.run()
