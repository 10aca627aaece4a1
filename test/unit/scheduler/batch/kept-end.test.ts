/** Kept containers that are removed after their end, as `docker run --rm` asks. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type PodState, validateSpec, type WorkloadSpec } from '../../../../scheduler/index.ts'
import { container, spec, World } from '../fixtures.ts'

const plain = (facts: Partial<WorkloadSpec> = {}): WorkloadSpec =>
  spec({
    name: 'job',
    count: 1,
    pod: { labels: {}, containers: [container()], keepContainers: true },
    restart: { policy: 'never', backoffMs: 100, backoffMsMax: 1_000, attemptsMax: null },
    ttlAfterEndMs: 0,
    ...facts,
  })

const create = (facts: Partial<WorkloadSpec> = {}): World =>
  new World()
    .init('ash', 'birch')
    .ok({ type: 'workload/Apply', spec: plain(facts), checkIndex: null, stopped: true })
    .settle()

const start = (facts: Partial<WorkloadSpec> = {}): World =>
  create(facts).ok({ type: 'workload/Restart', name: 'job' }).settle()

const isThere = ({ state }: World): boolean => state.workloads.has('job')

for (const state of ['succeeded', 'failed'] as const satisfies readonly PodState[])
  test(`a container that has ${state} is removed, and its exit code is known until then`, () => {
    const world = start()
    const [pod] = world.live('job')
    const exited = { name: 'main', image: 'nginx', runtimeId: 'c1', state: 'exited', exitCode: 3 } as const
    world.report(pod!, { state, containers: [exited] })
    assert.is(world.state.pods.get(pod!.id)?.containers[0]?.exitCode, 3)
    world.settle()
    assert.is(isThere(world), false)
    assert.equal(world.pods('job'), [])
    assert.is(world.events.at(-1)?.text, 'it has finished, and is removed automatically')
  })

test('a container that was never started stays, and one that is stopped goes', () => {
  const world = create()
  world.wait(86_400_000)
  assert.ok(isThere(world.settle()), 'it waits for its start')
  world.ok({ type: 'workload/Restart', name: 'job' }).settle()
  assert.ok(isThere(world), 'it runs')
  world.ok({ type: 'workload/Stop', name: 'job' })
  world.step()
  assert.ok(isThere(world), 'it is stopping')
  assert.not.ok(isThere(world.settle()), 'it has stopped')
})

test('a restart, a crash with restarts left and a dead node leave the container there', () => {
  const restart = { policy: 'on-failure', backoffMs: 100, backoffMsMax: 1_000, attemptsMax: 2 } as const
  const world = start({ restart })
  world.ok({ type: 'workload/Restart', name: 'job' }).settle()
  assert.is(world.running('job').length, 1)
  world.verdict(world.state.nodes.get(world.running('job')[0]!.node)!.name, 'dead').settle()
  assert.is(world.running('job').length, 1)
  world.report(world.running('job')[0]!, { state: 'failed', reason: 'no such image' }).settle()
  assert.is(world.running('job').length, 1)
  world.report(world.running('job')[0]!, { state: 'failed', restarts: 2 }).settle()
  assert.is(isThere(world), false, 'no restart is left')
})

test('with a longer time, it is removed when that is over, unless it was started again', () => {
  const world = start({ ttlAfterEndMs: 60_000 })
  const end = () => {
    world.report(world.running('job')[0]!, { state: 'succeeded' })
    while (world.step() !== null);
  }
  end()
  world.wait(59_000)
  assert.is(world.step(), null)
  world.ok({ type: 'workload/Restart', name: 'job' }).settle()
  world.wait(60_000)
  assert.ok(isThere(world.settle()), 'it runs again')
  end()
  assert.not.ok(isThere(world.settle()), 'its time is over')
})

test('a global workload never ends, so that it cannot be removed after its end', () => {
  const [problem] = validateSpec(spec({ kind: 'global', ttlAfterEndMs: 0 }))
  assert.is(problem?.message, 'is not for global workloads, which never end')
})

test('a service without kept containers is removed when it has been stopped, and not before', () => {
  const world = new World()
    .init('ash', 'birch')
    .ok({ type: 'workload/Apply', spec: spec({ name: 'job', count: 1, ttlAfterEndMs: 0 }), checkIndex: null })
    .settle()
  world.report(world.running('job')[0]!, { state: 'failed', reason: 'no such image' }).settle()
  assert.ok(isThere(world), 'its pod is replaced')
  world.ok({ type: 'workload/Stop', name: 'job' })
  world.step()
  assert.ok(isThere(world), 'it is stopping')
  assert.not.ok(isThere(world.settle()), 'it has stopped')
})

test.run()
