/** PersistentVolumeClaims, which are the cluster's volumes, and their binding to nodes. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { closeAll, startApiCluster } from '../../../../harness/api/api-cluster.ts'
import { spec } from '../../../../harness/api/world.ts'
import { until } from '../../../../harness/run-command.ts'
import { object, sender } from './core.ts'

const cluster = await startApiCluster(['ash', 'birch'])
const send = sender(cluster)
const { world } = cluster
const CLAIMS = '/persistentvolumeclaims'
const claimSpec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }

test.after(closeAll)

const runWith = (name: string, volume: string, perSlot = false, count = 1) => {
  const [container] = spec(name).pod.containers
  const source = perSlot ? { volume, perSlot: true as const } : { volume }
  const mounts = [{ path: '/data', source }]
  world.apply(spec(name, { count, pod: { labels: {}, containers: [{ ...container!, mounts }] } }))
  world.settle()
}

test('a claim is a volume, and is bound when a pod that mounts it is scheduled', async () => {
  await send(201, 'POST', CLAIMS, object('PersistentVolumeClaim', 'files', { spec: claimSpec }))
  assert.equal((await send(200, 'GET', `${CLAIMS}/files`)).status, { phase: 'Pending' })
  assert.is(world.log.state.objects.get('volume/files')?.spec.type, 'volume')
  runWith('web', 'files')
  const bound = await send(200, 'GET', `${CLAIMS}/files`)
  assert.equal(bound.status, { phase: 'Bound', accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' } })
  const { items } = await send(200, 'GET', '/api/v1/persistentvolumes')
  assert.equal(
    items.map(({ metadata }) => metadata.name),
    [bound.spec.volumeName],
  )
})

test('each per-slot volume is a separate claim, named as by a StatefulSet', async () => {
  runWith('db', 'data', true, 2)
  const claims = await Promise.all([0, 1].map(slot => send(200, 'GET', `${CLAIMS}/data-db-${slot}`)))
  assert.equal(
    claims.map(({ status }) => status.phase),
    ['Bound', 'Bound'],
  )
  assert.is.not(claims[0]!.metadata.uid, claims[1]!.metadata.uid)
  assert.is.not(claims[0]!.spec.volumeName, claims[1]!.spec.volumeName)
})

test('a claim and its PersistentVolume report the requested size', async () => {
  const sizes = { plain: '1Gi', odd: '1500M', small: '512Mi', large: '2Ti' }
  for (const [name, storage] of Object.entries(sizes)) {
    const spec = { ...claimSpec, resources: { requests: { storage } } }
    await send(201, 'POST', CLAIMS, object('PersistentVolumeClaim', name, { spec }))
    runWith(`uses-${name}`, name)
    const claim = await send(200, 'GET', `${CLAIMS}/${name}`)
    assert.equal(claim.status.capacity, { storage })
    const volume = await send(200, 'GET', `/api/v1/persistentvolumes/${claim.spec.volumeName}`)
    assert.equal(volume.spec.capacity, { storage })
  }
})

test("a StatefulSet's claims follow its volumeClaimTemplates, even after it is deleted", async () => {
  const SETS = '/apis/apps/v1/namespaces/default/statefulsets'
  const labels = { app: 'store' }
  const volumeMounts = [{ name: 'files-of-all', mountPath: '/data' }]
  const claim = { ...claimSpec, storageClassName: 'fast', resources: { requests: { storage: '1024Mi' } } }
  await send(201, 'POST', SETS, {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'my-store' },
    spec: {
      replicas: 2,
      podManagementPolicy: 'Parallel',
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: { containers: [{ name: 'main', image: 'nginx', volumeMounts }] },
      },
      volumeClaimTemplates: [{ metadata: { name: 'files-of-all', labels: { tier: 'db' } }, spec: claim }],
    },
  })
  world.settle()
  const check = async (): Promise<void> => {
    const { items } = await send(200, 'GET', `${CLAIMS}?labelSelector=app%3Dstore,tier%3Ddb`)
    assert.equal(
      items.map(({ metadata, spec, status }) => [metadata.name, spec.storageClassName, status.capacity]),
      [0, 1].map(slot => [`files-of-all-my-store-${slot}`, 'fast', { storage: '1Gi' }]),
    )
  }
  await check()
  await send(200, 'DELETE', `${SETS}/my-store`)
  await check()
})

test('a deleted claim remains until its pods have terminated', async () => {
  await send(200, 'DELETE', `${CLAIMS}/files`)
  const { metadata } = await send(200, 'GET', `${CLAIMS}/files`)
  assert.type((metadata as { deletionTimestamp?: string }).deletionTimestamp, 'string')
  await send(200, 'DELETE', '/apis/apps/v1/namespaces/default/deployments/web')
  for (const { id, desired } of world.log.state.pods.values())
    if (desired === 'stopped') world.report({ id, state: 'stopped' })
  await until('the removal of the claim', 10_000, async () => {
    const { items } = await send(200, 'GET', CLAIMS)
    return items.some(item => item.metadata.name === 'files') ? null : true
  })
})

test("invalid claims are rejected with Kubernetes' messages", async () => {
  const { message } = await send(422, 'POST', CLAIMS, object('PersistentVolumeClaim', 'bad', { spec: {} }))
  assert.is(
    message,
    'PersistentVolumeClaim "bad" is invalid: [spec.accessModes: Required value: at least 1 access mode is required, spec.resources[storage]: Required value]',
  )
})

test.run()
