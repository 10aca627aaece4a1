/** The start, completion and removal of batches. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  explain,
  nextDueMs,
  type Pod,
  type PodState,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { World } from '../fixtures.ts'

const job = (facts: Partial<WorkloadSpec> = {}): Partial<WorkloadSpec> => ({
  name: 'job',
  kind: 'batch',
  count: 3,
  restart: { policy: 'on-failure', backoffMs: 10, backoffMsMax: 1_000, attemptsMax: 2 },
  ...facts,
})

const start = (facts: Partial<WorkloadSpec> = {}): World => new World().init('ash', 'birch').apply(job(facts))

const succeed = (): PodState => 'succeeded'
const batchOf = (world: World) => world.state.workloads.get('job')?.batch
const endOf = (world: World) => batchOf(world)?.end

/** Applies plans until none is left, without advancing the clock. */
const planAll = (world: World): World => {
  for (let round = 0; world.step() !== null; round++) assert.ok(round < 10, 'planning converges')
  return world
}

test('a batch succeeds when all its slots have succeeded', () => {
  const world = planAll(start())
  const startedAtMs = world.nowMs
  world.wait(5_000)
  world.obey(pod => (pod.slot === 3 ? null : 'succeeded'))
  planAll(world)
  assert.equal(batchOf(world), { startedAtMs })
  world.settle(succeed)
  assert.equal(endOf(world), { as: 'succeeded', atMs: world.nowMs, succeededCount: 3 })
  assert.is(world.events.at(-1)?.text, '3 of 3 pods, after 5 s')
  assert.is(world.eventVerbs('workload/job').at(-1), 'succeeded')
})

test('a batch with a failed slot fails only after its other pods have finished', () => {
  const world = start().settle(pod => (pod.slot === 2 ? 'failed' : null))
  assert.is(endOf(world), undefined)
  assert.equal(
    world.live('job').map(({ slot, desired }) => [slot, desired]),
    [
      [1, 'running'],
      [3, 'running'],
    ],
  )
  world.settle(succeed)
  const reason = 'job.2 has failed 3 times, most recently: exit code 1'
  assert.equal(endOf(world), { as: 'failed', atMs: endOf(world)?.atMs, succeededCount: 2, reason })
  assert.equal(explain(world.state, 'job', world.nowMs)?.sentences, [`job has failed after 0 s: ${reason}.`])
})

test('the slots after a failed one still run', () => {
  const restart = { policy: 'never', backoffMs: 10, backoffMsMax: 1_000, attemptsMax: null } as const
  const world = start({ count: 9, parallelism: 2, restart }).settle(({ slot }) =>
    slot % 2 === 0 ? 'failed' : 'succeeded',
  )
  assert.is(endOf(world)?.succeededCount, 5)
  assert.is(endOf(world)?.reason, 'job.2, job.4, job.6 and 1 other have failed; job.2: exit code 1')
})

test('a deadline stops running pods, and its reason names earlier failures', () => {
  const restart = { policy: 'never', backoffMs: 10, backoffMsMax: 1_000, attemptsMax: null } as const
  const world = start({ activeDeadlineMs: 30_000, restart }).settle(pod => (pod.slot < 3 ? 'failed' : null))
  world.wait(30_000)
  planAll(world)
  assert.is(
    endOf(world)?.reason,
    'its deadline of 30 s has passed, with 0 of 3 succeeded; job.1 and job.2 have failed; job.1: exit code 1',
  )
  assert.is(world.live('job').length, 0)
})

test('parallelism limits concurrent pods, and the lowest free slots start first', () => {
  const world = planAll(start({ count: 6, parallelism: 2 }))
  const slots = (): number[] => world.live('job').map(({ slot }) => slot)
  assert.equal(slots(), [1, 2])
  assert.equal(explain(world.state, 'job.4', world.nowMs)?.sentences, [
    'job.4 has no pod now: it is queued, because parallelism is 2.',
  ])
  world.obey()
  world.report(world.slot('job.2'), { state: 'succeeded' })
  planAll(world)
  assert.equal(slots(), [1, 3])
  world.settle(succeed)
  assert.is(endOf(world)?.succeededCount, 6)
})

test('a batch fails at its deadline, even if its pods never ran', () => {
  const world = planAll(start({ activeDeadlineMs: 30_000 }))
  const pulling = world.slot('job.1')
  world.report(pulling, { state: 'preparing', reason: 'pulls busybox' })
  const dueMs = world.nowMs + 30_000
  assert.is(nextDueMs(world.state, world.nowMs), dueMs)
  world.nowMs = dueMs - 1
  assert.is(world.nextPlan(), null)
  world.nowMs = dueMs
  planAll(world)
  assert.is(
    endOf(world)?.reason,
    'its deadline of 30 s has passed, with 0 of 3 succeeded; job.1 was still preparing (pulls busybox)',
  )
  assert.is(
    world.live('job').every(({ desired }) => desired === 'stopped'),
    true,
  )
})

test('a deadline runs while no node has capacity, but not while the batch waits for dependencies', () => {
  const tooBig = { resources: { cpuMillis: 90_000, memoryBytes: 0 } }
  const world = new World()
    .init('ash')
    .apply(job({ activeDeadlineMs: 30_000 }), tooBig)
    .settle()
  assert.is(endOf(world)?.as, 'failed')
  const later = start({ activeDeadlineMs: 30_000, dependsOn: ['db'] })
  planAll(later).wait(100_000)
  planAll(later)
  assert.is(batchOf(later), undefined)
  later.apply({ name: 'db', count: 1 }).settle(pod => (pod.workload === 'job' ? 'succeeded' : null))
  assert.is(endOf(later)?.as, 'succeeded')
})

test('a pod that succeeds before the deadline plan is applied counts as a success', () => {
  const world = planAll(start({ count: 1, activeDeadlineMs: 30_000 }))
  world.wait(30_000)
  const late = world.nextPlan()!
  world.report(world.slot('job.1'), { state: 'succeeded' })
  world.refused({ type: 'plan/Apply', plan: late }, 'E_STALE_PLAN')
  assert.is(endOf(planAll(world))?.as, 'succeeded')
  world.refused({ type: 'plan/Apply', plan: late }, 'E_STALE_PLAN')
})

test('a start time in the future, from clock skew, delays the deadline at most once', () => {
  const world = new World().init('ash')
  const trueMs = world.nowMs
  world.nowMs += 1e9
  planAll(world.apply(job({ activeDeadlineMs: 30_000 })))
  world.nowMs = trueMs
  planAll(world)
  assert.is(nextDueMs(world.state, trueMs), trueMs + 30_000)
})

test('a finished batch is removed after ttlAfterEndMs, with everything it owns', () => {
  const world = start({ ttlAfterEndMs: 60_000 })
  const owned = { ...world.state.workloads.get('job')!.spec, name: 'part', ttlAfterEndMs: undefined }
  const { ttlAfterEndMs: _, ...spec } = owned
  world.ok({ type: 'workload/Apply', spec, checkIndex: null, owner: 'workload/job' })
  const done = (): boolean => endOf(world) !== undefined
  for (let round = 0; !done(); round++) {
    assert.ok(round < 20)
    planAll(world).obey(succeed)
  }
  assert.is(nextDueMs(world.state, world.nowMs), world.nowMs + 60_000)
  world.wait(59_999)
  assert.ok(planAll(world).state.workloads.has('job'))
  world.wait(1)
  planAll(world)
  assert.equal([...world.state.workloads.keys()], [])
  assert.is(world.pods().length, 0)
  assert.equal(
    world.events.filter(({ verb }) => verb === 'removed').map(({ text }) => text),
    ['it succeeded 60 s ago', ''],
  )
})

test('a batch whose last pod is on a dead node runs that slot again', () => {
  const world = planAll(start({ count: 2 }))
  world.obey(pod => (pod.slot === 1 ? 'succeeded' : null))
  const last = world.slot('job.2')
  world.ok({ type: 'node/Verdict', id: last.node, state: 'dead', reason: 'no answer' }).settle(succeed)
  assert.is(endOf(world)?.as, 'succeeded')
  assert.is(world.pods('job').filter(pod => pod.slot === 1).length, 1)
})

test('a succeeded slot is not rerun when its node leaves', () => {
  const world = planAll(start({ count: 2 }))
  const first = world.slot('job.1')
  world.report(first, { state: 'succeeded' })
  world.ok({ type: 'node/Leave', id: first.node }).settle(succeed)
  assert.is(endOf(world)?.as, 'succeeded')
  assert.is(world.pods('job').filter(pod => pod.slot === 1).length, 1)
})

const podCount = (world: World): number => world.pods('job').length

test('a finished batch reruns after a restart or a template change, but not after an unchanged apply', () => {
  const world = start().settle(succeed)
  const firstEnd = endOf(world)
  world.wait(1_000)
  world
    .apply(job())
    .apply(job({ ttlAfterEndMs: 1e9 }))
    .apply(job())
  assert.equal(endOf(world), firstEnd)
  assert.is(world.nextPlan(), null)
  world.ok({ type: 'workload/Restart', name: 'job' }).settle(succeed)
  assert.is(podCount(world), 6)
  assert.is(endOf(world)?.atMs, world.nowMs)
  world.apply(job(), { image: 'other' }).settle(succeed)
  assert.is(podCount(world), 9)
})

test('scaling up a succeeded batch runs the new slots, and scaling down keeps its result', () => {
  const world = start().settle(succeed)
  const end = endOf(world)
  world.ok({ type: 'workload/Scale', name: 'job', count: 2 }).settle(succeed)
  assert.equal(endOf(world), end)
  world.ok({ type: 'workload/Scale', name: 'job', count: 5 }).settle(succeed)
  assert.is(podCount(world), 5)
  assert.is(endOf(world)?.succeededCount, 5)
})

test('a failed batch resumes when it is given more retries', () => {
  const isHard = ({ slot }: Pod): PodState => (slot === 1 ? 'failed' : 'succeeded')
  const world = start().settle(isHard)
  assert.is(endOf(world)?.as, 'failed')
  world.apply(job({ restart: { policy: 'on-failure', backoffMs: 10, backoffMsMax: 1_000, attemptsMax: 3 } }))
  world.settle(succeed)
  assert.is(endOf(world)?.as, 'succeeded')
})

test('the deadline of a stopped batch is reset when it starts again', () => {
  const world = planAll(start({ activeDeadlineMs: 30_000 }))
  world.ok({ type: 'workload/Stop', name: 'job' }).settle()
  world.wait(100_000)
  planAll(world)
  assert.is(batchOf(world), undefined)
  world.apply(job({ activeDeadlineMs: 30_000 })).settle(succeed)
  assert.is(endOf(world)?.as, 'succeeded')
})

test('a batch without pods succeeds at once', () => {
  assert.is(endOf(start({ count: 0 }).settle())?.as, 'succeeded')
})

test.run()
