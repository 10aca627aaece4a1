import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import { merge } from '../../../../../node/api/manifests/merge.ts'
import { podsOfWorkload } from '../../../../../scheduler/index.ts'
import { closeAll } from '../../../../harness/api/api-cluster.ts'
import { AT_MS, spec } from '../../../../harness/api/world.ts'
import { APPS, type ApiObject, deployment, KubernetesCluster, template } from './cluster.ts'

const cluster = await KubernetesCluster.start()
const DEPLOYMENTS = `${APPS}/deployments`

test.after(closeAll)

test('a Deployment becomes a service workload, and its status counts the pods', async () => {
  await cluster.create(DEPLOYMENTS, deployment({ replicas: 3 }))
  assert.is(cluster.specOf('web')?.kind, 'service')
  assert.is(cluster.specOf('web')?.count, 3)
  const { status, metadata } = await cluster.get(`${DEPLOYMENTS}/web`)
  const { conditions = [], ...counts } = status
  assert.equal(counts, {
    observedGeneration: metadata.generation,
    replicas: 3,
    updatedReplicas: 3,
    readyReplicas: 3,
    availableReplicas: 3,
  })
  assert.equal(
    conditions.map(({ type, status, reason }) => [type, status, reason]),
    [
      ['Available', 'True', 'MinimumReplicasAvailable'],
      ['Progressing', 'True', 'NewReplicaSetAvailable'],
    ],
  )
})

test("a client reads back what it wrote, with Kubernetes' defaults", async () => {
  const { spec } = await cluster.get(`${DEPLOYMENTS}/web`)
  const sent = deployment({ replicas: 3 })
  assert.equal(merge({}, spec, sent.spec as JsonMap), spec, 'nothing that was sent is missing')
  const { template, selector, ...rest } = spec
  assert.equal(rest, {
    replicas: 3,
    revisionHistoryLimit: 10,
    progressDeadlineSeconds: 600,
    strategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: '25%', maxSurge: '25%' } },
  })
  assert.is((template as ApiObject).spec.terminationGracePeriodSeconds, 30)
})

test('a service from another API appears as a Deployment that can be updated and deleted', async () => {
  cluster.api.world.apply(spec('api', { count: 2 }))
  cluster.api.world.settle()
  const shown = await cluster.get(`${DEPLOYMENTS}/api`)
  assert.is(shown.spec.replicas, 2)
  await cluster.send(200, 'PUT', `${DEPLOYMENTS}/api`, { ...shown, spec: { ...shown.spec, replicas: 4 } })
  assert.equal(cluster.specOf('api'), spec('api', { count: 4 }), 'nothing else has changed')
  await cluster.send(200, 'DELETE', `${DEPLOYMENTS}/api`)
  await cluster.send(404, 'GET', `${DEPLOYMENTS}/api`)
})

test('a foreground deletion waits until the pods have terminated', async () => {
  const path = `${DEPLOYMENTS}/web`
  let isDone = false
  const deletion = cluster.send(200, 'DELETE', path, { propagationPolicy: 'Foreground' }).then(() => {
    isDone = true
  })
  while (cluster.specOf('web') !== undefined) await new Promise(setImmediate)
  await cluster.send(404, 'GET', path)
  assert.not.ok(isDone)
  for (const { id } of podsOfWorkload(cluster.state, 'web'))
    cluster.api.world.report({ id, state: 'stopped' })
  await deletion
})

test('a workload validation error has the field path of the Kubernetes document', async () => {
  const [container] = (template().spec as { readonly containers: readonly JsonMap[] }).containers
  const twice = { ...template(), spec: { containers: [container!, container!] } }
  const refused = await cluster.send(422, 'POST', DEPLOYMENTS, deployment({ template: twice }, 'twice'))
  const { causes } = (refused as unknown as { readonly details: { readonly causes: readonly JsonMap[] } })
    .details
  assert.equal(
    causes.map(({ field }) => field),
    ['spec.template.spec.containers[1].name'],
  )
})

test('a pod that moves to another node counts as one replica, and starts no rollout', async () => {
  await cluster.create(DEPLOYMENTS, deployment({ replicas: 2 }, 'moving'))
  const { log } = cluster.api.world
  const live = podsOfWorkload(cluster.state, 'moving')
  const [pod] = live
  const free = [...cluster.state.nodes.keys()].find(id => live.every(({ node }) => node !== id))!
  const changes = [{ type: 'move', pod: pod!.id, to: free }] as const
  log.commit({ type: 'plan/Apply', plan: { basedOnIndex: cluster.state.index, changes }, atMs: AT_MS })
  cluster.api.world.settle()
  const running = podsOfWorkload(cluster.state, 'moving').filter(({ desired }) => desired === 'running')
  assert.is(running.length, 3, 'the replacement runs alongside the old pod')
  const { status } = await cluster.get(`${DEPLOYMENTS}/moving`)
  assert.equal([status.replicas, status.updatedReplicas, status.readyReplicas], [2, 2, 2])
  assert.is(status.conditions?.[1]?.reason, 'NewReplicaSetAvailable')
})

test.run()
