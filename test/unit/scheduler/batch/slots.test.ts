import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { explain, nextDueMs, slotEndsOf, type WorkloadSpec } from '../../../../scheduler/index.ts'
import { id, World } from '../fixtures.ts'

const job = (restart: Partial<WorkloadSpec['restart']> = {}, count = 3): Partial<WorkloadSpec> => ({
  name: 'job',
  kind: 'batch',
  count,
  restart: { policy: 'on-failure', backoffMs: 10, backoffMsMax: 1_000, attemptsMax: 2, ...restart },
})

const ends = (world: World): string[] => world.pods('job').map(pod => pod.state)

test('every slot runs to completion once', () => {
  const world = new World()
    .init('ash')
    .apply(job())
    .settle(() => 'succeeded')
  assert.equal(ends(world), ['succeeded', 'succeeded', 'succeeded'])
  assert.is(world.nextPlan(), null)
})

test('scaling up runs only the new slots, and a restart reruns all slots', () => {
  const world = new World()
    .init('ash')
    .apply(job())
    .settle(() => 'succeeded')
  world.ok({ type: 'workload/Scale', name: 'job', count: 4 }).settle(() => 'succeeded')
  assert.is(ends(world).length, 4)
  world.ok({ type: 'workload/Restart', name: 'job' }).settle(() => 'succeeded')
  assert.is(ends(world).length, 8)
})

test('a failing slot is retried attemptsMax times and then counts as failed', () => {
  const world = new World()
    .init('ash')
    .apply(job({}, 1))
    .settle(() => 'failed')
  assert.equal(ends(world), ['failed', 'failed', 'failed'])
})

test('restarts inside a pod count as attempts', () => {
  const world = new World()
    .init('ash')
    .apply(job({ attemptsMax: 3 }, 1))
    .settle()
  world.report(world.slot('job.1'), { state: 'failed', restarts: 3 })
  assert.equal(ends(world.settle(() => 'failed')), ['failed'])
})

test('policy never makes one attempt, and without attemptsMax a slot is retried until it succeeds', () => {
  assert.is(
    ends(
      new World()
        .init('ash')
        .apply(job({ policy: 'never' }, 1))
        .settle(() => 'failed'),
    ).length,
    1,
  )
  let tries = 0
  const world = new World().init('ash').apply(job({ attemptsMax: null }, 1))
  world.settle(() => (++tries < 30 ? 'failed' : 'succeeded'))
  assert.is(tries, 30)
  assert.is(ends(world).at(-1), 'succeeded')
})

test('a lost pod is rerun and does not count as a failed attempt', () => {
  const world = new World()
    .init('ash', 'birch')
    .apply(job({ policy: 'never' }, 2))
    .settle()
  world.verdict('ash', 'dead').settle(() => 'succeeded')
  assert.equal(world.pods('job').filter(pod => pod.state === 'succeeded').length, 2)
})

const drained = (facts: Partial<WorkloadSpec> = {}): World => {
  const world = new World().init('ash', 'birch').apply({ ...job({ policy: 'never' }, 2), ...facts })
  return world.settle().ok({ type: 'node/Drain', id: id('ash') })
}

test('a batch pod finishes on a drained node and is not rerun', () => {
  const world = drained()
  world.step()
  const [pending] = world.state.workloads.get('job')!.pending
  assert.is(
    pending!.reason,
    'it finishes its work on ash, which is drained; after 10 min it is stopped, and restarts on another node',
  )
  const explanation = explain(world.state, `job.${pending!.slot}`, world.nowMs)
  assert.ok(
    explanation?.type === 'slot' &&
      explanation.sentences.some(text => text.includes('finishes its work on ash')),
  )
  world.wait(599_000)
  assert.is(world.step(), null)
  assert.equal(world.spread('job'), { ash: 1, birch: 1 })
  world.settle(() => 'succeeded')
  assert.is(world.pods('job').length, 2, 'no other pod has started')
  assert.equal(world.state.workloads.get('job')!.pending, [])
})

test('after ten minutes, batch pods on a drained node stop before they start elsewhere', () => {
  const world = drained()
  world.step()
  assert.is(nextDueMs(world.state, world.nowMs), world.nowMs + 600_000)
  world.wait(600_000)
  for (let round = 0; round < 20; round++) {
    world.step()
    assert.ok(world.live('job').length <= 2)
    world.obey()
  }
  assert.equal(world.spread('job'), { ash: 0, birch: 2 })
})

test('a batch pod that has not started leaves a drained node at once', () => {
  const world = new World().init('ash', 'birch').apply(job({}, 2))
  world.step()
  world.ok({ type: 'node/Drain', id: id('ash') }).settle()
  assert.equal(world.spread('job'), { ash: 0, birch: 2 })
})

test("an automatic drain stops no batch pod, and an operator's drain then starts the time limit", () => {
  const world = new World().init('ash', 'birch').apply(job({}, 2)).settle()
  world.ok({ type: 'node/Drain', id: id('ash'), ailing: 'its disk is slow' }).step()
  world.wait(3_600_000)
  world.settle()
  assert.equal(world.spread('job'), { ash: 1, birch: 1 })
  world.ok({ type: 'node/Drain', id: id('ash') }).settle()
  assert.equal(world.spread('job'), { ash: 0, birch: 2 })
})

test('only slots with no attempts left count as failed', () => {
  const world = new World().init('ash')
  const restart = { policy: 'on-failure', backoffMs: 0, backoffMsMax: 0, attemptsMax: 1 } as const
  world.apply({ kind: 'batch', count: 2, restart }).settle()
  const countNow = () =>
    slotEndsOf(world.state, world.state.workloads.get('web')!).filter(({ as }) => as === 'failed').length
  world.report(world.slot('web.1'), { state: 'failed', restarts: 0 })
  assert.is(countNow(), 0)
  world.settle(pod => (pod.slot === 1 ? 'failed' : 'succeeded'))
  assert.is(countNow(), 1)
  world.ok({ type: 'workload/Scale', name: 'web', count: 0 })
  assert.is(countNow(), 0)
})

test.run()
