/** Automatic removal of retained containers after they exit, as with `docker run --rm`. */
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

const exists = ({ state }: World): boolean => state.workloads.has('job')

for (const state of ['succeeded', 'failed'] as const satisfies readonly PodState[])
  test(`a container that has ${state} is removed, and its exit code is known until then`, () => {
    const world = start()
    const [pod] = world.live('job')
    const exited = { name: 'main', image: 'nginx', runtimeId: 'c1', state: 'exited', exitCode: 3 } as const
    world.report(pod!, { state, containers: [exited] })
    assert.is(world.state.pods.get(pod!.id)?.containers[0]?.exitCode, 3)
    world.settle()
    assert.is(exists(world), false)
    assert.equal(world.pods('job'), [])
    assert.is(world.events.at(-1)?.text, 'it has finished, and is removed automatically')
  })

test('a container that never started is retained, and a stopped one is removed', () => {
  const world = create()
  world.wait(86_400_000)
  assert.ok(exists(world.settle()), 'the container is retained before its first start')
  world.ok({ type: 'workload/Restart', name: 'job' }).settle()
  assert.ok(exists(world), 'the container is retained while it runs')
  world.ok({ type: 'workload/Stop', name: 'job' })
  world.step()
  assert.ok(exists(world), 'the container is retained while it stops')
  assert.not.ok(exists(world.settle()), 'the container is removed once it has stopped')
})

test('a restart, a crash with restarts left and a dead node do not remove the container', () => {
  const restart = { policy: 'on-failure', backoffMs: 100, backoffMsMax: 1_000, attemptsMax: 2 } as const
  const world = start({ restart })
  world.ok({ type: 'workload/Restart', name: 'job' }).settle()
  assert.is(world.running('job').length, 1)
  world.verdict(world.state.nodes.get(world.running('job')[0]!.node)!.name, 'dead').settle()
  assert.is(world.running('job').length, 1)
  world.report(world.running('job')[0]!, { state: 'failed', reason: 'no such image' }).settle()
  assert.is(world.running('job').length, 1)
  world.report(world.running('job')[0]!, { state: 'failed', restarts: 2 }).settle()
  assert.is(exists(world), false, 'no restart is left')
})

test('a container is removed when its TTL expires, unless it was restarted', () => {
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
  assert.ok(exists(world.settle()), 'the restarted container is retained')
  end()
  assert.not.ok(exists(world.settle()), 'the container is removed after its TTL')
})

test('ttlAfterEndMs is rejected for a global workload', () => {
  const [problem] = validateSpec(spec({ kind: 'global', ttlAfterEndMs: 0 }))
  assert.is(problem?.message, 'is not for global workloads, which never end')
})

test('a service without retained containers is removed only after it has been stopped', () => {
  const world = new World()
    .init('ash', 'birch')
    .ok({ type: 'workload/Apply', spec: spec({ name: 'job', count: 1, ttlAfterEndMs: 0 }), checkIndex: null })
    .settle()
  world.report(world.running('job')[0]!, { state: 'failed', reason: 'no such image' }).settle()
  assert.ok(exists(world), 'the failed pod is replaced')
  world.ok({ type: 'workload/Stop', name: 'job' })
  world.step()
  assert.ok(exists(world), 'the service is retained while it stops')
  assert.not.ok(exists(world.settle()), 'the service is removed once it has stopped')
})

test.run()
