/** Deletion of objects with and without their dependents, under all three propagation policies. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import { isEnded, podsOfWorkload } from '../../../../../scheduler/index.ts'
import { closeAll } from '../../../../harness/api/api-cluster.ts'
import { follow } from '../../../../harness/api/client.ts'
import { APPS, type ApiObject, document, KubernetesCluster, template } from './cluster.ts'

const cluster = await KubernetesCluster.start()
const { world } = cluster.api
const PODS = '/api/v1/namespaces/default/pods'
const JOBS = '/apis/batch/v1/namespaces/default/jobs'

test.after(closeAll)

/** Lets stopped pods terminate and new ones start, until nothing changes. */
const settle = (): void => {
  for (let round = 0; round < 4; round++) {
    for (const { id, state, desired } of cluster.state.pods.values())
      if (desired === 'stopped' && !isEnded(state)) world.report({ id, state: 'stopped' })
    world.settle()
  }
}

type Owners = readonly { readonly kind: string; readonly name: string }[]

const ownersOf = ({ metadata }: ApiObject): readonly string[] =>
  ((metadata.ownerReferences ?? []) as unknown as Owners).map(({ kind, name }) => `${kind}/${name}`)

/** Returns the pods whose names start with the prefix `of`. */
const podsOf = async (of: string): Promise<readonly ApiObject[]> =>
  (await cluster.get(PODS)).items.filter(({ metadata }) => metadata.name.startsWith(`${of}-`))
const idsOf = (pods: readonly ApiObject[]): readonly unknown[] =>
  pods.map(({ metadata }) => metadata.uid).sort()

const remove = (path: string, options: JsonMap = {}): Promise<ApiObject> =>
  cluster.send(200, 'DELETE', path, options)

const ORPHAN: readonly JsonMap[] = [{ propagationPolicy: 'Orphan' }, { orphanDependents: true }]

for (const [at, options] of ORPHAN.entries())
  for (const kind of ['StatefulSet', 'ReplicaSet', 'DaemonSet'])
    test(`deleting a ${kind} with ${JSON.stringify(options)} orphans its pods, and a new one adopts them`, async () => {
      const [all, name] = [`${APPS}/${kind.toLowerCase()}s`, `${kind.toLowerCase()}${at}`]
      const body = document(kind, name, kind === 'DaemonSet' ? {} : { replicas: 3 })
      await cluster.create(all, body)
      settle()
      const before = await podsOf(name)
      assert.equal([before.length, before.flatMap(ownersOf)], [3, before.map(() => `${kind}/${name}`)])
      await remove(`${all}/${name}`, options)
      await cluster.send(404, 'GET', `${all}/${name}`)
      settle()
      const left = await podsOf(name)
      assert.equal(idsOf(left), idsOf(before), 'the same pods run')
      assert.equal(left.flatMap(ownersOf), [])
      assert.equal(left[0]!.metadata.labels, before[0]!.metadata.labels)

      await remove(`${PODS}/${left[1]!.metadata.name}`)
      settle()
      assert.is((await podsOf(name)).length, 2, 'an orphaned pod is not replaced')

      await cluster.create(all, body)
      settle()
      const again = await podsOf(name)
      assert.is(again.length, 3)
      assert.ok(
        [0, 2].every(slot => idsOf(again).includes(left[slot]!.metadata.uid)),
        'they were not restarted',
      )
      assert.is(again.flatMap(ownersOf).length, 3)

      await remove(`${all}/${name}`, options)
      for (const { metadata } of await podsOf(name)) await remove(`${PODS}/${metadata.name}`)
      settle()
      assert.equal(await podsOf(name), [])
      assert.not.ok(cluster.state.workloads.has(name), 'the workload is removed')
    })

test('orphaned ReplicaSets of a Deployment keep managing their pods until they are deleted', async () => {
  const body = document('Deployment', 'web', { replicas: 2 })
  await cluster.create(`${APPS}/deployments`, body)
  settle()
  const sets = async (): Promise<readonly ApiObject[]> => (await cluster.get(`${APPS}/replicasets`)).items
  const [set] = await sets()
  assert.equal(ownersOf(set!), ['Deployment/web'])
  await remove(`${APPS}/deployments/web`, { propagationPolicy: 'Orphan' })
  const [alone] = await sets()
  assert.equal([alone!.metadata.uid, ownersOf(alone!)], [set!.metadata.uid, []])
  const [pod, other] = await podsOf('web')
  assert.equal(ownersOf(pod!), [`ReplicaSet/${set!.metadata.name}`])
  await remove(`${PODS}/${pod!.metadata.name}`)
  settle()
  const pods = await podsOf('web')
  assert.ok(pods.length === 2 && idsOf(pods).includes(other!.metadata.uid), 'the set replaces a pod')
  await cluster.create(`${APPS}/deployments`, body)
  assert.equal((await sets()).map(ownersOf), [['Deployment/web']])
  assert.equal(idsOf(await podsOf('web')), idsOf(pods))

  await remove(`${APPS}/deployments/web`, { propagationPolicy: 'Orphan' })
  await remove(`${APPS}/replicasets/${set!.metadata.name}`, { propagationPolicy: 'Orphan' })
  assert.equal(await sets(), [])
  assert.equal((await podsOf('web')).map(ownersOf), [[], []])
  for (const { metadata } of await podsOf('web')) await remove(`${PODS}/${metadata.name}`)
  settle()
  assert.equal(await podsOf('web'), [])
})

test('a Deployment recreates its current ReplicaSet when that is deleted, but not an old one', async () => {
  const body = document('Deployment', 'api', { replicas: 2, strategy: { type: 'Recreate' } })
  await cluster.create(`${APPS}/deployments`, body)
  settle()
  await cluster.patch(`${APPS}/deployments/api`, { spec: { template: template('nginx:2') } })
  settle()
  const names = async (): Promise<readonly string[]> =>
    (await cluster.get(`${APPS}/replicasets`)).items.map(({ metadata }) => metadata.name)
  const current = ownersOf((await podsOf('api'))[0]!)[0]!.slice('ReplicaSet/'.length)
  const previous = (await names()).find(name => name !== current)!
  const before = await podsOf('api')
  for (const propagationPolicy of ['Orphan', 'Background']) {
    await remove(`${APPS}/replicasets/${current}`, { propagationPolicy })
    settle()
    const after = await podsOf('api')
    const kept = idsOf(after).filter(id => idsOf(before).includes(id))
    assert.equal([after.length, kept.length], [2, propagationPolicy === 'Orphan' ? 2 : 0], propagationPolicy)
    assert.equal((await names()).toSorted(), [previous, current].toSorted())
  }
  await remove(`${APPS}/replicasets/${previous}`)
  assert.equal(await names(), [current])
  assert.is((await podsOf('api')).length, 2)
  await remove(`${APPS}/deployments/api`)
  settle()
  assert.equal([await names(), await podsOf('api')], [[], []])
})

const job = (name: string): JsonMap => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name },
  spec: { template: { spec: { ...(template().spec as JsonMap), restartPolicy: 'Never' } } },
})

const finish = (name: string): void => {
  for (const { id, state } of podsOfWorkload(cluster.state, name))
    if (!isEnded(state)) world.report({ id, state: 'succeeded' })
  settle()
}

test('the completed pod of a Job can be deleted, and the Job stays complete', async () => {
  await cluster.create(JOBS, job('once'))
  finish('once')
  const [pod] = await podsOf('once')
  const { resourceVersion } = (await cluster.get(PODS)).metadata
  const watch = await follow(cluster.api.local, `${PODS}?watch=true&resourceVersion=${resourceVersion}`)
  await remove(`${PODS}/${pod!.metadata.name}`)
  await cluster.send(404, 'GET', `${PODS}/${pod!.metadata.name}`)
  settle()
  assert.equal(await podsOf('once'), [], 'it does not run again')
  assert.is((await cluster.get(`${JOBS}/once`)).status.succeeded, 1)
  const event = await watch.next<{ readonly type: string; readonly object: ApiObject }>()
  assert.equal([event!.type, event!.object.metadata.name], ['DELETED', pod!.metadata.name])
  watch.close()
})

test('deleting a Job with the policy Orphan keeps its pods, and a new Job of that name runs', async () => {
  await cluster.create(JOBS, job('twice'))
  finish('twice')
  const [first] = await podsOf('twice')
  await remove(`${JOBS}/twice`, { propagationPolicy: 'Orphan' })
  await cluster.send(404, 'GET', `${JOBS}/twice`)
  assert.equal((await podsOf('twice')).map(ownersOf), [[]])
  await cluster.create(JOBS, job('twice'))
  assert.is((await podsOf('twice')).length, 2)
  await remove(`${PODS}/${first!.metadata.name}`)
  await remove(`${JOBS}/twice`)
  settle()
  assert.equal(await podsOf('twice'), [])
})

test('deleting a CronJob with the policy Orphan keeps its Jobs, and starts no new ones', async () => {
  const cronJobs = '/apis/batch/v1/namespaces/default/cronjobs'
  const spec = { schedule: '0 3 * * *', jobTemplate: { spec: job('').spec! } }
  await cluster.create(cronJobs, {
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: { name: 'tick' },
    spec,
  })
  world.log.commit({ type: 'workload/Run', name: 'tick', atMs: 1_000 })
  settle()
  const jobs = async () =>
    (await cluster.get(JOBS)).items.filter(({ metadata }) => metadata.name.startsWith('tick'))
  assert.equal((await jobs()).map(ownersOf), [['CronJob/tick']])
  await remove(`${cronJobs}/tick`, { propagationPolicy: 'Orphan' })
  await cluster.send(404, 'GET', `${cronJobs}/tick`)
  assert.equal((await jobs()).map(ownersOf), [[]])
  assert.ok(cluster.state.workloads.get('tick')?.stopped, 'the schedule is stopped')
})

test.run()
