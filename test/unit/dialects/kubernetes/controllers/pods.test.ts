/** Pods as clients create, read and change them. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { buildRun, hostnameOf, type RunSource } from '../../../../../node/agent/assignments/assignments.ts'
import { readPodInfo } from '../../../../../node/agent/assignments/pod-info.ts'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import { renderDocument } from '../../../../../node/api/manifests/shared-workload.ts'
import { STATEFUL_SETS } from '../../../../../node/dialects/kubernetes/kinds/controllers/statefulsets/translation.ts'
import { nameFilesOf } from '../../../../../node/runtime/docker/pod/dns-files.ts'
import { type Pod, podsOfWorkload, revisionOf } from '../../../../../scheduler/index.ts'
import { closeAll } from '../../../../harness/api/api-cluster.ts'
import { ask } from '../../../../harness/api/client.ts'
import { APPS, deployment, document, KubernetesCluster } from './cluster.ts'

const cluster = await KubernetesCluster.start()
const PODS = '/api/v1/namespaces/default/pods'

test.after(closeAll)

const pod = (name: string, spec: object = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, labels: { app: name } },
  spec: { containers: [{ name: 'main', image: 'busybox' }], ...spec },
})

const podsOf = (workload: string): readonly Pod[] => podsOfWorkload(cluster.state, workload)

/** Returns the names seen inside the pod: its hostname, and `metadata.name` from the downward API. */
const namesWithin = (row: Pod): readonly (string | null)[] => {
  const { workloads, nodes } = cluster.state
  const template = revisionOf(workloads.get(row.workload), row.generation)!.pod
  const source = { pod: row, template, node: nodes.get(row.node)! } as Parameters<typeof readPodInfo>[1]
  return [hostnameOf(source), readPodInfo('pod.name', source, template.containers[0]!)]
}

test('the hostname and downward API name of a pod match the name in kubectl', async () => {
  await cluster.create(`${APPS}/deployments`, deployment({ replicas: 2 }))
  await cluster.create(
    `${APPS}/statefulsets`,
    document('StatefulSet', 'db', { replicas: 2, serviceName: 'db' }),
  )
  await cluster.create(PODS, pod('one'))
  const { items } = await cluster.get(PODS)
  const shown = items.map(({ metadata }) => metadata.name)
  const rows = ['web', 'db', 'one'].flatMap(podsOf)
  assert.is(rows.length, 5)
  assert.equal(rows.map(row => namesWithin(row)).toSorted(), shown.map(name => [name, name]).toSorted())
})

test('a StatefulSet pod has an FQDN, which is also in /etc/hosts', () => {
  const [row] = podsOf('db')
  const { workloads, nodes } = cluster.state
  const template = revisionOf(workloads.get('db'), row!.generation)!.pod
  const sandbox = (more: object = {}) => {
    const source = { pod: row, template: { ...template, ...more }, node: nodes.get(row!.node) }
    return buildRun(source as unknown as RunSource, template.containers[0]!).pod.sandbox!
  }
  const fullHostname = 'db-0.db.default.svc.cluster.local'
  assert.equal([sandbox().hostname, sandbox().fullHostname], ['db-0', fullHostname])
  assert.is(sandbox({ fullHostname: true }).hostname, fullHostname)
  const place = { address: '10.80.0.9', gateway: '10.80.0.1', dns: [] }
  const [hosts] = nameFilesOf(sandbox(), place)
  assert.match(Buffer.from(hosts!.bytes).toString(), `10.80.0.9\t${fullHostname} db-0\n`)
})

test('a StatefulSet that was stored before pods had subdomains keeps its serviceName', () => {
  const row = cluster.state.workloads.get('db')!
  const { subdomain, serviceVariables: _, ...pod } = row.spec.pod
  assert.is(subdomain, 'db')
  const shown = renderDocument(STATEFUL_SETS, { ...row, spec: { ...row.spec, pod } })
  assert.is((shown as { spec: JsonMap }).spec.serviceName, 'db')
})

test('a pod with an unknown service account is rejected', async () => {
  const body = pod('reading', { serviceAccountName: 'reader' })
  const { message } = await cluster.send(403, 'POST', PODS, body)
  assert.is(
    message,
    'pods "reading" is forbidden: error looking up service account default/reader: serviceaccount "reader" not found',
  )
  await cluster.send(201, 'POST', '/api/v1/namespaces/default/serviceaccounts', {
    apiVersion: 'v1',
    kind: 'ServiceAccount',
    metadata: { name: 'reader' },
  })
  await cluster.create(PODS, body)
  await cluster.send(200, 'DELETE', `${PODS}/reading`)
})

test('changing labels and annotations does not replace a running pod', async () => {
  const [before] = podsOf('one')
  const shown = await cluster.get(`${PODS}/one`)
  const metadata = { ...shown.metadata, labels: { app: 'other' }, annotations: { note: 'a' } }
  await cluster.send(200, 'PUT', `${PODS}/one`, { ...shown, metadata })
  assert.equal(podsOf('one'), [before], 'the same pod is still running')
  assert.equal((await cluster.get(`${PODS}/one`)).metadata.labels, { app: 'other' })
})

test("a pod's image can be updated, but not the rest of its spec", async () => {
  const shown = await cluster.get(`${PODS}/one`)
  const refused = await cluster.send(422, 'PUT', `${PODS}/one`, {
    ...shown,
    spec: { ...shown.spec, restartPolicy: 'Never' },
  })
  assert.match(JSON.stringify(refused), 'pod updates may not change fields other than')
  const containers = [{ ...(shown.spec.containers as readonly object[])[0], image: 'busybox:2' }]
  await cluster.send(200, 'PUT', `${PODS}/one`, { ...shown, spec: { ...shown.spec, containers } })
  assert.is(cluster.specOf('one')?.pod.containers[0]?.image, 'busybox:2')
  assert.is(
    cluster.specOf('one')?.unreachable,
    undefined,
    'the default tolerations are not stored as settings',
  )
})

test('priorityClassName sets the priority, and removing it clears the priority', async () => {
  const classes = '/apis/scheduling.k8s.io/v1/priorityclasses'
  const high = {
    apiVersion: 'scheduling.k8s.io/v1',
    kind: 'PriorityClass',
    metadata: { name: 'high' },
    value: 500,
  }
  await cluster.create(classes, high)
  const path = `${APPS}/deployments/web`
  const inTemplate = (spec: object) => ({ spec: { template: { spec } } })
  await cluster.patch(path, inTemplate({ priorityClassName: 'high' }))
  assert.is(cluster.specOf('web')?.priority, 500)
  await cluster.patch(path, inTemplate({ priorityClassName: null }))
  assert.is(cluster.specOf('web')?.priority, undefined)
  await cluster.create(PODS, pod('first', { priorityClassName: 'system-node-critical' }))
  assert.is(cluster.specOf('first')?.priority, 1_000_000)
})

test('new pods without a priority class get the global default, while one exists', async () => {
  const classes = '/apis/scheduling.k8s.io/v1/priorityclasses'
  const of = (name: string, value: number, globalDefault: boolean) => ({
    apiVersion: 'scheduling.k8s.io/v1',
    kind: 'PriorityClass',
    metadata: { name },
    value,
    globalDefault,
  })
  const old = `${APPS}/deployments/web`
  const { pod: template, priority } = cluster.specOf('web')!
  await cluster.create(classes, of('usual', 7, true))
  await cluster.patch(old, { metadata: { labels: { team: 'shop' } } })
  const now = cluster.specOf('web')!
  assert.equal([now.pod, now.priority], [template, priority], 'an existing workload is unchanged')
  await cluster.create(classes, of('rare', 9, false))
  await cluster.create(PODS, pod('plain'))
  assert.is(cluster.specOf('plain')?.priority, 7)
  await cluster.create(PODS, pod('chosen', { priorityClassName: 'rare' }))
  assert.is(cluster.specOf('chosen')?.priority, 9)
  await cluster.send(200, 'DELETE', `${classes}/usual`)
  await cluster.create(PODS, pod('later'))
  assert.is(cluster.specOf('later')?.priority, undefined)
})

test('ignored pod fields produce warnings', async () => {
  const spec = {
    priorityClassName: 'nosuch',
    dnsPolicy: 'Default',
    containers: [{ name: 'main', image: 'busybox' }],
  }
  const { headers } = await ask(cluster.api.local, PODS, { method: 'POST', body: pod('warned', spec) })
  const text = String(headers.warning)
  for (const field of ['dnsPolicy', 'priorityClassName']) assert.match(text, `spec.${field} has no effect`)
})

test.run()
