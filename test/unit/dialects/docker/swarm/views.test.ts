/** Services, tasks and nodes as Docker's clients see them. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import type { Caller } from '../../../../../node/api/requests/request.ts'
import { withDefaults } from '../../../../../node/dialects/docker/swarm/services/defaults.ts'
import { ownServices } from '../../../../../node/dialects/docker/swarm/services/find.ts'
import { SERVICES } from '../../../../../node/dialects/docker/swarm/services/translation.ts'
import { modeNameOf, serviceOf } from '../../../../../node/dialects/docker/swarm/services/view-services.ts'
import { tasksOf } from '../../../../../node/dialects/docker/swarm/services/view-tasks.ts'
import type { Workload } from '../../../../../scheduler/index.ts'
import { container } from '../../../scheduler/fixtures.ts'
import { DockerWorld, UNSCOPED } from '../world.ts'
import { EXAMPLES } from './examples.ts'

type Service = {
  readonly Spec: JsonMap
  readonly PreviousSpec?: JsonMap
  readonly UpdateStatus?: { readonly State: string; readonly Message: string }
  readonly ServiceStatus?: object
}

const inspect = (world: DockerWorld, hasStatus = false): Service =>
  serviceOf(world.state, world.state.workloads.get('web')!, { hasStatus }) as Service

test('a spec with its defaults filled in translates to the same workload', () => {
  for (const example of EXAMPLES)
    for (const isWhole of [false, true])
      assert.equal(
        SERVICES.read(withDefaults(example, isWhole), null),
        // Docker shows no init process and a stop grace period of 10 s, which are the defaults.
        { ...SERVICES.read(example, null), ...withGrace(example, isWhole) },
      )
})

const withGrace = (example: (typeof EXAMPLES)[number], isWhole: boolean): object => {
  const spec = SERVICES.read(example, null)
  return isWhole ? { pod: { ...spec.pod, stopGraceMs: spec.pod.stopGraceMs ?? 10_000 } } : {}
}

test('numbers are explicit where a client would read a missing one as 0 and send it back', () => {
  const mounts = [
    { path: '/run/secrets/key', source: { config: 'key' }, subPath: 'content' },
    { path: '/www', source: { hostPath: '/srv' } },
  ]
  const world = new DockerWorld().init('ash') as DockerWorld
  world.apply({
    pod: { labels: {}, containers: [container({ image: 'nginx', mounts })] },
    update: { parallelism: 1, order: 'stop-first' },
  })
  const { TaskTemplate, UpdateConfig } = inspect(world).Spec as {
    readonly TaskTemplate: { readonly ContainerSpec: JsonMap }
    readonly UpdateConfig: JsonMap
  }
  assert.is(
    UpdateConfig.Parallelism,
    1,
    'Parallelism is explicit, because the failure action is not the default',
  )
  const [secret] = TaskTemplate.ContainerSpec.Secrets as readonly { readonly File: JsonMap }[]
  assert.is(secret?.File.Mode, 0o444)
  const [mount] = TaskTemplate.ContainerSpec.Mounts as readonly JsonMap[]
  assert.is(mount?.Type, 'bind')
})

test('a workload from another API appears as a service, with replica and task counts', () => {
  const world = new DockerWorld().init('ash') as DockerWorld
  world.apply({ count: 2, pod: { labels: {}, containers: [container({ image: 'nginx' })] } })
  world.step()
  const { Spec, ServiceStatus } = inspect(world, true)
  assert.equal(Spec.Mode, { Replicated: { Replicas: 2 } })
  assert.equal((Spec.TaskTemplate as { readonly ForceUpdate: number }).ForceUpdate, 0)
  assert.equal(ServiceStatus, { RunningTasks: 0, DesiredTasks: 2, CompletedTasks: 0 })
  for (const pod of world.state.pods.values()) world.run(pod)
  assert.equal(inspect(world, true).ServiceStatus, { RunningTasks: 2, DesiredTasks: 2, CompletedTasks: 0 })
  assert.is(inspect(world).ServiceStatus, undefined, 'ServiceStatus is returned only on request')
})

test('a standalone container is not listed as a service', () => {
  const world = new DockerWorld().init('ash') as DockerWorld
  world.apply({ pod: { labels: {}, containers: [container({ image: 'nginx' })], keepContainers: true } })
  assert.equal(ownServices(world.state, UNSCOPED as Caller), [])
})

test('UpdateStatus and PreviousSpec are returned until the next change by a client', () => {
  const world = new DockerWorld().init('ash') as DockerWorld
  const withImage = (image: string) => ({ pod: { labels: {}, containers: [container({ image })] } })
  world.apply(withImage('nginx:1'))
  world.step()
  for (const pod of world.state.pods.values()) world.run(pod)
  assert.is(inspect(world).UpdateStatus, undefined)
  world.wait(1_000)
  world.apply(withImage('nginx:2'))
  const { PreviousSpec, UpdateStatus } = inspect(world)
  assert.is(UpdateStatus?.State, 'updating')
  assert.is(SERVICES.read(PreviousSpec ?? {}, null).pod.containers[0]?.image, 'nginx:1')
  world.wait(1_000)
  world.apply({ ...withImage('nginx:2'), count: 5 })
  assert.is(
    inspect(world).UpdateStatus,
    undefined,
    'a stale UpdateStatus would end the wait of docker service scale',
  )
})

test('job slots start at 0, and tasks of a global service have no slot', () => {
  const world = new DockerWorld().init('ash') as DockerWorld
  const tasks = (kind: Workload['spec']['kind']) => {
    const image = { pod: { labels: {}, containers: [container({ image: 'nginx' })] } }
    world.apply({ name: kind, kind, count: 1, ...image })
    world.step()
    const workload = world.state.workloads.get(kind)!
    return [modeNameOf(workload.spec), ...tasksOf(world.state, workload).map(({ Slot }) => Slot)]
  }
  assert.equal(tasks('service'), ['replicated', 1])
  assert.equal(tasks('batch'), ['replicated-job', 0])
  assert.equal(tasks('global'), ['global', undefined])
})

test.run()
