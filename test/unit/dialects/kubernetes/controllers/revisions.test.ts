import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { ownerOfPod } from '../../../../../node/dialects/kubernetes/kinds/controllers/pod-owner.ts'
import { podsOfWorkload } from '../../../../../scheduler/index.ts'
import { closeAll } from '../../../../harness/api/api-cluster.ts'
import { APPS, type ApiObject, deployment, document, KubernetesCluster, template } from './cluster.ts'

const cluster = await KubernetesCluster.start()
const SETS = `${APPS}/replicasets`
const REVISION = 'deployment.kubernetes.io/revision'

test.after(closeAll)

const revisionOf = ({ metadata }: ApiObject): string =>
  (metadata.annotations as Readonly<Record<string, string>>)[REVISION]!

const imageOf = ({ spec }: ApiObject): string | undefined =>
  (spec.containers as readonly { readonly image: string }[])[0]?.image

test('each template of a Deployment is a ReplicaSet with its revision', async () => {
  await cluster.create(`${APPS}/deployments`, deployment({ replicas: 2 }))
  await cluster.patch(`${APPS}/deployments/web`, { spec: { template: template('nginx:2') } })
  const { items } = await cluster.get(SETS)
  assert.equal(items.map(revisionOf).sort(), ['1', '2'])
  const first = items.find(set => revisionOf(set) === '1')!
  assert.is(imageOf(first.spec.template as ApiObject), 'nginx:1', 'the old ReplicaSet keeps its template')
})

test('reverting to an earlier template reuses its ReplicaSet, with a new revision', async () => {
  const before = (await cluster.get(SETS)).items.find(set => revisionOf(set) === '1')!
  await cluster.patch(`${APPS}/deployments/web`, { spec: { template: template('nginx:1') } })
  const after = await cluster.get(`${SETS}/${before.metadata.name}`)
  assert.is(after.metadata.uid, before.metadata.uid)
  assert.is(revisionOf(after), '3')
})

test("a ReplicaSet's desired replicas follow its Deployment, even while surplus pods terminate", async () => {
  await cluster.create(`${APPS}/deployments`, document('Deployment', 'shrinking', { replicas: 2 }))
  const path = `${APPS}/deployments/shrinking`
  await cluster.send(200, 'PUT', `${path}/scale`, { metadata: { name: 'shrinking' }, spec: { replicas: 1 } })
  const set = (await cluster.get(SETS)).items.find(({ metadata }) => metadata.name.startsWith('shrinking-'))!
  assert.equal([set.spec.replicas, set.status.replicas], [1, 2])
  await cluster.send(200, 'DELETE', path)
})

test('pods belong to the ReplicaSet of their template, and have the labels that it selects', async () => {
  const workload = cluster.state.workloads.get('web')!
  const [pod] = podsOfWorkload(cluster.state, 'web')
  const owner = ownerOfPod(cluster.state, workload, pod!)!
  const set = await cluster.get(`${SETS}/${owner.reference!.name}`)
  assert.is(set.metadata.uid, owner.reference!.uid)
  assert.equal(owner.labels, (set.spec.selector as { matchLabels: object }).matchLabels)
})

test('a ReplicaSet that a Deployment owns cannot be updated directly', async () => {
  const [set] = (await cluster.get(SETS)).items
  const changed = { ...set!, spec: { ...set!.spec, replicas: 9 } }
  const { message = '' } = await cluster.send(403, 'PUT', `${SETS}/${set!.metadata.name}`, changed)
  assert.match(message, 'it is a revision of deployments.apps "web"')
})

test('a standalone ReplicaSet keeps its pods when its template changes', async () => {
  await cluster.create(SETS, document('ReplicaSet', 'plain', { replicas: 2 }))
  const ids = podsOfWorkload(cluster.state, 'plain').map(({ id }) => id)
  await cluster.patch(`${SETS}/plain`, { spec: { template: template('nginx:2') } })
  assert.equal(
    podsOfWorkload(cluster.state, 'plain').map(({ id }) => id),
    ids,
  )
  assert.is(cluster.specOf('plain')?.pod.containers[0]?.image, 'nginx:2')
})

test('a paused Deployment replaces no pods until it is resumed', async () => {
  const path = `${APPS}/deployments/web`
  await cluster.patch(path, { spec: { paused: true, template: template('nginx:3') } })
  const { status } = await cluster.get(path)
  assert.is(status.updatedReplicas, undefined)
  assert.is(status.conditions?.[1]?.reason, 'DeploymentPaused')
  const { spec } = await cluster.patch(path, { spec: { paused: null } })
  assert.is(spec.paused, undefined)
  assert.ok((await cluster.get(path)).status.updatedReplicas, 'the rollout resumes')
})

for (const [kind, plural] of [
  ['StatefulSet', 'statefulsets'],
  ['DaemonSet', 'daemonsets'],
] as const)
  test(`the templates of a ${kind} are ControllerRevisions, whose data is a rollback patch`, async () => {
    const name = kind.toLowerCase()
    await cluster.create(`${APPS}/${plural}`, document(kind, name, {}))
    await cluster.patch(`${APPS}/${plural}/${name}`, { spec: { template: template('nginx:2') } })
    const { items } = await cluster.get(`${APPS}/controllerrevisions`)
    type Revision = ApiObject & {
      readonly revision: number
      readonly data: { readonly spec: { template: ApiObject } }
    }
    const own = (items as readonly Revision[]).filter(({ metadata }) => metadata.name.startsWith(name))
    assert.equal(own.map(({ revision }) => revision).sort(), [1, 2])
    const [first] = own.filter(({ revision }) => revision === 1)
    const { $patch: how, ...earlier } = first!.data.spec.template as ApiObject & { readonly $patch: string }
    assert.is(how, 'replace')
    assert.is(imageOf(earlier), 'nginx:1')
  })

test.run()
