/**
 * What a namespace-scoped token may do with an engine's builder and images. test/clients/builds/ tests the same on real
 * engines.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { BuildFiles, EngineRequest } from '../../../node/runtime/engine-proxy.ts'
import { type ApiCluster, closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { ask } from '../../harness/api/client.ts'
import { type Client, clientOf, tenantOf, WORKLOADS, workloadOf } from '../../harness/api/tenants/tenant.ts'
import { AT_MS, nodeFacts } from '../../harness/api/world.ts'
import { packed } from '../../harness/tar.ts'

const test = suite('tenant builds')
const OWN = 'tutti.internal/blue/web:1'
const FOREIGN = 'tutti.internal/red/web:1'
const IMAGES = [OWN, FOREIGN, 'nginx:latest'].map((name, at) => ({
  Id: `sha256:${String(at).repeat(64)}`,
  RepoTags: [name],
}))

const engineRequests: EngineRequest[] = []
const served: BuildFiles[] = []
let apiCluster: ApiCluster
let blue: Client

test.before(async () => {
  apiCluster = await startApiCluster(['ash'], {
    engine: {
      async ask(request) {
        engineRequests.push(request)
        const { method, path } = request
        const image = IMAGES.find(({ Id, RepoTags }) =>
          [Id, ...RepoTags].includes(path.slice('/images/'.length, -'/json'.length)),
        )
        const document = path.startsWith('/images/json') ? IMAGES : method === 'GET' ? image : []
        const body = ReadableStream.from([Buffer.from(JSON.stringify(document ?? {}))])
        return { status: document === undefined ? 404 : 200, headers: {}, body }
      },
      openBuildSession: async () => ({ id: 'one', serve: files => void served.push(files), close() {} }),
    },
  })
  apiCluster.world.log.commit({
    type: 'node/Update',
    node: { ...nodeFacts('ash'), runtime: 'docker' },
    atMs: AT_MS,
  })
  blue = await tenantOf(apiCluster, 'blue')
})
test.before.each(() => void engineRequests.splice(0))
test.after(closeAll)

const build = async (query: string, entries: Parameters<typeof packed>[0], { headers } = blue) =>
  ask(apiCluster.remote, `/build?${query}`, {
    method: 'POST',
    headers,
    body: (await packed(entries)).toString(),
  })

const dockerfile = (text = 'FROM scratch') => [{ name: 'Dockerfile', text }]
const engineBuilds = (): readonly URLSearchParams[] =>
  engineRequests
    .filter(({ path }) => path.startsWith('/build'))
    .map(({ path }) => new URLSearchParams(path.slice(7)))

test('tags, networks and settings that reach outside the namespace are rejected', async () => {
  const names = ['nginx', 'ghcr.io/team/app:1', FOREIGN, 'tutti.internal/blue-2/a', 'tutti.internal/blue:1']
  for (const query of [
    ...names.flatMap(name => [`t=${name}&t=${OWN}`, `variant=${name}`]),
    ...['host', 'container:web', 'red/default', 'bridge'].map(mode => `networkmode=${mode}`),
    ...['remote=x', 'outputs=[]', 'cachefrom=[]', 'cgroupparent=x', 'session=x', 'version=1'],
    ...['BUILDKIT_SYNTAX', 'BUILDKIT_CACHE_MOUNT_NS'].map(name => `buildargs={"${name}":"x"}`),
    'networkmode=host&networkmode=default',
  ])
    assert.is((await build(`version=2&${query}`, dockerfile())).status, 403, query)
  assert.equal(engineBuilds(), [])
})

test('a Dockerfile with a download, a custom frontend or an image of another namespace is rejected', async () => {
  for (const text of [
    'FROM scratch\nADD http://files.example/a /a',
    'FROM scratch\nad\\\nd --chown=1 ["https://files.example/a", "/a"]',
    'FROM scratch\nARG URL\nADD $URL /a',
    'FROM scratch\nONBUILD ADD git@files.example:a.git /a',
    '# syntax=team/frontend\nFROM scratch',
    '\u00ef\u00bb\u00bf#!/bin/x\n#  SYNTAX = docker/dockerfile:1.0-experimental\nFROM scratch',
    '// syntax=team/frontend\nFROM scratch',
    '{"syntax": "team/frontend"}',
    `FROM ${FOREIGN}`,
    `FROM scratch\nCOPY --from=${FOREIGN} / /`,
  ])
    assert.is((await build('version=2', dockerfile(text))).status, 403, text)
  assert.equal(engineBuilds(), [])
})

test('the engine gets exactly the Dockerfile and parameters that were validated', async () => {
  const text = '# syntax=docker/dockerfile:1\nFROM scratch\nADD a.tar $HOME'
  const entries = [
    ...dockerfile('FROM scratch\nADD http://files.example/a /a'),
    { name: '../../real/file', text },
    { name: './Dockerfile', type: 'symlink', linkname: 'real/file' } as const,
  ]
  const response = await build(
    `version=1&version=2&t=${OWN}&omit=Dockerfile&labels={"build.namespace":"red"}`,
    entries,
  )
  assert.is(response.status, 200, response.text)
  const files = served.at(-1)!
  assert.equal(
    [files.dockerfile.toString(), files.context.map(({ path }) => path)],
    [text, ['real', 'real/file']],
  )
  const [sent] = engineBuilds()
  assert.equal(
    ['version', 'remote', 'labels'].map(name => sent?.getAll(name)),
    [['2'], ['client-session'], ['{"build.namespace":"blue"}']],
  )
})

test('a tenant lists, inspects, runs and removes only its own built images', async () => {
  const listed = (await blue.must('GET', '/images/json')).json<typeof IMAGES>()
  assert.equal(
    listed.flatMap(({ RepoTags }) => RepoTags),
    [OWN],
  )
  assert.is((await blue.send('GET', `/images/${FOREIGN}/json`)).status, 404)
  await blue.isRefused('POST', WORKLOADS, workloadOf('web', { image: FOREIGN }))
  for (const name of [FOREIGN, 'nginx', IMAGES[1]!.Id, `${OWN}@${IMAGES[1]!.Id}`])
    await blue.isRefused('DELETE', `/images/${name}?force=1`)
  assert.not(
    engineRequests.some(({ method }) => method === 'DELETE'),
    'the engine removes nothing',
  )
  await blue.must('DELETE', `/images/${OWN}`)
})

test('a namespace cannot bypass its CPU or memory limit with a build', async () => {
  const admin = clientOf(apiCluster.local)
  await admin.must('POST', '/api/v1/namespaces', { metadata: { name: 'small' } })
  const quota = { metadata: { name: 'all' }, spec: { hard: { 'limits.memory': '1Gi' } } }
  await admin.must('POST', '/api/v1/namespaces/small/resourcequotas', quota)
  await admin.must('POST', '/tutti/v1/shares', { tenant: 'slow', limit: { cpuMillis: 1000 } })
  for (const namespace of ['small', 'slow'])
    assert.match(
      (await build('version=2', dockerfile(), await tenantOf(apiCluster, namespace))).text,
      'has a limit',
    )
})

test.run()
