import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import { closeAll } from '../../../../harness/api/api-cluster.ts'
import { document, KubernetesCluster, template } from './cluster.ts'

const cluster = await KubernetesCluster.start()
test.after(closeAll)

const ended = { ...template(), spec: { ...(template().spec as JsonMap), restartPolicy: 'Never' } }

/** An object of each kind, with a patch that changes its spec. */
const KINDS: readonly { path: string; body: JsonMap; change: JsonMap; observes: boolean }[] = [
  ...['Deployment', 'ReplicaSet', 'StatefulSet'].map(kind => ({
    path: `/apis/apps/v1/namespaces/default/${kind.toLowerCase()}s`,
    body: document(kind, `a-${kind.toLowerCase()}`, { replicas: 1 }),
    change: { replicas: 2 },
    observes: true,
  })),
  {
    path: '/apis/apps/v1/namespaces/default/daemonsets',
    body: document('DaemonSet', 'a-daemonset', {}),
    change: { template: template('nginx:2') },
    observes: true,
  },
  {
    path: '/api/v1/namespaces/default/replicationcontrollers',
    body: {
      ...document('ReplicationController', 'a-controller', { selector: { app: 'web' } }),
      apiVersion: 'v1',
    },
    change: { replicas: 2 },
    observes: true,
  },
  {
    path: '/apis/batch/v1/namespaces/default/jobs',
    body: {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: { name: 'a-job' },
      spec: { template: { spec: ended.spec! } },
    },
    change: { activeDeadlineSeconds: 60 },
    observes: false,
  },
  {
    path: '/apis/batch/v1/namespaces/default/cronjobs',
    body: {
      apiVersion: 'batch/v1',
      kind: 'CronJob',
      metadata: { name: 'a-cronjob' },
      spec: { schedule: '0 3 * * *', jobTemplate: { spec: { template: { spec: ended.spec! } } } },
    },
    change: { schedule: '0 4 * * *' },
    observes: false,
  },
]

test('generation increments only on spec changes, and observedGeneration follows it', async () => {
  for (const { path, body, change, observes } of KINDS) {
    const { name } = body.metadata as { readonly name: string }
    const one = `${path}/${name}`
    await cluster.create(path, body)
    const seen = async (): Promise<unknown> => {
      const { metadata, status } = await cluster.get(one)
      assert.is(status.observedGeneration, observes ? metadata.generation : undefined, name)
      return metadata.generation
    }
    assert.is(await seen(), 1, `${name}, when it is new and its pods run`)
    await cluster.patch(one, { metadata: { labels: { a: '1' } } })
    assert.is(await seen(), 1, `${name} after a label change`)
    await cluster.patch(one, { spec: change })
    assert.is(await seen(), 2, `${name} after a spec change`)
    await cluster.patch(one, { spec: change })
    assert.is(await seen(), 2, `${name} after a patch that changes nothing`)
  }
})

test('scaling through another API or the scale subresource increments the generation', async () => {
  const path = '/apis/apps/v1/namespaces/default/deployments/a-deployment'
  const generation = async () => (await cluster.get(path)).metadata.generation
  assert.is(await generation(), 2)
  await cluster.send(200, 'POST', '/tutti/v1/workloads/a-deployment/scale', { count: 3 })
  assert.is(await generation(), 3)
  await cluster.patch(path, { spec: { replicas: 1 } })
  assert.is(await generation(), 4)
  await cluster.send(200, 'PUT', `${path}/scale`, {
    apiVersion: 'autoscaling/v1',
    kind: 'Scale',
    metadata: { name: 'a-deployment', namespace: 'default' },
    spec: { replicas: 2 },
  })
  assert.is(await generation(), 5)
})

test.run()
