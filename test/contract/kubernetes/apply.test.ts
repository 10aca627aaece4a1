/** Server-side apply and field managers. The expected responses are those of kube-apiserver. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { KubernetesObject } from '../../../node/dialects/kubernetes/core/object.ts'
import { closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { type ApiResponse, ask, type Endpoint } from '../../harness/api/client.ts'

const apply = suite('server-side apply')
apply.after.each(closeAll)

const PATH = '/apis/networking.k8s.io/v1/namespaces/default/ingresses/web'

const send = (
  endpoint: Endpoint,
  query: string,
  fields: object,
  type = 'apply-patch+yaml',
): Promise<ApiResponse> =>
  ask(endpoint, `${PATH}?${query}`, {
    method: 'PATCH',
    body: fields,
    headers: { 'content-type': `application/${type}` },
  })

const web = (fields: object, metadata: object = {}): object => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  metadata: { name: 'web', ...metadata },
  ...fields,
})

const managersOf = ({ metadata }: KubernetesObject): readonly unknown[] =>
  (metadata.managedFields ?? []).map(({ manager, operation, fieldsV1 }) => [manager, operation, fieldsV1])

apply(
  'a manager owns the fields that it applies, and fields that it stops applying are removed',
  async () => {
    const { local } = await startApiCluster()
    const labels = { a: '1', b: '2' }
    const created = await send(
      local,
      'fieldManager=one',
      web({ spec: { ingressClassName: 'x' } }, { labels }),
    )
    assert.is(created.status, 201)
    const object = created.json<KubernetesObject>()
    assert.equal(managersOf(object), [
      [
        'one',
        'Apply',
        { 'f:metadata': { 'f:labels': { 'f:a': {}, 'f:b': {} } }, 'f:spec': { 'f:ingressClassName': {} } },
      ],
    ])
    await send(local, 'fieldManager=two', web({}, { labels: { b: '2', c: '3' } }))
    const second = await send(local, 'fieldManager=one', web({ spec: { ingressClassName: 'x' } }))
    assert.is(second.status, 200)
    assert.equal(
      second.json<KubernetesObject>().metadata.labels,
      { b: '2', c: '3' },
      'manager two also owns b',
    )
  },
)

apply('an identical apply writes nothing', async () => {
  const { local, world } = await startApiCluster()
  const fields = web({ spec: { ingressClassName: 'x' } })
  const first = await send(local, 'fieldManager=one', fields)
  const { index } = world.log.state
  const again = await send(local, 'fieldManager=one', fields)
  assert.equal([again.json(), world.log.state.index], [first.json(), index])
})

apply('changing a field of another manager is a conflict, unless forced', async () => {
  const { local } = await startApiCluster()
  await send(local, 'fieldManager=one', web({ spec: { ingressClassName: 'x' } }))
  await send(local, 'fieldManager=editor', { spec: { ingressClassName: 'y' } }, 'merge-patch+json')
  const rejected = await send(local, 'fieldManager=one', web({ spec: { ingressClassName: 'x' } }))
  const { message, reason, details } = rejected.json<{ message: string; reason: string; details: object }>()
  assert.equal(
    [rejected.status, reason, message],
    [
      409,
      'Conflict',
      'Apply failed with 1 conflict: conflict with "editor" using networking.k8s.io/v1: .spec.ingressClassName',
    ],
  )
  assert.equal(details, {
    causes: [
      {
        reason: 'FieldManagerConflict',
        message: 'conflict with "editor" using networking.k8s.io/v1',
        field: '.spec.ingressClassName',
      },
    ],
  })
  const forced = await send(local, 'fieldManager=one&force=true', web({ spec: { ingressClassName: 'x' } }))
  const object = forced.json<KubernetesObject>()
  assert.equal(object.spec, { ingressClassName: 'x' })
  assert.equal(managersOf(object).length, 1, 'the editor owns no field any more')
})

apply('fields from client-side apply migrate to the server-side manager', async () => {
  const { local } = await startApiCluster()
  const last = web({ spec: { ingressClassName: 'x' } })
  const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify(last) }
  const old = web({ spec: { ingressClassName: 'x' } }, { annotations })
  await ask(local, `${PATH.slice(0, -4)}?fieldManager=kubectl-client-side-apply`, {
    method: 'POST',
    body: old,
  })
  const moved = await send(local, 'fieldManager=kubectl', web({ spec: { ingressClassName: 'y' } }))
  assert.is(moved.status, 200)
  const { metadata } = moved.json<KubernetesObject>()
  assert.match(
    metadata.annotations!['kubectl.kubernetes.io/last-applied-configuration']!,
    '"ingressClassName":"y"',
  )
})

apply('an apply requires a field manager, known fields, and no managedFields', async () => {
  const { local, world } = await startApiCluster()
  const { index } = world.log.state
  const messageOf = async (query: string, body: object, type?: string): Promise<string> =>
    (await send(local, query, body, type)).json<{ message: string }>().message
  assert.match(await messageOf('', web({})), 'fieldManager: Required value: is required for apply patch')
  assert.match(
    await messageOf('force=true', {}, 'merge-patch+json'),
    'may not be specified for non-apply patch',
  )
  assert.match(
    await messageOf('fieldManager=a', web({ spec: { foo: 1 } })),
    '.spec.foo: field not declared in schema',
  )
  const owner = { apiVersion: 'v1', kind: 'Pod', name: 'a', uid: 'u' }
  assert.match(
    await messageOf('fieldManager=a', web({}, { ownerReferences: [owner, owner] })),
    '.metadata.ownerReferences: duplicate entries for key [uid="u"]',
  )
  assert.is(
    await messageOf('fieldManager=a', web({}, { managedFields: [{ manager: 'b' }] })),
    'metadata.managedFields must be nil',
  )
  assert.is(world.log.state.index, index)
})

apply.run()
