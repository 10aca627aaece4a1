/** In-place resizing of retained containers. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { ContainerSpec, WorkloadSpec } from '../../../../scheduler/index.ts'
import { container, spec, World } from '../fixtures.ts'

const plain = (one: Partial<ContainerSpec> = {}, facts: Partial<WorkloadSpec> = {}): WorkloadSpec =>
  spec({
    name: 'db',
    count: 1,
    pod: { labels: {}, containers: [container(one)], keepContainers: true },
    ...facts,
  })

const change = (workload: WorkloadSpec) =>
  ({ type: 'workload/Apply', spec: workload, checkIndex: null }) as const
const cpus = (cpuMillis: number) => ({ resources: { cpuMillis, memoryBytes: 0 } })

const start = (): World =>
  new World()
    .init('ash')
    .ok(change(plain({ dockerOptions: { ShmSize: 1, PidsLimit: 9 } })))
    .settle()

test('limits, reservations and the restart policy change in place', () => {
  const world = start()
  const { id } = world.slot('db.1')
  const limits = { limits: { memoryBytes: 2 ** 20 }, dockerOptions: { ShmSize: 1, CpuShares: 512 } }
  world.ok(change(plain({ ...limits, ...cpus(3_000) }))).settle()
  const pod = world.slot('db.1')
  assert.is(pod.id, id)
  assert.equal(pod.resources, { cpuMillis: 3_000, memoryBytes: 0 })
  const restart = { policy: 'never', backoffMs: 1, backoffMsMax: 1, attemptsMax: null } as const
  world.ok(change(plain({ ...limits, ...cpus(3_000) }, { restart }))).settle()
  assert.is(world.slot('db.1').id, id)
  assert.is(world.state.workloads.get('db')?.generation, 1)
  assert.is(world.state.workloads.get('db')?.versions, undefined)
})

test('a setting that requires a new container replaces the pod', () => {
  const world = start()
  world.ok(change(plain({ dockerOptions: { ShmSize: 2, PidsLimit: 9 } }))).settle()
  assert.is(world.slot('db.1').generation, 2)
  world.apply({ name: 'web', count: 1 }, cpus(100)).settle()
  world.apply({ name: 'web', count: 1 }, cpus(200)).settle()
  assert.is(world.slot('web.1').generation, 2, 'a pod without retained containers is replaced on a resize')
})

test("a reservation that exceeds the node's free capacity is rejected, and nothing changes", () => {
  const world = start()
  world.apply({ name: 'web', count: 1 }, cpus(3_000)).settle()
  world.refused(change(plain({ dockerOptions: { ShmSize: 1, PidsLimit: 9 }, ...cpus(2_000) })), 'E_CONFLICT')
  const outcome = world.do(change(plain({ dockerOptions: { ShmSize: 1, PidsLimit: 9 }, ...cpus(2_000) })))
  assert.is(
    outcome.ok ? '' : outcome.refusal.message,
    'db.1 runs on node ash, which has 1 of 2 CPU for it: ask for less, or stop other pods there',
  )
  world.ok({ type: 'workload/Stop', name: 'db' }).settle()
  world.ok({ ...change(plain({ dockerOptions: { ShmSize: 1 }, ...cpus(2_000) })), stopped: true })
})

test('placement uses the changed reservation', () => {
  const world = start()
  const reserve = (cpuMillis: number) =>
    world.ok(change(plain({ dockerOptions: { ShmSize: 1, PidsLimit: 9 }, ...cpus(cpuMillis) }))).settle()
  reserve(3_000)
  world.apply({ name: 'web', count: 1 }, cpus(2_000)).settle()
  assert.is(world.running('web').length, 0, 'only one CPU is free')
  reserve(1_000)
  assert.is(world.running('web').length, 1)
})

test('a stopped container restarts with its new limits', () => {
  const world = start()
  const { id } = world.slot('db.1')
  world.ok({ type: 'workload/Stop', name: 'db' }).settle()
  world.ok({ ...change(plain({ dockerOptions: { ShmSize: 1 }, ...cpus(2_000) })), stopped: true })
  world.ok({ type: 'workload/Restart', name: 'db' }).settle()
  assert.is(world.slot('db.1').resumes, id)
  assert.is(world.slot('db.1').resources.cpuMillis, 2_000)
})

test.run()
