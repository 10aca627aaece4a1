/** Oversized requests to Marathon and Chronos are rejected before the expensive work. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { APPS } from '../../../../node/dialects/marathon/apps/translation.ts'
import { closeAll } from '../../../harness/api/api-cluster.ts'
import { AT_MS } from '../../../harness/api/world.ts'
import { expectStatus, startMarathon } from './marathon-api.ts'

const test = suite('Marathon and Chronos limits')
test.after.each(closeAll)

const many = <Item>(length: number, item: (at: number) => Item): Item[] =>
  Array.from({ length }, (_, at) => item(at))
const variables = (count: number) => Object.fromEntries(many(count, at => [`A${at}`, '1']))
const app = (fields: object = {}) => ({ id: '/web', cmd: 'true', ...fields })
const apps = (count: number, fields: object = {}) => many(count, at => app({ id: `a${at}`, ...fields }))
const JOB = { name: 'sums', command: 'true', schedule: 'R/2099-01-01T00:00:00Z/P1D' }
const CPU_MS_MAX = 1_000

test('a request beyond a limit is rejected quickly, with the limit in the error', async () => {
  const { admin, names, put } = await startMarathon()
  await put('/v2/apps/first', app())
  const nested = many(20, () => 0).reduce<object>(inner => ({ id: 'g', groups: [inner] }), { id: 'g' })
  const volumes = [{ containerPath: `a${'/'.repeat(100_000)}b`, persistent: {} }]
  const container = { name: 'one', image: { id: 'one:1' } }
  const groups = [{ id: 'db', apps: apps(101) }]
  const jobs = '/v1/scheduler/iso8601'
  for (const [method, path, body, message] of [
    ['POST', '/v2/apps', app({ env: variables(257) }), 'env has 257 entries; the limit is 256'],
    ['PUT', '/v2/apps/first', { env: variables(5_000) }, 'the limit is 256'],
    ['POST', '/v2/apps', app({ labels: variables(1_001) }), 'the limit is 1000'],
    ['POST', '/v2/apps', app({ ports: many(5_000, () => 0) }), 'the limit is 256'],
    ['POST', '/v2/apps', app({ container: { volumes } }), 'the limit is 1024'],
    ['POST', '/v2/apps', app({ id: '/a'.repeat(5_000) }), 'the limit is 512'],
    ['PUT', '/v2/apps', apps(2_000), 'the limit is 250'],
    [
      'PUT',
      '/v2/apps',
      apps(20, { constraints: many(50, () => ['rack', 'LIKE', '((a?){30}){30}']) }),
      'LIKE',
    ],
    ['POST', '/v2/apps', app({ secrets: { db: { source: '/a'.repeat(50_000) } } }), 'the limit is 1024'],
    ['PUT', '/v2/groups/shop', { apps: apps(251) }, 'the limit is 250'],
    ['PUT', '/v2/groups/shop', { groups: many(251, at => ({ id: `g${at}` })) }, 'the limit is 250'],
    ['PUT', '/v2/groups/shop', { groups: [nested] }, 'the limit is 16'],
    ['PUT', '/v2/groups/shop', { apps: [app({ id: 'a', dependencies: ['db'] })], groups }, 'limit is 100'],
    ['POST', '/v2/pods', { id: '/p', containers: [{ ...container, environment: variables(257) }] }, '256'],
    ['GET', `/v2/apps?label=a${'+'.repeat(5_000)}!`, undefined, 'the limit is 1024'],
    ['POST', jobs, { ...JOB, epsilon: `P${'1'.repeat(50_000)}` }, 'the limit is 64'],
    ['POST', jobs, { ...JOB, scheduleTimeZone: 'UTC', schedule: `R/${'T'.repeat(50_000)}/P1D` }, '256'],
    ['POST', jobs, { ...JOB, environmentVariables: many(257, at => ({ name: `A${at}` })) }, '256'],
  ] as const) {
    const before = process.cpuUsage()
    const response = await admin(method, path, body)
    const { user, system } = process.cpuUsage(before)
    assert.match(expectStatus(response, path === jobs ? 400 : 422).text, message)
    assert.ok(response.text.length < 2_000, 'the error does not repeat the input')
    assert.ok((user + system) / 1_000 < CPU_MS_MAX, `CPU time of the request that gets "${message}"`)
  }
  assert.equal(names(), ['first'])
})

test('an oversized app stored by an earlier version can be scaled, changed and deleted', async () => {
  const { admin, put, world, specOf } = await startMarathon()
  const document = app({ env: variables(300) })
  const manifest = { dialect: APPS.name, text: JSON.stringify(document) }
  const spec = APPS.read(document, null)
  world.log.commit({ type: 'workload/Apply', spec, manifest, checkIndex: null, atMs: AT_MS })
  await put('/v2/apps/web', { instances: 3 })
  await put('/v2/apps/web', { ...document, mem: 9 })
  assert.is(specOf('web').count, 3)
  expectStatus(await admin('PUT', '/v2/apps/web?force=true', { env: variables(301) }), 422)
  expectStatus(await admin('DELETE', '/v2/apps/web?force=true'), 200)
})

test('the apps of one request get different service ports', async () => {
  const { admin, put } = await startMarathon()
  await put('/v2/apps', apps(3))
  const { apps: listed } = (await admin('GET', '/v2/apps')).json<{
    apps: { portDefinitions: { port: number }[] }[]
  }>()
  assert.equal(listed.map(({ portDefinitions }) => portDefinitions[0]?.port).sort(), [10_000, 10_001, 10_002])
})

test.run()
