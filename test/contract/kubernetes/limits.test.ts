/**
 * ResourceQuotas and LimitRanges. They are written through the Kubernetes API, and apply to the workloads of every API.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { KubernetesObject } from '../../../node/dialects/kubernetes/core/object.ts'
import { closeAll, startApiCluster, webFile } from '../../harness/api/api-cluster.ts'
import { type ApiResponse, ask, type Endpoint } from '../../harness/api/client.ts'

const limits = suite('namespace limits')
limits.after.each(closeAll)

const CORE = '/api/v1/namespaces/default'
const DEPLOYMENTS = '/apis/apps/v1/namespaces/default/deployments'

type Resources = { readonly requests?: object; readonly limits?: object }

const post = (endpoint: Endpoint, path: string, body: unknown): Promise<ApiResponse> =>
  ask(endpoint, path, { method: 'POST', body, headers: { 'content-type': 'application/json' } })

const quota = (hard: object, name = 'small', more: object = {}) => ({
  apiVersion: 'v1',
  kind: 'ResourceQuota',
  metadata: { name },
  spec: { hard, ...more },
})

const range = (...items: readonly object[]) => ({
  apiVersion: 'v1',
  kind: 'LimitRange',
  metadata: { name: 'usual' },
  spec: { limits: items },
})

const deployment = (name: string, replicas: number, resources: Resources = {}) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name },
  spec: {
    replicas,
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name } },
      spec: { containers: [{ name: 'main', image: 'nginx', resources }] },
    },
  },
})

const messageIn = (response: ApiResponse): string => response.json<{ message: string }>().message

const usedOf = async (endpoint: Endpoint, name = 'small'): Promise<unknown> => {
  const response = await ask(endpoint, `${CORE}/resourcequotas/${name}`)
  return response.json<{ status: { used: unknown } }>().status.used
}

const QUARTER: Resources = { requests: { cpu: '250m' }, limits: { cpu: '500m', memory: '64Mi' } }

limits('a quota counts the desired pods and resources of all workloads in its namespace', async () => {
  const { local } = await startApiCluster()
  const hard = { pods: '4', 'requests.cpu': '1', 'limits.memory': '1Gi', 'count/deployments.apps': '2' }
  assert.is((await post(local, `${CORE}/resourcequotas`, quota(hard))).status, 201)
  assert.is((await post(local, DEPLOYMENTS, deployment('web', 2, QUARTER))).status, 201)
  assert.equal(await usedOf(local), {
    pods: '2',
    'requests.cpu': '500m',
    'limits.memory': '128Mi',
    'count/deployments.apps': '1',
  })

  const rejected = await post(local, DEPLOYMENTS, deployment('api', 3, QUARTER))
  assert.equal(
    [rejected.status, messageIn(rejected)],
    [
      403,
      'deployments.apps "api" is forbidden: exceeded quota: small, requested: pods=3,requests.cpu=750m, used: pods=2,requests.cpu=500m, limited: pods=4,requests.cpu=1',
    ],
  )
  const scale = {
    apiVersion: 'autoscaling/v1',
    kind: 'Scale',
    metadata: { name: 'web' },
    spec: { replicas: 5 },
  }
  const scaled = await ask(local, `${DEPLOYMENTS}/web/scale`, { method: 'PUT', body: scale })
  assert.match(
    messageIn(scaled),
    /^deployments.apps "web" is forbidden: exceeded quota: small, requested: pods=3/,
  )
  const fewer = await ask(local, `${DEPLOYMENTS}/web/scale`, {
    method: 'PUT',
    body: { ...scale, spec: { replicas: 1 } },
  })
  assert.is(fewer.status, 200, 'scaling down is always allowed')
})

limits('a quota applies to clients of other APIs', async () => {
  const { local } = await startApiCluster()
  await post(local, `${CORE}/resourcequotas`, quota({ pods: '2' }))
  const apply = (count: number) => post(local, '/tutti/v1/workloads', { spec: webFile(count) })
  assert.is((await apply(2)).status, 200)
  const rejected = await apply(3)
  assert.is(rejected.status, 403)
  assert.match(rejected.text, /exceeded quota: small, requested: pods=1, used: pods=2, limited: pods=2/)
  assert.equal(await usedOf(local), { pods: '2' })
})

limits('a stopped workload uses no quota, and starts only if quota is available', async () => {
  const { local } = await startApiCluster()
  await post(local, `${CORE}/resourcequotas`, quota({ pods: '2' }))
  await post(local, '/tutti/v1/workloads', { spec: webFile(2) })
  const act = (path: string) => post(local, `/tutti/v1/workloads/${path}`, {})
  assert.is((await act('web/restart')).status, 200, 'a restart uses no extra quota')
  assert.is((await act('web/stop')).status, 200)
  assert.equal(await usedOf(local), { pods: '0' })
  await post(local, DEPLOYMENTS, deployment('other', 1))
  assert.match((await act('web/restart')).text, /exceeded quota: small, requested: pods=2, used: pods=1/)
})

limits('a CPU or memory quota requires each container to specify that resource', async () => {
  const { local } = await startApiCluster()
  await post(local, DEPLOYMENTS, deployment('old', 1))
  await post(local, `${CORE}/resourcequotas`, quota({ 'limits.cpu': '2', memory: '1Gi' }))
  assert.is(
    messageIn(await post(local, DEPLOYMENTS, deployment('web', 1))),
    'deployments.apps "web" is forbidden: failed quota: small: must specify limits.cpu for: main; memory for: main',
  )
  const labels = { metadata: { labels: { team: 'a' } } }
  const headers = { 'content-type': 'application/merge-patch+json' }
  const labelled = await ask(local, `${DEPLOYMENTS}/old`, { method: 'PATCH', body: labels, headers })
  assert.is(labelled.status, 200, 'a workload older than the quota accepts unrelated changes')
})

limits('a quota limits the number of objects', async () => {
  const { local } = await startApiCluster()
  const secret = (name: string) => ({ apiVersion: 'v1', kind: 'Secret', metadata: { name } })
  await post(local, `${CORE}/resourcequotas`, quota({ secrets: '1', 'services.nodeports': '0' }))
  assert.is((await post(local, `${CORE}/secrets`, secret('one'))).status, 201)
  assert.is(
    messageIn(await post(local, `${CORE}/secrets`, secret('two'))),
    'secrets "two" is forbidden: exceeded quota: small, requested: secrets=1, used: secrets=1, limited: secrets=1',
  )
  assert.is((await post(local, `${CORE}/secrets?dryRun=All`, secret('two'))).status, 403)
  const service = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' } }
  const spec = { type: 'NodePort', ports: [{ port: 80 }], selector: { app: 'web' } }
  assert.match(messageIn(await post(local, `${CORE}/services`, { ...service, spec })), /services.nodeports=1/)
})

limits('a scoped quota counts only matching pods', async () => {
  const { local } = await startApiCluster()
  await post(local, `${CORE}/resourcequotas`, quota({ pods: '1' }, 'small', { scopes: ['BestEffort'] }))
  assert.is((await post(local, DEPLOYMENTS, deployment('sized', 2, QUARTER))).status, 201)
  assert.is((await post(local, DEPLOYMENTS, deployment('plain', 2))).status, 403)
  assert.equal(await usedOf(local), { pods: '0' })
})

limits('a quota with an unknown resource is rejected', async () => {
  const { local } = await startApiCluster()
  const rejected = await post(local, `${CORE}/resourcequotas`, quota({ apples: '1' }))
  assert.is(
    messageIn(rejected),
    'ResourceQuota "small" is invalid: spec.hard[apples]: Invalid value: "apples": must be a standard resource for quota',
  )
})

limits('a LimitRange supplies default requests and limits', async () => {
  const { local } = await startApiCluster()
  const item = {
    type: 'Container',
    default: { cpu: '500m', memory: '128Mi' },
    defaultRequest: { cpu: '100m' },
  }
  const created = await post(local, `${CORE}/limitranges`, range(item))
  const [stored] = created.json<{ spec: { limits: readonly object[] } }>().spec.limits
  assert.equal(stored, { ...item, defaultRequest: { cpu: '100m', memory: '128Mi' } })

  await post(local, DEPLOYMENTS, deployment('web', 1, { limits: { memory: '64Mi' } }))
  const { spec } = (await ask(local, `${DEPLOYMENTS}/web`)).json<KubernetesObject>() as never as {
    spec: { template: { spec: { containers: readonly { resources: Resources }[] } } }
  }
  const { limits, requests } = spec.template.spec.containers[0]!.resources
  assert.equal(limits, { cpu: '500m', memory: '64Mi' })
  assert.equal(requests, { cpu: '100m' })
})

limits('a LimitRange rejects containers and pods outside its bounds', async () => {
  const { local } = await startApiCluster()
  const container = { type: 'Container', min: { memory: '32Mi' }, max: { cpu: '1' } }
  await post(local, `${CORE}/limitranges`, range(container, { type: 'Pod', max: { memory: '1Gi' } }))
  const refusalOf = async (resources: Resources) =>
    messageIn(await post(local, DEPLOYMENTS, deployment('web', 1, resources)))
  assert.is(
    await refusalOf({ limits: { cpu: '2', memory: '64Mi' } }),
    'deployments.apps "web" is forbidden: maximum cpu usage per Container is 1, but limit is 2',
  )
  assert.is(
    await refusalOf({ limits: { memory: '2Gi' }, requests: { memory: '16Mi' } }),
    'deployments.apps "web" is forbidden: [minimum memory usage per Container is 32Mi, but request is 16Mi, maximum memory usage per Pod is 1Gi, but limit is 2Gi]',
  )
})

limits('a LimitRange rejects oversized claims', async () => {
  const { local } = await startApiCluster()
  await post(local, `${CORE}/limitranges`, range({ type: 'PersistentVolumeClaim', max: { storage: '2Gi' } }))
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '3Gi' } } }
  const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'data' }, spec }
  assert.is(
    messageIn(await post(local, `${CORE}/persistentvolumeclaims`, claim)),
    'persistentvolumeclaims "data" is forbidden: maximum storage usage per PersistentVolumeClaim is 2Gi, but request is 3Gi',
  )
  const sized = (storage: string) => ({ ...claim, spec: { ...spec, resources: { requests: { storage } } } })
  assert.is((await post(local, `${CORE}/persistentvolumeclaims`, sized('1Gi'))).status, 201)
  const larger = { method: 'PUT', body: sized('3Gi') }
  assert.is(
    (await ask(local, `${CORE}/persistentvolumeclaims/data`, larger)).status,
    403,
    'a claim cannot grow beyond the limit',
  )
})

limits('a LimitRange with min above max is rejected', async () => {
  const { local } = await startApiCluster()
  const item = { type: 'Container', min: { cpu: '2' }, max: { cpu: '1' } }
  assert.match(
    messageIn(await post(local, `${CORE}/limitranges`, range(item))),
    /spec.limits\[0\].min\[cpu\]: Invalid value: "2": min value 2 is greater than max value 1/,
  )
})

limits('a LimitRange that would have no effect is rejected', async () => {
  const { local } = await startApiCluster()
  const refusalOf = async (item: object) => messageIn(await post(local, `${CORE}/limitranges`, range(item)))
  assert.match(await refusalOf({ type: 'container', max: { cpu: '1' } }), /must be a standard limit type/)
  assert.match(
    await refusalOf({ type: 'Pod', default: { cpu: '1' } }),
    /limits\[0\].default: Forbidden: may not be specified when `type` is 'Pod'/,
  )
  assert.match(await refusalOf({ type: 'PersistentVolumeClaim' }), /storage value is required/)
})

limits.run()
