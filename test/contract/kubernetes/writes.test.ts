/** Writes through the Kubernetes API. The expected responses are those of kube-apiserver. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { KubernetesObject } from '../../../node/dialects/kubernetes/core/object.ts'
import { closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { type ApiResponse, ask, type Endpoint } from '../../harness/api/client.ts'

const writes = suite('Kubernetes writes')
writes.after.each(closeAll)

const INGRESSES = '/apis/networking.k8s.io/v1/namespaces/default/ingresses'

const ingress = (name: string, metadata: object = {}, spec: object = { ingressClassName: 'a' }) => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  metadata: { name, ...metadata },
  spec,
})

const send = (
  endpoint: Endpoint,
  method: string,
  path: string,
  body?: unknown,
  type = 'application/json',
): Promise<ApiResponse> => ask(endpoint, path, { method, body, headers: { 'content-type': type } })

const objectIn = (response: ApiResponse): KubernetesObject => response.json()

/** The status, reason and message of an error response. */
const refusal = (response: ApiResponse): readonly [number, string, string] => {
  const { reason, message } = response.json<{ reason: string; message: string }>()
  return [response.status, reason, message]
}

writes('an object is created, updated and deleted', async () => {
  const { local } = await startApiCluster()
  const created = await send(local, 'POST', INGRESSES, ingress('web', { labels: { a: '1' } }))
  assert.is(created.status, 201)
  const { metadata } = objectIn(created)
  assert.equal([metadata.name, metadata.namespace, metadata.generation], ['web', 'default', 1])
  assert.match(metadata.uid!, /^[0-9a-f-]{36}$/)

  const yaml = 'metadata:\n  name: api\n  labels: { on: "yes" }\nspec:\n  ingressClassName: a\n'
  const fromYaml = objectIn(await send(local, 'POST', INGRESSES, yaml, 'application/yaml'))
  assert.equal([fromYaml.kind, fromYaml.metadata.labels], ['Ingress', { on: 'yes' }])

  const relabelled = objectIn(await send(local, 'PUT', `${INGRESSES}/web`, ingress('web')))
  assert.equal([relabelled.metadata.labels, relabelled.metadata.generation], [undefined, 1])
  const changed = ingress('web', {}, { ingressClassName: 'b' })
  assert.is(objectIn(await send(local, 'PUT', `${INGRESSES}/web`, changed)).metadata.generation, 2)

  const removed = await send(local, 'DELETE', `${INGRESSES}/web`)
  assert.equal(removed.json(), {
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Success',
    details: { name: 'web', group: 'networking.k8s.io', kind: 'ingresses', uid: metadata.uid },
  })
  assert.is((await send(local, 'GET', `${INGRESSES}/web`)).status, 404)
})

writes('an update without changes writes nothing', async () => {
  const { local, world } = await startApiCluster()
  const first = objectIn(await send(local, 'POST', INGRESSES, ingress('web')))
  const { index } = world.log.state
  const second = objectIn(await send(local, 'PUT', `${INGRESSES}/web`, first))
  assert.equal([second, world.log.state.index], [first, index])
})

writes('a write with a stale resourceVersion or another uid is a conflict', async () => {
  const { local } = await startApiCluster()
  const old = objectIn(await send(local, 'POST', INGRESSES, ingress('web')))
  await send(local, 'PUT', `${INGRESSES}/web`, ingress('web', { labels: { a: '1' } }))
  assert.equal(refusal(await send(local, 'PUT', `${INGRESSES}/web`, old)), [
    409,
    'Conflict',
    'Operation cannot be fulfilled on ingresses.networking.k8s.io "web": the object has been modified; please apply your changes to the latest version and try again',
  ])
  assert.is((await send(local, 'PUT', `${INGRESSES}/web`, ingress('web', { uid: 'x' }))).status, 409)
})

writes('every kind of write conflicts unless its resourceVersion is the current one', async () => {
  const { local } = await startApiCluster()
  const { metadata } = objectIn(await send(local, 'POST', INGRESSES, ingress('web')))
  const current = Number(metadata.resourceVersion)
  const path = `${INGRESSES}/web`
  const labels = { a: '1' }
  const statusesWith = async (resourceVersion: string): Promise<readonly number[]> => {
    const body = ingress('web', { resourceVersion, labels })
    const steps = [
      { op: 'replace', path: '/metadata/resourceVersion', value: resourceVersion },
      { op: 'add', path: '/metadata/labels', value: labels },
    ]
    const responses = [
      await send(local, 'PUT', path, body),
      await send(local, 'PUT', `${path}/status`, body),
      await send(local, 'PATCH', path, { metadata: body.metadata }, 'application/merge-patch+json'),
      await send(local, 'PATCH', path, { metadata: body.metadata }, 'application/strategic-merge-patch+json'),
      await send(local, 'PATCH', path, steps, 'application/json-patch+json'),
      await send(local, 'PATCH', `${path}?fieldManager=me&force=true`, body, 'application/apply-patch+yaml'),
      await send(local, 'DELETE', path, { preconditions: { resourceVersion } }),
    ]
    return responses.map(({ status }) => status)
  }
  const conflicts = Array.from({ length: 7 }, () => 409)
  assert.equal(await statusesWith(String(current - 1)), conflicts)
  assert.equal(await statusesWith(String(current + 1_000)), conflicts)
  const { metadata: after } = objectIn(await send(local, 'GET', path))
  assert.equal([after.resourceVersion, after.labels], [metadata.resourceVersion, undefined])
  assert.is(
    (await send(local, 'PUT', path, ingress('web', { resourceVersion: '0', labels }))).status,
    200,
    'any',
  )
  const { resourceVersion } = objectIn(await send(local, 'GET', path)).metadata
  // The form of resourceVersion that a watch reports when one log entry changed several objects.
  const shown = String(10 ** 15 + Number(resourceVersion))
  assert.is((await send(local, 'DELETE', path, { preconditions: { resourceVersion: shown } })).status, 200)
})

writes('invalid requests get the error messages of kube-apiserver', async () => {
  const { local, world } = await startApiCluster()
  const { index } = world.log.state
  const refused = async (body: unknown, type?: string, method = 'POST', path = INGRESSES) =>
    refusal(await send(local, method, path, body, type))
  assert.equal(await refused(ingress('Web')), [
    422,
    'Invalid',
    `Ingress.networking.k8s.io "Web" is invalid: metadata.name: Invalid value: "Web": a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', and must start and end with an alphanumeric character (e.g. 'example.com', regex used for validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')`,
  ])
  assert.equal(await refused(ingress('web', { namespace: 'other' })), [
    400,
    'BadRequest',
    'the namespace of the provided object does not match the namespace sent on the request',
  ])
  assert.equal(await refused(ingress('web'), 'application/json', 'PUT', `${INGRESSES}/api`), [
    400,
    'BadRequest',
    'the name of the object (web) does not match the name on the URL (api)',
  ])
  assert.equal(await refused('a=b', 'application/x-www-form-urlencoded'), [
    415,
    'UnsupportedMediaType',
    'the body of the request was in an unknown format - accepted media types include: application/json, application/yaml, application/vnd.kubernetes.protobuf',
  ])
  assert.equal(await refused('x'.repeat(3 * 1024 * 1024 + 1)), [
    413,
    'RequestEntityTooLarge',
    'Request entity too large: limit is 3145728',
  ])
  const broken = await refused('{"metadata": x}')
  assert.match(
    broken[2],
    `json parse error: invalid character 'x' looking for beginning of value ({"metadata": x})`,
  )
  assert.is((await refused(''))[0], 400)
  assert.equal(await refused({}, 'application/json', 'POST', '/apis/example.com/v1/things'), [
    404,
    'NotFound',
    'the server could not find the requested resource',
  ])
  assert.is((await refused('['.repeat(100_000)))[0], 400)
  assert.is(world.log.state.index, index)
})

writes('unknown fields are reported according to fieldValidation, and wrong types are rejected', async () => {
  const { local } = await startApiCluster()
  const body = ingress('web', {}, { ingressClassName: 'a', foo: 1, rules: [{ hots: 'a.b' }] })
  const strict = await send(local, 'POST', `${INGRESSES}?fieldValidation=Strict`, body)
  assert.equal(refusal(strict), [
    400,
    'BadRequest',
    'Ingress in version "v1" cannot be handled as a Ingress: strict decoding error: unknown field "spec.foo", unknown field "spec.rules[0].hots"',
  ])
  const warned = await send(local, 'POST', INGRESSES, body)
  assert.match(String(warned.headers.warning), '299 - "unknown field \\"spec.foo\\""')
  assert.equal(objectIn(warned).spec, { ingressClassName: 'a', rules: [{}] })

  const twice = '{"metadata":{"name":"a","name":"api"}}'
  assert.match(String((await send(local, 'POST', INGRESSES, twice)).headers.warning), 'duplicate field')
  assert.equal(refusal(await send(local, 'POST', INGRESSES, ingress('b', { labels: { a: 1 } }))), [
    400,
    'BadRequest',
    'Ingress in version "v1" cannot be handled as a Ingress: metadata.labels.a must be a string, got 1',
  ])
  const patch = await send(
    local,
    'PATCH',
    `${INGRESSES}/web?fieldValidation=Strict`,
    { spec: { bar: 1 } },
    'application/strategic-merge-patch+json',
  )
  assert.equal(refusal(patch), [
    422,
    'Invalid',
    ' "" is invalid: patch: Invalid value: strict decoding error: unknown field "spec.bar"',
  ])
})

writes('generateName yields a different name each time', async () => {
  const { local } = await startApiCluster()
  const body = { ...ingress(''), metadata: { generateName: 'web-' } }
  const names = await Promise.all(
    [1, 2].map(async () => objectIn(await send(local, 'POST', INGRESSES, body)).metadata.name),
  )
  assert.ok(names.every(name => /^web-[a-z0-9]{5}$/.test(name)))
  assert.is.not(names[0], names[1])
})

writes('merge, JSON and strategic merge patches all update the object', async () => {
  const { local } = await startApiCluster()
  await send(local, 'POST', INGRESSES, ingress('web', { labels: { a: '1', b: '2' } }))
  const patch = async (kind: string, body: unknown) =>
    objectIn(await send(local, 'PATCH', `${INGRESSES}/web`, body, `application/${kind}+json`))
  const merged = await patch('merge-patch', { metadata: { labels: { a: null, c: '3' } } })
  assert.equal(merged.metadata.labels, { b: '2', c: '3' })
  const stepped = await patch('json-patch', [{ op: 'replace', path: '/metadata/labels/b', value: '4' }])
  assert.equal(stepped.metadata.labels, { b: '4', c: '3' })
  const strategic = await patch('strategic-merge-patch', {
    metadata: { finalizers: ['a.b/c'], '$setElementOrder/finalizers': ['a.b/c'] },
  })
  assert.equal(strategic.metadata.finalizers, ['a.b/c'])
  const broken = await send(
    local,
    'PATCH',
    `${INGRESSES}/web`,
    [{ op: 'test', path: '/kind', value: 'x' }],
    'application/json-patch+json',
  )
  assert.equal(refusal(broken), [
    422,
    'Invalid',
    'the server rejected our request due to an error in our request',
  ])
})

writes('concurrent patches are all applied', async () => {
  const { local } = await startApiCluster()
  await send(local, 'POST', INGRESSES, ingress('web'))
  const names = ['a', 'b', 'c', 'd', 'e']
  const responses = await Promise.all(
    names.map(name =>
      send(
        local,
        'PATCH',
        `${INGRESSES}/web`,
        { metadata: { labels: { [name]: '1' } } },
        'application/merge-patch+json',
      ),
    ),
  )
  assert.ok(responses.every(({ status }) => status === 200))
  const { metadata } = objectIn(await send(local, 'GET', `${INGRESSES}/web`))
  assert.equal(Object.keys(metadata.labels!).sort(), names)
})

writes('an object with finalizers is deleted when its last finalizer is removed', async () => {
  const { local } = await startApiCluster()
  await send(local, 'POST', INGRESSES, ingress('web', { finalizers: ['example.com/a'] }))
  const retired = objectIn(await send(local, 'DELETE', `${INGRESSES}/web`))
  assert.ok(retired.metadata.deletionTimestamp)
  const added = { metadata: { finalizers: ['example.com/a', 'example.com/b'] } }
  const path = `${INGRESSES}/web`
  assert.is((await send(local, 'PATCH', path, added, 'application/merge-patch+json')).status, 422)
  const freed = { metadata: { finalizers: null } }
  assert.is((await send(local, 'PATCH', path, freed, 'application/merge-patch+json')).status, 200)
  assert.is((await send(local, 'GET', path)).status, 404)
})

writes('an object is garbage-collected with its last owner, unless it is orphaned', async () => {
  const { local } = await startApiCluster()
  const create = async (name: string, owners: readonly KubernetesObject[] = []) => {
    const ownerReferences = owners.map(({ apiVersion, kind, metadata: { name, uid } }) => ({
      apiVersion,
      kind,
      name,
      uid,
    }))
    return objectIn(await send(local, 'POST', INGRESSES, ingress(name, { ownerReferences })))
  }
  const names = async () =>
    (await send(local, 'GET', INGRESSES))
      .json<{ items: readonly KubernetesObject[] }>()
      .items.map(({ metadata }) => metadata.name)
  const [a, b] = [await create('a'), await create('b')]
  const child = await create('child', [a])
  await create('grandchild', [child])
  await create('shared', [a, b])
  await send(local, 'DELETE', `${INGRESSES}/a`)
  assert.equal(await names(), ['b', 'shared'])
  await send(local, 'DELETE', `${INGRESSES}/b?propagationPolicy=Orphan`)
  const { metadata } = objectIn(await send(local, 'GET', `${INGRESSES}/shared`))
  assert.equal(metadata.ownerReferences ?? [], [])
})

writes('deletecollection removes the objects that match a label selector', async () => {
  const { local } = await startApiCluster()
  for (const [name, tier] of [
    ['a', 'x'],
    ['b', 'y'],
    ['c', 'x'],
  ] as const)
    await send(local, 'POST', INGRESSES, ingress(name, { labels: { tier } }))
  const removed = await send(local, 'DELETE', `${INGRESSES}?labelSelector=tier%3Dx`)
  assert.equal(removed.json<{ items: readonly unknown[] }>().items.length, 2)
  assert.is((await send(local, 'GET', `${INGRESSES}/b`)).status, 200)
  assert.is((await send(local, 'GET', `${INGRESSES}/c`)).status, 404)
})

writes('a new object requires an existing namespace', async () => {
  const { local } = await startApiCluster()
  const path = INGRESSES.replace('default', 'shop')
  assert.equal(refusal(await send(local, 'POST', path, ingress('web'))), [
    404,
    'NotFound',
    'namespaces "shop" not found',
  ])
  await send(local, 'POST', '/api/v1/namespaces', { metadata: { name: 'shop' } })
  assert.is((await send(local, 'POST', path, ingress('web'))).status, 201)
})

writes('a dry run responds like a real write, and writes nothing', async () => {
  const { local, world } = await startApiCluster()
  await send(local, 'POST', INGRESSES, ingress('web'))
  const { index } = world.log.state
  const created = await send(local, 'POST', `${INGRESSES}?dryRun=All`, ingress('api'))
  assert.equal([created.status, objectIn(created).metadata.name], [201, 'api'])
  const body = { metadata: { labels: { a: '1' } } }
  const type = 'application/merge-patch+json'
  const patched = await send(local, 'PATCH', `${INGRESSES}/web?dryRun=All`, body, type)
  assert.equal(objectIn(patched).metadata.labels, { a: '1' })
  assert.is((await send(local, 'DELETE', `${INGRESSES}/web`, { dryRun: ['All'] })).status, 200)
  assert.is(world.log.state.index, index)
  assert.is((await send(local, 'POST', `${INGRESSES}?dryRun=Some`, ingress('api'))).status, 422)
})

writes('a nearly empty object does not break table lists', async () => {
  const { local } = await startApiCluster()
  const headers = { 'content-type': 'application/json' }
  const fetchStatuses = async (path: string, fields: object): Promise<readonly number[]> => {
    const body = { metadata: { name: 'bare' }, ...fields }
    const created = await ask(local, path, { method: 'POST', headers, body })
    const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io'
    return [created.status, (await ask(local, path, { headers: { accept } })).status]
  }
  const core = '/api/v1/namespaces/default'
  assert.equal(await fetchStatuses(`${core}/pods`, {}), [422, 200])
  assert.equal(await fetchStatuses(`${core}/services`, { spec: { ports: [{}] } }), [422, 200])
  assert.equal(await fetchStatuses(`${core}/events`, {}), [201, 200])
  assert.equal(await fetchStatuses('/apis/policy/v1/namespaces/default/poddisruptionbudgets', {}), [201, 200])
})

writes.run()
