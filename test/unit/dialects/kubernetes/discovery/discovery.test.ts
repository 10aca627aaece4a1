/** API discovery, OpenAPI documents, and the version and health endpoints. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import { type ApiCluster, closeAll, startApiCluster } from '../../../../harness/api/api-cluster.ts'
import { ask } from '../../../../harness/api/client.ts'

const get = async (from: ApiCluster, path: string, headers: Readonly<Record<string, string>> = {}) => {
  const response = await ask(from.local, path, { headers })
  assert.is(response.status, 200, `${path} returned ${response.text}`)
  return response
}

type ResourceList = { readonly resources: readonly (JsonMap & { readonly name: string })[] }

test.after.each(closeAll)

test('each API group lists its resources, with their short names and verbs', async () => {
  const cluster = await startApiCluster()
  const apps = (await get(cluster, '/apis/apps')).json<{ versions: JsonMap[]; preferredVersion: JsonMap }>()
  assert.equal(apps.preferredVersion, { groupVersion: 'apps/v1', version: 'v1' })
  const { resources } = (await get(cluster, '/apis/apps/v1')).json<ResourceList>()
  const deployments = resources.find(({ name }) => name === 'deployments')
  assert.equal(deployments, {
    name: 'deployments',
    singularName: 'deployment',
    namespaced: true,
    kind: 'Deployment',
    verbs: ['create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'update', 'watch'],
    shortNames: ['deploy'],
    categories: ['all'],
  })
  const names = resources.map(({ name }) => name)
  assert.equal(names, [...new Set(names)], 'a subresource with several verbs is one resource')
})

test('aggregated discovery is served to clients that accept it', async () => {
  const cluster = await startApiCluster()
  for (const version of ['v2', 'v2beta1']) {
    const accept = `application/json;g=apidiscovery.k8s.io;v=${version};as=APIGroupDiscoveryList`
    const response = await get(cluster, '/apis', { accept: `${accept},application/json` })
    assert.is(response.headers['content-type'], accept)
    const { kind, items } = response.json<{
      kind: string
      items: { metadata: JsonMap; versions: JsonMap[] }[]
    }>()
    assert.is(kind, 'APIGroupDiscoveryList')
    assert.ok(items.some(({ metadata }) => metadata.name === 'apps'))
  }
  const plain = await get(cluster, '/apis', { accept: 'application/json, */*' })
  assert.is(plain.json<JsonMap>().kind, 'APIGroupList')
})

test('an OpenAPI request with a matching ETag gets 304', async () => {
  const cluster = await startApiCluster()
  const path = '/openapi/v3/apis/apps/v1'
  const { headers } = await get(cluster, path)
  const again = await ask(cluster.local, path, { headers: { 'if-none-match': String(headers.etag) } })
  assert.equal([again.status, again.text], [304, ''])
})

test('every reference in the OpenAPI documents resolves', async () => {
  const cluster = await startApiCluster()
  const { paths } = (await get(cluster, '/openapi/v3')).json<{
    paths: Record<string, { serverRelativeURL: string }>
  }>()
  assert.ok(Object.keys(paths).includes('apis/apps/v1'))
  for (const { serverRelativeURL } of Object.values(paths)) {
    const { text } = await get(cluster, serverRelativeURL)
    const document = JSON.parse(text) as { paths: JsonMap; components: { schemas: JsonMap } }
    const references = new Set(
      [...text.matchAll(/"#\/components\/schemas\/([^"]+)"/g)].map(([, name]) => name!),
    )
    for (const name of references)
      assert.ok(document.components.schemas[name], `${serverRelativeURL}: ${name}`)
  }
  const { text } = await get(cluster, '/openapi/v2')
  const document = JSON.parse(text) as { definitions: JsonMap }
  const references = new Set([...text.matchAll(/"#\/definitions\/([^"]+)"/g)].map(([, name]) => name!))
  for (const name of references) assert.ok(document.definitions[name], name)
  assert.not.match(text, /components\/schemas/)
})

test('every patch operation declares fieldValidation, because kubectl checks an arbitrary one', async () => {
  const cluster = await startApiCluster()
  for (const group of ['api/v1', 'apis/apps/v1', 'apis/batch/v1']) {
    const { text } = await get(cluster, `/openapi/v3/${group}`)
    const { paths } = JSON.parse(text) as {
      paths: Record<string, { patch?: { parameters: readonly { name: string }[] } }>
    }
    const patches = Object.entries(paths).filter(([, { patch }]) => patch !== undefined)
    assert.ok(patches.length > 2, group)
    for (const [path, { patch }] of patches)
      assert.ok(
        patch!.parameters.some(({ name }) => name === 'fieldValidation'),
        path,
      )
  }
})

test('older clients get OpenAPI 2 as protobuf', async () => {
  const cluster = await startApiCluster()
  const accept = 'application/com.github.proto-openapi.spec.v2@v1.0+protobuf'
  const response = await get(cluster, '/openapi/v2', { accept })
  assert.match(String(response.headers['content-type']), /v2\.v1\.0\+protobuf/)
  // Field 1 of the document is its version.
  assert.ok(response.text.startsWith('\n\u00032.0'))
  assert.ok(response.text.includes('io.k8s.api.apps.v1.Deployment'))
})

test('/version responds in the format of Kubernetes or Docker, depending on the client', async () => {
  const cluster = await startApiCluster()
  const versionFor = async (headers: Readonly<Record<string, string>>) =>
    (await get(cluster, '/version', headers)).json<{ gitVersion?: string; ApiVersion?: string }>()
  const kubernetes = [
    { accept: 'application/json, */*', 'user-agent': 'kubectl/v1.32.4 (linux/amd64) kubernetes/59526cd' },
    { accept: 'application/json', 'user-agent': 'OpenAPI-Generator/31.0.0/python' },
  ]
  const docker = [
    [{}, '1.52'],
    [{ 'user-agent': 'Docker-Client/20.10.24 (linux)' }, '1.52'],
    [{ accept: 'application/json', 'user-agent': 'tc-java/1.19.0' }, '1.52'],
    // These clients adopt the reported API version, and do not support later ones.
    [{ accept: '*/*', 'user-agent': 'docker-sdk-python/7.1.0' }, '1.44'],
    [{ 'user-agent': 'docker-compose/1.29.2 docker-py/5.0.3 Linux/6.1.0' }, '1.41'],
  ] as const
  for (const headers of kubernetes) assert.match((await versionFor(headers)).gitVersion ?? '', /^v1\.32/)
  for (const [headers, version] of docker) assert.is((await versionFor(headers)).ApiVersion, version)
})

test('a node without quorum is live, but not ready', async () => {
  const cluster = await startApiCluster()
  assert.is((await get(cluster, '/readyz')).text, 'ok')
  cluster.consensus.pretend({ hasQuorum: false })
  assert.is((await get(cluster, '/livez')).text, 'ok')
  const response = await ask(cluster.local, '/readyz')
  assert.equal([response.status, response.text.split(':')[0]], [500, '[-]quorum failed'])
})

test.run()
