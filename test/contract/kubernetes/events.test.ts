/** Events as `kubectl describe` and `kubectl get events` show them. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { logEventsOf } from '../../../node/dialects/kubernetes/kinds/events/log-events.ts'
import type { ContainerStatus, Version, WaitReason, WorkloadSpec } from '../../../scheduler/index.ts'
import { closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { ask, type Endpoint } from '../../harness/api/client.ts'
import { AT_MS, spec } from '../../harness/api/world.ts'

const events = suite('Kubernetes events')
events.after.each(closeAll)

type Event = {
  readonly metadata: { readonly name: string; readonly uid: string }
  readonly involvedObject: { readonly kind: string; readonly name: string }
  readonly type: string
  readonly reason: string
  readonly message: string
}

/** Replaces the generated parts of names: ReplicaSet hashes and pod ids. */
const normalize = (text: string): string =>
  text.replaceAll(/-[a-z0-9]{7,10}\b/g, '-HASH').replaceAll(/-p\d+\b/g, '-ID')

const eventsOf = async (endpoint: Endpoint, kind: string): Promise<readonly string[]> => {
  const response = await ask(
    endpoint,
    `/api/v1/namespaces/default/events?fieldSelector=involvedObject.kind=${kind}`,
  )
  const { items } = response.json<{ items: readonly Event[] }>()
  assert.is(
    new Set(items.map(({ metadata }) => metadata.uid)).size,
    items.length,
    'each event has its own id',
  )
  return items.map(({ reason, message }) => normalize(`${reason}: ${message}`))
}

const image = (name: string): WorkloadSpec['pod'] => {
  const { pod } = spec('web')
  return { ...pod, containers: pod.containers.map(container => ({ ...container, image: name })) }
}

const status = (changes: Partial<ContainerStatus>): ContainerStatus => ({
  name: 'main',
  image: 'nginx',
  runtimeId: null,
  state: 'waiting',
  exitCode: null,
  ...changes,
})

events('a Deployment emits events when its ReplicaSets are scaled', async () => {
  const { local, world } = await startApiCluster()
  world.apply(spec('web', { count: 1 }))
  world.apply(spec('web', { count: 3 }))
  world.apply(spec('web', { count: 3, pod: image('nginx:2') }))
  world.log.commit({ type: 'workload/Scale', name: 'web', count: 2, atMs: AT_MS })
  const { state } = world.log
  const after = state.workloads.get('web')!
  const [{ generation: from }] = after.versions as [Version]
  const rollout = { generation: 2, from, startedAtMs: AT_MS, readyCount: 2, progressedAtMs: AT_MS }
  const rows = {
    before: { ...after, rollout: { ...rollout, state: 'running' } },
    after: { ...after, rollout: { ...rollout, state: 'done' } },
  } as const
  const change = { table: 'workload', index: 9, atMs: AT_MS, ...rows } as const
  const [ended] = logEventsOf(state, { index: 9, command: null as never, changes: [change] })
  assert.is(
    normalize(String(ended?.message)),
    'Scaled down replica set web-HASH from 2 to 0',
    'a rollout completes',
  )
  assert.equal(await eventsOf(local, 'Deployment'), [
    'ScalingReplicaSet: Scaled up replica set web-HASH from 0 to 1',
    'ScalingReplicaSet: Scaled up replica set web-HASH from 1 to 3',
    'ScalingReplicaSet: Scaled up replica set web-HASH from 0 to 3',
    'ScalingReplicaSet: Scaled down replica set web-HASH from 3 to 2',
  ])
})

events('a pod emits scheduling and container lifecycle events', async () => {
  const { local, world } = await startApiCluster()
  world.apply(spec('web'))
  world.settle()
  const [id] = [...world.log.state.pods.keys()]
  const report = (container: Partial<ContainerStatus>) =>
    world.report({ id: id!, state: 'running', containers: [status(container)] })
  report({ state: 'running', runtimeId: 'a', startedAtMs: AT_MS })
  report({ state: 'running', runtimeId: 'b', startedAtMs: AT_MS + 1, restarts: 1 })
  world.log.commit({ type: 'workload/Stop', name: 'web', atMs: AT_MS })
  world.settle()
  const lines = await eventsOf(local, 'Pod')
  assert.equal(
    lines.map(line => line.split(':')[0]),
    ['Scheduled', 'Pulled', 'Created', 'Started', 'BackOff', 'Killing'],
    'a restart is aggregated into the events of the first start',
  )
  assert.match(lines[0]!, /^Scheduled: Successfully assigned default\/web-1-\w+ to ash$/)
  assert.equal(lines.slice(1, 4), [
    'Pulled: Container image "nginx" already present on machine',
    'Created: Created container: main',
    'Started: Started container main',
  ])
  assert.equal(
    (await eventsOf(local, 'ReplicaSet')).map(line => line.split(': web')[0]),
    ['SuccessfulCreate: Created pod', 'SuccessfulDelete: Deleted pod'],
  )
})

events('a pod that cannot start or fails its probes emits the reason', async () => {
  const { local, world } = await startApiCluster()
  world.apply(spec('web'))
  world.settle()
  const [id] = [...world.log.state.pods.keys()]
  const report = (trouble: WaitReason | null, changes: Partial<ContainerStatus> = {}, failures = 0) => {
    const container = status({ ...changes, ...(trouble === null ? {} : { trouble }) })
    world.report({ id: id!, state: 'running', containers: [container], ...(failures ? { failures } : {}) })
  }
  const running = { state: 'running', runtimeId: 'a', startedAtMs: AT_MS } as const
  report({ type: 'config', config: 'web', isFile: true, kind: 'config' })
  report({ type: 'config', config: 'db', kind: 'secret' })
  report({ type: 'config', config: 'db', kind: 'secret', key: 'password' })
  report({ type: 'image', text: 'not found' }, {}, 1)
  report({ type: 'image', text: 'no answer' }, {}, 2)
  report(null, running)
  report({ type: 'readiness', text: 'status 503' }, running)
  report({ type: 'readiness', text: 'status 503 (2 times)' }, running)
  report({ type: 'health', text: 'status 500 (3 times)' }, running)
  report(null, { state: 'exited', runtimeId: 'a' })
  assert.equal((await eventsOf(local, 'Pod')).slice(1), [
    'FailedMount: MountVolume.SetUp failed for volume "web" : configmap "web" not found',
    'Failed: Error: secret "db" not found',
    "Failed: Error: couldn't find key password in Secret default/db",
    'Failed: Failed to pull image "nginx": not found',
    'Failed: Error: ErrImagePull',
    'BackOff: Back-off pulling image "nginx"',
    'Failed: Error: ImagePullBackOff',
    'Pulled: Container image "nginx" already present on machine',
    'Created: Created container: main',
    'Started: Started container main',
    'Unhealthy: Readiness probe failed: status 503',
    'Unhealthy: Liveness probe failed: status 500 (3 times)',
    'Killing: Container main failed liveness probe, will be restarted',
  ])
})

events('an unschedulable pod emits FailedScheduling with the reason', async () => {
  const { local, world } = await startApiCluster()
  const { place } = spec('web')
  const constraint = { attribute: 'zone', operator: '==', values: ['moon'], hard: true, weight: 50 } as const
  world.apply(spec('web', { place: { ...place, constraints: [constraint] } }))
  world.settle()
  const [line] = await eventsOf(local, 'Pod')
  assert.match(line!, /^FailedScheduling: .*zone/)
})

events('a cordoned node emits NodeNotSchedulable', async () => {
  const { local, world } = await startApiCluster()
  const id = 'peer-ash' as never
  world.log.commit({ type: 'node/Set', id, cordoned: true, atMs: AT_MS } as never)
  const lines = await eventsOf(local, 'Node')
  assert.ok(
    lines.includes('NodeNotSchedulable: Node ash status is now: NodeNotSchedulable'),
    lines.join('\n'),
  )
})

events('deleting a generated event returns a Status without a uid to wait for', async () => {
  const { local } = await startApiCluster()
  const path = '/api/v1/namespaces/default/events'
  const [event] = (await ask(local, path)).json<{ items: readonly Event[] }>().items
  const removed = await ask(local, `${path}/${event!.metadata.name}`, { method: 'DELETE' })
  const { kind, details } = removed.json<{ kind: string; details: object }>()
  assert.equal([kind, details], ['Status', { name: event!.metadata.name, kind: 'events' }])
})

events.run()
