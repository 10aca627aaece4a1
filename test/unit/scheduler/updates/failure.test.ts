/** Updates whose new pods never become available. Each such update finishes, and records the reason. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  isEnded,
  isGivenUp,
  nextDueMs,
  type Rollout,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { id, spec, World } from '../fixtures.ts'

const web = (world: World) => world.state.workloads.get('web')!
const rollout = (world: World): Rollout => web(world).rollout!
const image = (world: World): string | null => web(world).spec.pod.containers[0]!.image
const policy = (facts: Partial<WorkloadSpec['update']> = {}) => ({ update: { ...spec().update, ...facts } })

/** Runs the image `good`, and then starts an update to `bad`. */
const updating = (facts: Partial<WorkloadSpec['update']> = {}, count = 3): World =>
  new World()
    .init('ash', 'birch')
    .apply({ count, ...policy(facts) }, { image: 'good' })
    .settle()
    .apply({ count, ...policy(facts) }, { image: 'bad' })

/** Simulates a crash loop for `untilMs`: pods with a bad image report another failure every second. */
const crash = (world: World, untilMs = 60_000, isBad = (name: string): boolean => name === 'bad'): World => {
  const endMs = world.nowMs + untilMs
  while (world.nowMs < endMs) {
    while (world.step());
    for (const pod of world.live()) {
      const { spec: now, generation, past } = web(world)
      const template =
        generation === pod.generation ? now.pod : past.find(one => one.generation === pod.generation)!.pod
      if (pod.desired === 'stopped') world.report(pod, { state: 'stopped' })
      else if (isBad(template.containers[0]!.image!))
        world.report(pod, {
          state: 'running',
          health: 'unhealthy',
          failures: (pod.failures ?? 0) + 1,
          reason: 'exit code 1; tried again after 2 s',
          containers: [{ name: 'main', image: null, runtimeId: null, state: 'exited', exitCode: 1 }],
        })
      else if (pod.state !== 'running') world.report(pod, { state: 'running', health: 'none' })
    }
    world.wait(1_000)
  }
  return world
}

test('an update whose first pod exhausts two minutes of backoff rolls back automatically', () => {
  const world = crash(updating())
  assert.is(image(world), 'good')
  assert.equal(
    world
      .running()
      .map(({ generation }) => generation)
      .sort(),
    [1, 1, 3],
  )
  const { state, from, undoes } = rollout(world)
  assert.equal({ state, from }, { state: 'done', from: 2 })
  assert.equal(undoes, { generation: 2, reason: 'web.1 has failed 9 times in a row: exit code 1' })
  const [bad] = web(world).versions!
  assert.equal([bad!.hasFailed, bad!.rollout?.state, bad!.rollout?.reason], [true, 'failed', undoes!.reason])
  assert.equal(
    world.events.filter(({ subject }) => subject === 'workload/web').map(({ verb }) => verb),
    ['created', 'changed', 'reverted', 'updated'],
  )
})

test('a first start is given up by the same rule that fails an update', () => {
  const start = (facts: Partial<WorkloadSpec['update']> = {}): World =>
    new World().init('ash').apply({ count: 1, ...policy(facts) }, { image: 'bad' })
  const isOver = (world: World): boolean => isGivenUp(web(world), world.live()[0]!, world.nowMs)
  const world = crash(start(), 5_000)
  assert.is(world.live()[0]!.failures, 5)
  assert.not.ok(isOver(world), 'five quick exits are not enough to give up')
  assert.ok(isOver(crash(world)), 'two minutes of backoff are enough to give up')
  assert.not.ok(
    isOver(crash(start({ progressDeadlineMs: 30_000 }), 20_000)),
    'the start is not given up within its deadline',
  )
  assert.ok(
    isOver(crash(start({ progressDeadlineMs: 30_000 }), 40_000)),
    'the start is given up after its deadline',
  )
})

test('a bad version runs in only one pod at a time', () => {
  const world = updating({}, 5)
  let worst = 0
  for (let second = 0; second < 60; second++) {
    crash(world, 1_000)
    worst = Math.max(worst, world.live().filter(pod => pod.generation === 2 && !isEnded(pod.state)).length)
  }
  assert.is(worst, 1)
  assert.is(world.running().length, 5)
})

test('with onFailure pause, all pods stay as they are', () => {
  const world = crash(updating({ onFailure: 'pause' }), 3_600_000)
  assert.is(image(world), 'bad')
  assert.equal(
    world
      .running()
      .map(({ generation }) => generation)
      .sort(),
    [1, 1, 2],
  )
  assert.is(rollout(world).state, 'failed')
  assert.match(rollout(world).reason!, /^web.1 has failed 9 times in a row/)
})

test('a failed restart leaves no new pod beside an old one that is ready', () => {
  const world = new World()
    .init('ash', 'birch')
    .apply({ count: 3, ...policy({ order: 'start-first' }) })
    .settle()
  world.ok({ type: 'workload/Restart', name: 'web' })
  for (let second = 0; second < 10; second++) {
    while (world.step());
    for (const pod of world.live())
      if (pod.desired === 'stopped') world.report(pod, { state: 'stopped' })
      else if (pod.generation === 2)
        world.report(pod, {
          state: 'running',
          health: 'unhealthy',
          failures: second,
          containers: [{ name: 'main', image: null, runtimeId: null, state: 'exited', exitCode: 127 }],
        })
    world.wait(1_000)
  }
  assert.match(rollout(world).reason!, /there is none to roll back to$/)
  assert.equal(
    world.live('web').map(({ slot, generation }) => [slot, generation]),
    [
      [1, 1],
      [2, 1],
      [3, 1],
    ],
  )
  assert.is(world.nextPlan(), null, 'nothing is left to do')
})

test('with onFailure continue, the update reaches all pods and finishes as failed', () => {
  const world = crash(updating({ onFailure: 'continue' }))
  assert.equal(
    world.running().map(({ generation }) => generation),
    [2, 2, 2],
  )
  assert.is(rollout(world).state, 'failed')
  assert.match(rollout(world).reason!, /^3 of 3 new pods have failed, such as web.1 has/)
})

test('an update tolerates failed pods up to maxFailureRatio', () => {
  const fail = (facts: Partial<WorkloadSpec['update']>): World => {
    const world = updating(facts, 4)
    for (let round = 0; round < 60; round++) {
      while (world.step());
      world.obey(() => null)
      const first = world.live().find(pod => pod.slot === 1 && pod.generation === 2)
      if (first?.state === 'running') world.report(first, { health: 'unhealthy', failures: 9 })
      world.wait(1_000)
    }
    return world
  }
  assert.is(image(fail({})), 'good')
  const world = fail({ maxFailureRatio: 0.25 })
  assert.equal([image(world), rollout(world).state], ['bad', 'done'])
})

test('a new pod that terminates as failed fails the update', () => {
  const world = updating().settle(pod => (pod.generation === 2 ? 'failed' : null))
  assert.is(image(world), 'good')
  assert.is(rollout(world).undoes?.reason, 'web.1 has failed: exit code 1')
})

test('an update without progress for ten minutes rolls back, and reports what it waited for', () => {
  const world = updating().settle()
  const startMs = world.nowMs
  world.apply({}, { image: 'huge', resources: { cpuMillis: 64_000, memoryBytes: 0 } }).settle()
  assert.is(image(world), 'bad')
  assert.is(world.nowMs - startMs, 605_000)
  assert.match(
    rollout(world).undoes!.reason,
    /^no new pod became available within 10 minutes: web.1 waits: no node fits: /,
  )
  const slow = updating({ progressDeadlineMs: 60_000 })
  slow.step()
  slow.obey()
  slow.step()
  slow.report(slow.slot('web.1'), { state: 'running', health: 'starting' })
  slow.wait(64_999)
  assert.is(slow.nextPlan(), null)
  slow.wait(1)
  slow.settle()
  assert.match(
    rollout(slow).undoes!.reason,
    /^no new pod became available within 65 seconds: web.1 is not ready$/,
  )
})

test('a progress deadline that expired without a leader restarts', () => {
  const world = updating()
  world.step()
  world.obey()
  world.wait(3_600_000)
  world.leadsSinceMs = world.nowMs
  const startMs = world.nowMs
  while (world.step());
  assert.equal([rollout(world).state, image(world)], ['running', 'bad'])
  assert.is(nextDueMs(world.state, world.nowMs), startMs + 605_000)
  world.wait(605_000)
  world.step()
  assert.match(rollout(world).undoes!.reason, /^no new pod became available within 10 minutes/)
})

test('a failed rollback is not rolled back again', () => {
  const world = crash(updating(), 3_600_000, () => true)
  const { state, reason, undoes } = rollout(world)
  assert.equal([image(world), web(world).generation, state, undoes?.generation], ['good', 3, 'failed', 2])
  assert.match(reason!, /This was already a rollback/)
})

test('without a version to roll back to, the update fails and leaves the other pods alone', () => {
  const world = new World().init('ash').apply({}, { image: 'bad' })
  crash(world, 10_000)
  world.apply({}, { image: 'worse' })
  crash(world, 600_000, () => true)
  assert.is(rollout(world).state, 'failed')
  assert.match(rollout(world).reason!, /No earlier version became available/)
  assert.equal(
    world
      .running()
      .map(({ generation }) => generation)
      .sort(),
    [1, 1, 2],
  )
})

test('a failed restart has no other version to roll back to', () => {
  const world = updating().settle().ok({ type: 'workload/Restart', name: 'web' })
  crash(world)
  assert.is(image(world), 'bad')
  assert.match(rollout(world).reason!, /The version is unchanged/)
  assert.equal(
    world
      .running()
      .map(({ generation }) => generation)
      .sort(),
    [2, 2, 3],
  )
})

test('two consecutive bad versions roll back to the last version that became available', () => {
  const world = updating()
  world.step()
  world.apply({}, { image: 'worse' })
  crash(world, 120_000, name => name !== 'good')
  assert.is(image(world), 'good')
  assert.is(rollout(world).state, 'done')
})

test('a version that was restored and replaced at once is still the rollback target', () => {
  const world = updating()
  world.step()
  world.ok({ type: 'workload/Rollback', name: 'web', version: null }).step()
  world.apply({ count: 3, ...policy() }, { image: 'bad' })
  crash(world)
  assert.is(image(world), 'good')
})

test('a dead node does not fail an update', () => {
  const world = updating({}, 4)
  world.step()
  world.obey()
  world.step()
  const { node } = world.slot('web.1')
  world.verdict(node === id('ash') ? 'ash' : 'birch', 'dead').settle()
  assert.is(image(world), 'bad')
  assert.equal([rollout(world).state, rollout(world).readyCount], ['done', 4])
})

test('neither a first start nor a start after a stop is an update', () => {
  const world = new World().init('ash').apply()
  assert.is(web(world).rollout, undefined)
  world.settle().ok({ type: 'workload/Stop', name: 'web' }).settle().apply({}, { image: 'new' }).settle()
  assert.is(web(world).rollout, undefined)
})

test('a stop fails a running update, and the next start is a first start', () => {
  const world = updating().ok({ type: 'workload/Stop', name: 'web' })
  assert.equal(
    [rollout(world).state, rollout(world).reason],
    ['failed', 'the workload was stopped before the update was over'],
  )
  world.settle().ok({ type: 'workload/Restart', name: 'web' }).settle()
  assert.equal([web(world).rollout, world.running().length], [undefined, 3])
})

test('a leader with a clock far ahead neither fails an update nor makes it endless', () => {
  const world = updating()
  world.wait(1e9)
  world.apply({}, { image: 'newer' })
  world.wait(-1e9)
  const startMs = world.nowMs
  world.settle()
  assert.ok(world.nowMs - startMs < 1_000_000)
  assert.is.not(rollout(world).endedAtMs, undefined)
})

test.run()
