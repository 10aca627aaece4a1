/** List requests: order, selectors, pagination, resource versions and content negotiation. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { closeAll } from '../../../../harness/api/api-cluster.ts'
import { INGRESSES, namesOf, ObjectCluster } from './cluster.ts'

const TABLE = 'application/json;as=Table;v=v1;g=meta.k8s.io,application/json'

const withObjects = async (): Promise<ObjectCluster> => {
  const cluster = await ObjectCluster.start()
  await cluster.put('b', { app: 'web' })
  await cluster.put('c', {}, 'alpha')
  await cluster.put('a', { app: 'db' })
  await cluster.put('d', { app: 'web' }, 'prod')
  return cluster
}

test.after.each(closeAll)

test('a list is sorted by namespace and name', async () => {
  const cluster = await withObjects()
  const list = await cluster.read(INGRESSES)
  assert.is(list.kind, 'IngressList')
  assert.equal(namesOf(list), ['alpha/c', 'default/a', 'default/b', 'prod/d'])
  assert.is(list.metadata.resourceVersion, String(cluster.api.world.log.state.index))
})

test('label and field selectors filter a list', async () => {
  const cluster = await withObjects()
  const found = async (query: string) => namesOf(await cluster.read(`${INGRESSES}?${query}`))
  assert.equal(await found('labelSelector=app%3Dweb'), ['default/b', 'prod/d'])
  assert.equal(await found('labelSelector=app&fieldSelector=metadata.namespace%3Ddefault'), [
    'default/a',
    'default/b',
  ])
  const refused = await cluster.read(`${INGRESSES}?fieldSelector=spec.x%3D1`, { status: 400 })
  assert.match(refused.message ?? '', /"spec.x" is not a known field selector/)
})

test('a paginated list is a consistent snapshot, despite changes between pages', async () => {
  const cluster = await withObjects()
  const first = await cluster.read(`${INGRESSES}?limit=2`)
  assert.equal(namesOf(first), ['alpha/c', 'default/a'])
  assert.is(first.metadata.remainingItemCount, 2)
  await cluster.remove('b')
  await cluster.put('bb')
  await cluster.put('d', { app: 'changed' }, 'prod')
  const token = first.metadata.continue ?? ''
  const second = await cluster.read(`${INGRESSES}?limit=2&continue=${token}`)
  assert.equal(namesOf(second), ['default/b', 'prod/d'])
  assert.equal(second.items[1]?.metadata.labels, { app: 'web' }, 'the labels are those of the snapshot')
  assert.equal(second.metadata, { resourceVersion: first.metadata.resourceVersion }, 'nothing remains')
  const exact = `resourceVersion=${first.metadata.resourceVersion}&resourceVersionMatch=Exact`
  assert.equal(namesOf(await cluster.read(`${INGRESSES}?${exact}`)), [...namesOf(first), ...namesOf(second)])
})

test('an invalid or expired continue token is rejected', async () => {
  const cluster = await withObjects()
  const refused = await cluster.read(`${INGRESSES}?continue=nonsense`, { status: 400 })
  assert.match(refused.message ?? '', /continue key is not valid/)
  const { metadata } = await cluster.read(`${INGRESSES}?limit=2`)
  await cluster.put('new', {}, 'prod')
  cluster.forgetChanges()
  assert.is((await cluster.read(`${INGRESSES}?limit=1`)).metadata.remainingItemCount, 4, 'a newer list')
  const expired = await cluster.read(`${INGRESSES}?continue=${metadata.continue}`, { status: 410 })
  assert.is(expired.reason, 'Expired')
  const rest = await cluster.read(`${INGRESSES}?continue=${expired.metadata.continue}`)
  assert.equal(
    namesOf(rest),
    ['default/b', 'prod/d', 'prod/new'],
    'the token in the error continues with the current objects',
  )
  const match = await cluster.read(`${INGRESSES}?resourceVersionMatch=Exact`, { status: 422 })
  assert.match(match.message ?? '', /resourceVersionMatch: Forbidden: requires a resourceVersion/)
})

test('a table has the columns of the kind, and the metadata of each object', async () => {
  const cluster = await withObjects()
  const table = await cluster.read(`${INGRESSES}?limit=1`, { accept: TABLE })
  assert.equal([table.kind, table.apiVersion], ['Table', 'meta.k8s.io/v1'])
  const names = table.columnDefinitions.map(({ name }) => name)
  assert.equal([names[0], names.at(-1)], ['Name', 'Age'])
  const [row] = table.rows
  assert.is(row?.cells[0], 'c')
  assert.match(String(row?.cells.at(-1)), /^\d+s$/)
  assert.is(row?.object?.kind, 'PartialObjectMetadata')
  assert.is(row?.object?.spec, undefined)
  assert.is(table.metadata.remainingItemCount, 3)
  const whole = await cluster.read(`${INGRESSES}?includeObject=Object`, { accept: TABLE })
  assert.ok(whole.rows[0]?.object?.spec)
  const none = await cluster.read(`${INGRESSES}?includeObject=None`, { accept: TABLE })
  assert.is(none.rows[0]?.object, null)
})

test('the response has the most preferred supported type in the Accept header', async () => {
  const cluster = await withObjects()
  const metadata = 'application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io'
  const kindFor = async (accept: string) => (await cluster.read(INGRESSES, { accept })).kind
  assert.is(await kindFor(metadata), 'PartialObjectMetadataList')
  assert.is(await kindFor(`application/vnd.kubernetes.protobuf,${metadata}`), 'PartialObjectMetadataList')
  assert.is(await kindFor('application/json;as=Unknown;v=v1;g=meta.k8s.io,application/json'), 'IngressList')
  assert.is(await kindFor('application/json;q=0.5,application/json;as=Table;v=v1;g=meta.k8s.io'), 'Table')
  assert.is(await kindFor('text/html,*/*;q=0.1'), 'IngressList')
  const refused = await cluster.read(INGRESSES, {
    accept: 'application/vnd.kubernetes.protobuf',
    status: 406,
  })
  assert.match(refused.message ?? '', /only the following media types are accepted: application\/json/)
})

test.run()
