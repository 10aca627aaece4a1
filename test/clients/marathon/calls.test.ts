/** API calls that the manuals of Marathon and Chronos document, but that their client libraries lack. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { until } from '../../harness/run-command.ts'
import { clientOf, type Send } from '../api-client.ts'

const SOON_MS = 40_000
let cluster: LocalCluster
let send: Send

test.before(async () => {
  cluster = await LocalCluster.start(1)
  send = (await clientOf(cluster)).send
})
test.after(() => cluster?.stop())

const settled = () =>
  until('the deployments to finish', SOON_MS, async () =>
    (await send('GET', '/v2/deployments')).text.trim() === '[]' ? true : null,
  )

/** Asserts that the call fails with a 4xx status, and that the error contains `hint`. */
const assertRejected = async (
  method: string,
  path: string,
  hint: string,
  document?: object,
): Promise<void> => {
  const { status, text } = await send(method, path, document)
  assert.ok(status >= 400 && status < 500, `${method} ${path} returned ${status}: ${text}`)
  assert.match(text, hint)
}

/** Waits until a task has printed its environment variables, and returns its output. */
const printed = (workload: string) =>
  until(`output of ${workload}`, SOON_MS, async () => {
    const { text } = await send('GET', `/tutti/v1/logs/${workload}`)
    return text.includes('the end') ? text : null
  })

test('the response to a change warns about fields that have no effect', async () => {
  const app = { id: '/shop/front', cmd: 'sleep 1000', cpus: 0.1, mem: 16, acceptedResourceRoles: ['public'] }
  const { status, warning } = await send('POST', '/v2/apps', app)
  assert.is(status, 201)
  assert.match(warning, 'acceptedResourceRoles has no effect')
  await settled()
  const job = { name: 'sums', command: 'true', schedule: 'R1/2040-01-01T00:00:00Z/P1D', async: true }
  assert.match((await send('POST', '/v1/scheduler/iso8601', job)).warning, 'async has no effect')
})

test('a dry run of a group returns the steps, and changes nothing', async () => {
  const apps = [{ id: 'back', cmd: 'sleep 1000', cpus: 0.1, mem: 16 }]
  const { status, text } = await send('PUT', '/v2/groups/shop?dryRun=true', { apps })
  assert.is(status, 200)
  const { steps } = JSON.parse(text)
  assert.equal(steps, [
    { actions: [{ action: 'StartApplication', app: '/shop/back' }] },
    { actions: [{ action: 'StopApplication', app: '/shop/front' }] },
  ])
  assert.is((await send('GET', '/v2/apps/shop/back')).status, 404)
  assert.is((await send('GET', '/v2/apps/shop/front')).status, 200)
  assert.is((await send('GET', '/v2/deployments')).text.trim(), '[]')
})

test('rolling back a whole group is rejected, with a hint to roll back each app', async () => {
  const version = '2026-01-01T00:00:00.000Z'
  await assertRejected('PUT', '/v2/groups/shop', '/v2/apps/ID', { version })
  await assertRejected('PUT', `/v2/groups/shop/version/${version}`, '/v2/apps/ID')
})

test('/metrics returns JSON or the Prometheus format, depending on the Accept header', async () => {
  const { gauges } = JSON.parse((await send('GET', '/metrics')).text)
  assert.is(gauges['marathon.apps.active.gauge'].value, 1)
  assert.is(gauges['marathon.instances.running.gauge'].value, 1)
  const prometheus = 'application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5,*/*;q=0.1'
  for (const accept of ['*/*', prometheus, 'text/plain, application/json'])
    assert.match((await send('GET', '/metrics', undefined, accept)).text, '# TYPE')
})

test('unsupported calls are rejected with an alternative', async () => {
  assert.equal(JSON.parse((await send('GET', '/v2/eventSubscriptions')).text), { callbackUrls: [] })
  await assertRejected('POST', '/v2/eventSubscriptions?callbackUrl=http://127.0.0.1:9/', 'GET /v2/events')
  await assertRejected('POST', '/v2/artifacts', 'fetch')
  await assertRejected('GET', '/v2/artifacts/a/b.tgz', 'fetch')
  await assertRejected('GET', '/logging', 'tutti logs')
  await assertRejected('GET', '/help', 'tutti help')
  assert.equal(JSON.parse((await send('GET', '/v2/plugins')).text), { plugins: [] })
})

test('a shell job ignores the arguments of a run, and a job without a shell rejects them', async () => {
  const job = { name: 'words', schedule: 'R1/2040-01-01T00:00:00Z/P1D', cpus: 0.1, mem: 16 }
  await send('POST', '/v1/scheduler/iso8601', {
    ...job,
    command: 'env; echo the end',
    owner: 'ann@example.com',
  })
  assert.is((await send('PUT', '/v1/scheduler/job/words?arguments=-v')).status, 204)
  const text = await printed('words-1')
  for (const line of [
    'mesos_task_id=words-1',
    'CHRONOS_JOB_NAME=words',
    'CHRONOS_JOB_OWNER=ann@example.com',
    'CHRONOS_RESOURCE_CPU=0.1',
    'CHRONOS_RESOURCE_MEM=16',
  ])
    assert.match(text, line)
  await send('POST', '/v1/scheduler/iso8601', { ...job, command: '/bin/echo', shell: false })
  await assertRejected('PUT', '/v1/scheduler/job/words?arguments=-v', 'arguments')
  await assertRejected('PUT', '/v1/scheduler/task/words-1', 'status', { statusCode: 0 })
})

test('wipe=true and a backup on abdication are rejected, with the tutti command to use instead', async () => {
  const volumes = [{ containerPath: 'stock', persistent: { size: 10 } }]
  const app = { id: '/shop/stock', cmd: 'sleep 1000', cpus: 0.1, mem: 16, container: { volumes } }
  assert.is((await send('POST', '/v2/apps', app)).status, 201)
  await settled()
  await assertRejected('DELETE', '/v2/apps/shop/stock/tasks?wipe=true', 'tutti volume rm')
  await assertRejected('DELETE', '/v2/leader?backup=file:///tmp/a', 'tutti backup')
})

test.run()
