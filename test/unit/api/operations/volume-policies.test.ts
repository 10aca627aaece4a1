/** Backup and replication policies through the native, Kubernetes and Docker APIs. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { VolumeView, WorkloadView, WriteResult } from '../../../../node/dialects/native/schema/api.ts'
import { VOLUME_KIND, type VolumePolicy } from '../../../../scheduler/index.ts'
import { bearer, closeAll, startApiCluster } from '../../../harness/api/api-cluster.ts'
import { type ApiResponse, ask } from '../../../harness/api/client.ts'

const cluster = await startApiCluster(['ash', 'birch'])
const { world } = cluster
test.after(closeAll)

const KEEP = { last: 3, daily: 7, weekly: 4, monthly: 6 }
const DAILY = { backup: { schedule: '0 3 * * *', keep: KEEP } }
const HOURLY = { backup: { schedule: '0 * * * *', keep: { ...KEEP, hourly: 24 } } }
const CLAIMS = '/api/v1/namespaces/default/persistentvolumeclaims'
const SETS = '/apis/apps/v1/namespaces/default/statefulsets'
const CLAIM_SPEC = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }

const send = (method: string, path: string, body?: unknown, token?: string): Promise<ApiResponse> =>
  token === undefined
    ? ask(cluster.local, path, { method, body })
    : ask(cluster.remote, path, { method, body, ...bearer(token) })

const must = async (pending: Promise<ApiResponse>): Promise<ApiResponse> => {
  const response = await pending
  assert.ok(response.status < 300, response.text)
  world.settle()
  return response
}

const rejects = async (pending: Promise<ApiResponse>, status: number, pattern: RegExp): Promise<void> => {
  const { index } = world.log.state
  const response = await pending
  assert.is(response.status, status, response.text)
  assert.match(response.text, pattern)
  assert.ok(world.log.state.index <= index + 1, 'at most the rejected command is logged')
}

const apply = (name: string, mount: object, more: object = {}, token?: string): Promise<ApiResponse> => {
  const containers = [{ image: 'postgres', mounts: [{ path: '/data', volume: name, ...mount }], ...more }]
  return send('POST', '/tutti/v1/workloads', { spec: { name, pod: { containers } } }, token)
}
const create = (name: string, more: object = {}) => send('POST', '/tutti/v1/volumes', { name, ...more })
const set = (name: string, policy: object, token?: string) =>
  send('POST', `/tutti/v1/volumes/${name}/policy`, { policy }, token)
const patch = (path: string, body: object) =>
  ask(cluster.local, path, {
    method: 'PATCH',
    body,
    headers: { 'content-type': 'application/merge-patch+json' },
  })
const policyOf = (name: string): VolumePolicy | undefined =>
  VOLUME_KIND.get(world.log.state, name)?.spec.policy
const generationOf = (name: string): number | undefined => world.log.state.workloads.get(name)?.generation

test("a mount's policy reaches its volume, and a new schedule replaces no pod", async () => {
  await must(apply('first', { backup: 'daily' }))
  assert.equal(policyOf('first'), DAILY)
  const { message } = (await must(apply('first', { backup: 'hourly' }))).json<WriteResult>()
  assert.match(message, 'pod.containers[0].mounts[0].backup.schedule: 0 3 * * * → 0 * * * *')
  assert.equal([policyOf('first'), generationOf('first')], [HOURLY, 1])
  const volumes = (await send('GET', '/tutti/v1/volumes')).items<VolumeView>()
  const { policy, backup } = volumes.find(({ name }) => name === 'first')!
  assert.equal([policy, backup], [HOURLY, { at: null, ageMs: null, failure: null, isOverdue: false }])
  await must(apply('first', {}))
  assert.is(policyOf('first'), undefined)
})

test('reading a workload back, an edit through Kubernetes and a rollback keep the policy', async () => {
  await must(apply('kept', {}))
  await must(apply('kept', { backup: 'daily' }, { image: 'postgres:17' }))
  const { spec } = (await send('GET', '/tutti/v1/workloads'))
    .items<WorkloadView>()
    .find(({ name }) => name === 'kept')!
  assert.is((await must(send('POST', '/tutti/v1/workloads', { spec }))).json<WriteResult>().changed, false)
  const deployment = '/apis/apps/v1/namespaces/default/deployments/kept'
  await must(patch(deployment, { spec: { template: { metadata: { labels: { tier: 'db' } } } } }))
  await must(send('POST', '/tutti/v1/workloads/kept/rollback', { version: 1 }))
  assert.equal(policyOf('kept'), DAILY)
  assert.equal(world.log.state.workloads.get('kept')!.spec.volumePolicies, [
    { volume: 'kept', policy: DAILY },
  ])
  const containers = [{ name: 'main', image: 'postgres' }]
  await must(patch(deployment, { spec: { template: { spec: { containers, volumes: null } } } }))
  assert.is(world.log.state.workloads.get('kept')!.spec.volumePolicies, undefined)
  assert.equal(policyOf('kept'), DAILY, 'the unmounted volume stays protected')
})

test('volume set changes only the given fields, and null removes one', async () => {
  await must(create('own', { policy: { backup: 'daily' } }))
  await must(set('own', { replicas: '2', maxDataLoss: '1m' }))
  await must(set('own', { backup: 'hourly' }))
  assert.equal(policyOf('own'), { ...HOURLY, replicas: 2, maxDataLossMs: 60_000 })
  await must(set('own', { replicas: 1, backup: { keep: 5 } }))
  assert.equal(policyOf('own'), { backup: { schedule: '0 * * * *', keep: { last: 5 } } })
  await must(set('own', { backup: null }))
  assert.is(policyOf('own'), undefined)
})

test('a second source with another policy is rejected', async () => {
  await must(apply('one', { backup: 'daily' }))
  await rejects(set('one', { backup: 'hourly' }), 409, /the workload one gives the volume one another policy/)
  await rejects(set('one', { backup: null }), 409, /the workload one/)
  await rejects(apply('two', { volume: 'one', backup: 'hourly' }), 409, /the workload one/)
  await rejects(
    patch(`${CLAIMS}/one`, { metadata: { annotations: { 'tutti/backup': 'hourly' } } }),
    409,
    /workload one/,
  )
  await must(create('three', { policy: { backup: 'hourly' } }))
  await rejects(apply('three', { backup: 'daily' }), 409, /tutti volume set three --backup none/)
  await must(apply('three', {}))
  assert.equal([policyOf('one'), policyOf('three')], [DAILY, HOURLY])
})

test('the retained runs of a schedule do not hold on to its previous policy', async () => {
  const schedule = (fields: object) => {
    const containers = [{ image: 'postgres', mounts: [{ path: '/data', volume: 'reports', ...fields }] }]
    return send('POST', '/tutti/v1/workloads', {
      spec: { name: 'report', schedule: '0 3 1 1 *', pod: { containers } },
    })
  }
  await must(schedule({ backup: 'daily' }))
  await must(send('POST', '/tutti/v1/workloads/report/run', {}))
  assert.equal(policyOf('reports'), DAILY)
  await must(schedule({ backup: 'hourly' }))
  assert.equal(policyOf('reports'), HOURLY)
  await must(schedule({}))
  assert.is(policyOf('reports'), undefined)
})

test('an unknown target, schedule, time zone or container is rejected', async () => {
  await must(apply('checked', {}))
  const cases = [
    [{ target: 'offsite' }, /there is no backup target \\"offsite/],
    [{ schedule: '0 25 * * *' }, /backup\.schedule: .* hours go from 0 to 23/],
    [{ timeZone: 'Berlin' }, /backup\.timeZone: .*did you mean Europe\/Berlin/],
    [{ before: 'sync', container: 'db' }, /there is no container \\"db/],
  ] as const
  for (const [fields, pattern] of cases) {
    const policy = { backup: { schedule: 'daily', ...fields } }
    await rejects(apply('checked', policy), 400, pattern)
    await rejects(set('checked', policy), 400, pattern)
  }
  await must(set('checked', { backup: { schedule: 'daily', target: 'nodes' } }))
})

test('shared and tmpfs volumes get no policy', async () => {
  await must(create('everywhere', { shared: true }))
  const DriverOpts = { type: 'tmpfs', device: 'tmpfs' }
  await must(send('POST', '/volumes/create', { Name: 'memory', DriverOpts }))
  for (const name of ['everywhere', 'memory']) {
    await rejects(set(name, { backup: 'daily' }), 400, /neither backups nor replicas/)
    await rejects(apply(name, { replicas: 2 }), 400, /neither backups nor replicas/)
  }
})

test("hooks require the permission exec, and those of a privileged pod the pod's privileges", async () => {
  const [plain, withExec] = [
    await cluster.tokenFor('operator'),
    await cluster.tokenFor('operator', { grants: ['exec'] }),
  ]
  const hooks = (before: string) => ({ backup: { schedule: 'daily', before } })
  await must(apply('hooked', { backup: 'daily' }, {}, plain))
  await rejects(apply('hooked', hooks('sync'), {}, plain), 403, /permission exec/)
  await must(apply('hooked', hooks('sync'), {}, withExec))
  await must(apply('hooked', { backup: { schedule: 'hourly', before: 'sync' } }, {}, plain))
  const privileged = { security: { privileged: true } }
  await must(apply('mighty', {}, privileged))
  await rejects(set('mighty', hooks('sync'), plain), 403, /permission exec/)
  await rejects(set('mighty', hooks('sync'), withExec), 403, /host-mounts/)
  await rejects(apply('mighty', hooks('sync'), privileged, withExec), 403, /host-mounts/)
  await rejects(apply('beside', { volume: 'mighty', ...hooks('sync') }, {}, withExec), 403, /host-mounts/)
})

test("a claim's annotations set its policy, and show what volume set changes", async () => {
  const annotations = { 'tutti/backup': 'daily', 'tutti/replicas': '2', team: 'a' }
  const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', spec: CLAIM_SPEC }
  const read = async () =>
    (await send('GET', `${CLAIMS}/claim`)).json<{ metadata: { annotations: object } }>().metadata.annotations
  await must(send('POST', CLAIMS, { ...claim, metadata: { name: 'claim', annotations } }))
  assert.equal([policyOf('claim'), await read()], [{ ...DAILY, replicas: 2 }, annotations])
  await must(set('claim', { backup: null, replicas: 3 }))
  await must(patch(`${CLAIMS}/claim`, { metadata: { labels: { tier: 'db' } } }))
  assert.equal([policyOf('claim'), await read()], [{ replicas: 3 }, { 'tutti/replicas': '3', team: 'a' }])
  const misspelt = { metadata: { annotations: { 'tutti/replica': '2' } } }
  await rejects(patch(`${CLAIMS}/claim`, misspelt), 400, /did you mean \\"tutti\/replicas/)
  await must(patch(`${CLAIMS}/claim`, { metadata: { annotations: { 'tutti/replicas': null } } }))
  assert.is(policyOf('claim'), undefined)
})

test("a claim template's annotations set the policy of each slot's volume, and can change", async () => {
  const labels = { app: 'store' }
  const claims = (backup: string) => [
    { metadata: { name: 'data', annotations: { 'tutti/backup': backup } }, spec: CLAIM_SPEC },
  ]
  const containers = [
    { name: 'main', image: 'postgres', volumeMounts: [{ name: 'data', mountPath: '/data' }] },
  ]
  const spec = {
    replicas: 2,
    podManagementPolicy: 'Parallel',
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers } },
    volumeClaimTemplates: claims('daily'),
  }
  await must(
    send('POST', SETS, { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'store' }, spec }),
  )
  assert.equal([policyOf('data-store.1'), policyOf('data-store.2')], [DAILY, DAILY])
  await must(patch(`${CLAIMS}/data-store-0`, { metadata: { labels: { tier: 'db' } } }))
  await must(patch(`${SETS}/store`, { spec: { volumeClaimTemplates: claims('hourly') } }))
  assert.equal(
    [policyOf('data-store.1'), policyOf('data-store.2'), generationOf('store')],
    [HOURLY, HOURLY, 1],
  )
  await must(send('DELETE', `${SETS}/store`))
  assert.equal([policyOf('data-store.1'), policyOf('data-store.2')], [HOURLY, HOURLY])
})

test('hooks require the privileges of every pod that could run them', async () => {
  const withExec = await cluster.tokenFor('operator', { grants: ['exec'] })
  const hooks = { backup: { schedule: 'daily', before: 'sync' } }
  const privileged = { security: { privileged: true } }
  // A failed update would roll back to the privileged version, and keep the hooks.
  await must(apply('former', {}, privileged))
  await rejects(apply('former', hooks, {}, withExec), 403, /host-mounts/)
  await must(apply('former', {}, {}, withExec))
  await rejects(set('former', hooks, withExec), 403, /version 1 of former/)
  await must(apply('second', { volume: 'slots-slots.2' }, privileged))
  await rejects(apply('slots', { perSlot: true, ...hooks }, {}, withExec), 403, /host-mounts/)
})

test('an NFS mount with a policy is rejected by the name of the field', async () => {
  await rejects(apply('export', { nfs: '127.0.0.1:/media', backup: 'daily' }), 400, /has nfs and backup/)
})

test.run()
