/**
 * Adding an API takes one folder and one line: the file beside this one, and its entry in the dialect list in `start`.
 */

import { readdirSync, readFileSync } from 'node:fs'
import { Readable } from 'node:stream'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { AuditEvent } from '../../../node/api/audit-writer.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { DIALECTS } from '../../../node/dialects/dialects.ts'
import type { EngineProxy } from '../../../node/runtime/engine-proxy.ts'
import { allObjects } from '../../../scheduler/state/object-table.ts'
import { type ApiCluster, bearer, closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { ask } from '../../harness/api/client.ts'
import { AT_MS, nodeFacts, spec } from '../../harness/api/world.ts'
import { smallApi } from './small-api.ts'

const test = suite('a small API')
test.after.each(closeAll)

const start = (): Promise<ApiCluster> => startApiCluster(['ash', 'birch'], {}, [...DIALECTS, smallApi])

test('a new API lists and scales the same workloads as the other APIs', async () => {
  const { world, local } = await start()
  world.apply(spec('web', { count: 2 }))
  assert.equal((await ask(local, '/small/apps')).json(), [{ app: 'web', size: 2 }])
  const scaled = await ask(local, '/small/apps/web/size', { method: 'PUT', body: { size: 5 } })
  assert.equal([scaled.status, scaled.json()], [200, { changed: true }])
  assert.equal((await ask(local, '/small/apps/web?node=birch')).json(), { app: 'web', size: 5 })
  assert.is((await ask(local, '/tutti/v1/workloads')).items<{ wanted: number }>()[0]?.wanted, 5)
})

test('a new API creates and removes the same namespaces as the other APIs', async () => {
  const { world, local } = await start()
  const seen = async () => {
    const { items } = (await ask(local, '/api/v1/namespaces')).json<{
      readonly items: readonly { readonly metadata: { readonly name: string; readonly labels?: object } }[]
    }>()
    return items.find(({ metadata }) => metadata.name === 'blue')?.metadata.labels
  }
  assert.equal((await ask(local, '/small/teams/blue', { method: 'PUT' })).json(), { changed: true })
  assert.equal(await seen(), { size: 'small' })
  assert.is((await ask(local, '/small/teams/a%2Fb', { method: 'PUT' })).status, 400)
  world.apply(spec('blue/web'))
  assert.is((await ask(local, '/small/teams/blue', { method: 'DELETE' })).status, 200)
  assert.not(world.log.state.workloads.has('blue/web'), 'the workloads of the namespace are removed')
  assert.is(await seen(), undefined)
  assert.is((await ask(local, '/small/teams/blue', { method: 'DELETE' })).status, 404)
  assert.is((await ask(local, '/small/teams/default', { method: 'DELETE' })).status, 400)
})

test('removing a namespace changes nothing if the caller may not remove its secrets', async () => {
  const { world, local, remote, tokenFor } = await start()
  world.apply(spec('blue/web'))
  const body = { name: 'blue/db', data: { password: 'aHVudGVyMg==' }, create: true }
  const created = await ask(local, '/tutti/v1/secrets', { method: 'POST', body })
  assert.is(created.status, 200, created.text)
  const remove = (caller: object) => ask(remote, '/small/teams/blue', { method: 'DELETE', ...caller })
  assert.is((await remove(bearer(await tokenFor('operator')))).status, 403)
  assert.ok(world.log.state.workloads.has('blue/web'), 'nothing has changed')
  assert.is((await remove(bearer(await tokenFor('operator', { grants: ['secrets'] })))).status, 200)
  assert.equal([...world.log.state.workloads.keys(), ...allObjects(world.log.state).keys()], [])
})

test('a new API lists the images of all nodes without duplicates', async () => {
  const image = { Id: 'sha256:1', RepoTags: ['web:1'], Created: 1, Size: 700 }
  const engine: EngineProxy = {
    ask: async () => ({
      status: 200,
      headers: {},
      body: Readable.from([Buffer.from(JSON.stringify([image]))]),
    }),
    openBuildSession: async () => null,
  }
  const { world, local } = await startApiCluster(['ash', 'birch'], { engine }, [...DIALECTS, smallApi])
  assert.is((await ask(local, '/small/images')).status, 400, 'no node has an engine')
  for (const name of ['ash', 'birch'])
    world.log.commit({ type: 'node/Update', node: { ...nodeFacts(name), runtime: 'docker' }, atMs: AT_MS })
  assert.equal((await ask(local, '/small/images')).json(), [{ names: ['web:1'], bytes: 700 }])
})

test('a new API reports the free capacity of each node', async () => {
  const { world, local } = await start()
  const resources = { cpuMillis: 1_500, memoryBytes: 0 }
  const { pod, ...web } = spec('web')
  world.apply({ ...web, pod: { ...pod, containers: [{ ...pod.containers[0]!, resources }] } })
  world.settle()
  await ask(local, '/tutti/v1/nodes/birch/drain', { method: 'POST', body: {} })
  world.settle()
  assert.equal((await ask(local, '/small/room')).json(), [
    { node: 'ash', cores: 2.5 },
    { node: 'birch', cores: 0 },
  ])
})

test('a new API formats all errors itself, whichever layer raises them', async () => {
  const { local, remote } = await start()
  for (const [endpoint, method, path, body, status, oops] of [
    [local, 'GET', '/small/apps/none', undefined, 404, 'there is no workload none'],
    [local, 'GET', '/small/none', undefined, 404, 'there is no GET /small/none'],
    [local, 'DELETE', '/small/apps', undefined, 405, '/small/apps does not allow DELETE'],
    [local, 'PUT', '/small/apps/web/size', '{', 400, 'the body is not valid JSON'],
    [local, 'PUT', '/small/apps/web/size', { size: -1 }, 400, 'count must be a non-negative integer'],
    [remote, 'GET', '/small/apps', undefined, 401, 'this address requires a token'],
  ] as const) {
    const response = await ask(endpoint, path, { method, body })
    assert.equal([response.status, response.json()], [status, { oops }], `${method} ${path}`)
  }
})

test('roles, namespaces and the audit trail apply to a new API automatically', async () => {
  const refusals: string[] = []
  const note = ({ action, outcome }: AuditEvent): void => void refusals.push(`${action}: ${outcome}`)
  const { world, remote, tokenFor } = await startApiCluster(['ash'], { note }, [...DIALECTS, smallApi])
  for (const name of ['web', 'prod/web']) world.apply(spec(name))
  const viewer = bearer(await tokenFor('viewer'))
  const denied = await ask(remote, '/small/apps/web/size', { method: 'PUT', body: '{', ...viewer })
  assert.is(denied.status, 403, 'the role is checked before the body')
  assert.equal(refusals, ['PUT /small/apps/web/size: E_FORBIDDEN'])
  const bound = bearer(await tokenFor('operator', { namespace: 'prod' }))
  assert.equal((await ask(remote, '/small/apps', bound)).json(), [{ app: 'prod/web', size: 1 }])
  const scale = (name: string) =>
    ask(remote, `/small/apps/${encodeURIComponent(name)}/size`, {
      method: 'PUT',
      body: { size: 3 },
      ...bound,
    })
  assert.is((await scale('web')).status, 200)
  assert.is((await scale('default/web')).status, 403)
  const counts = [...world.log.state.workloads.values()].map(row => [row.spec.name, row.spec.count])
  assert.equal(counts, [
    ['web', 1],
    ['prod/web', 3],
  ])
})

test('without a quorum, a new API serves the local state', async () => {
  const { world, local, consensus } = await start()
  world.apply(spec('web'))
  consensus.fail(new Failure('E_NO_QUORUM', 'no quorum'))
  assert.is((await ask(local, '/small/apps')).status, 200)
})

test('a new API is one self-contained folder', () => {
  const folder = new URL('.', import.meta.url)
  assert.equal(readdirSync(folder).sort(), ['small-api.test.ts', 'small-api.ts'])
  const imports = readFileSync(new URL('small-api.ts', folder), 'utf8').match(/from '.*'/g) ?? []
  assert.equal(
    imports.map(line => line.replace(/.*node\/api\/|'/g, '')),
    ['dialect.ts', 'requests/reply.ts', 'requests/request.ts'],
    'the API imports only the dialect interface',
  )
})

test.run()
