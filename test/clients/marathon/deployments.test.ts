/** Marathon deployments while nodes fail: a load balancer driven by the event stream, and the rollback of a group. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { get, type IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { killOrphans } from '../../../cli/demo/orphans.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { until } from '../../harness/run-command.ts'
import { clientOf, type Send } from '../api-client.ts'

const PORT = 8610
const SOON_MS = 60_000
const SERVER = `
const server = require('node:http').createServer((request, response) => {
  setTimeout(() => response.end(process.env.VERSION), 5)
}).listen(process.env.PORT0, process.env.HOST);
process.on('SIGTERM', () => setTimeout(() => server.close(() => process.exit(0)), 1000))`

let cluster: LocalCluster
let send: Send
let token = ''
let balancer: ChildProcess | null = null

test.before(async () => {
  cluster = await LocalCluster.start(4)
  ;({ send, token } = await clientOf(cluster))
})
test.after(async () => {
  balancer?.kill('SIGTERM')
  await cluster?.stop()
})

type Task = { readonly host: string; readonly startedAt: string }
type App = {
  readonly tasks: readonly Task[]
  readonly tasksHealthy: number
  readonly env: Readonly<Record<string, string>>
}
type Deployments = readonly { readonly currentStep: number }[]

const settled = () =>
  until('the deployments to finish', SOON_MS, async () =>
    (await send('GET', '/v2/deployments')).read<Deployments>().length === 0 ? true : null,
  )

test('HAProxy loses no request while an app is scaled and updated, and its node dies', async () => {
  const app = {
    id: '/shop/web',
    cmd: `exec ${process.execPath} -e "${SERVER.replaceAll('\n', ' ')}"`,
    cpus: 0.1,
    mem: 64,
    instances: 2,
    env: { VERSION: '1' },
    constraints: [['hostname', 'MAX_PER', '2']],
    healthChecks: [{ path: '/', gracePeriodSeconds: 10, intervalSeconds: 1 }],
    taskKillGracePeriodSeconds: 10,
  }
  assert.is((await send('POST', '/v2/apps', app)).status, 201)
  await settled()
  const folder = join(cluster.directory, 'balancer')
  mkdirSync(folder)
  const servers = cluster.nodes.map(({ apiAddress }) => `http://${apiAddress}`).join()
  const script = join(import.meta.dirname, 'balancer.mjs')
  balancer = spawn(process.execPath, [script, servers, token, folder, String(PORT)], { stdio: 'inherit' })
  const fetchVersion = async (): Promise<string> => {
    // HAProxy may close an idle keep-alive connection, so each request opens its own.
    const outgoing = get({ port: PORT, agent: false })
    const [response] = (await once(outgoing, 'response')) as [IncomingMessage]
    const body = await text(response)
    if (response.statusCode !== 200) throw new Error(`${response.statusCode} ${body}`)
    return body
  }
  await until('the load balancer to respond', SOON_MS, () => fetchVersion().catch(() => null))

  const failures: string[] = []
  const seen = new Set<string>()
  let count = 0
  let isOver = false
  const clients = Array.from({ length: 4 }, async () => {
    while (!isOver) {
      await fetchVersion().then(
        version => seen.add(version),
        error => failures.push(`${count}: ${error.cause ?? error}`),
      )
      count++
    }
  })
  await send('PUT', '/v2/apps/shop/web', { instances: 5 })
  await settled()
  await send('PUT', '/v2/apps/shop/web', { env: { VERSION: '2' } })
  await settled()
  const { tasks } = (await send('GET', '/v2/apps/shop/web/tasks')).read<App>()
  const victim = cluster.nodes.find(({ address }) => tasks.some(task => task.host === address))!
  victim.kill()
  await killOrphans(join(cluster.directory, victim.name))
  await until('replacement tasks to be healthy', SOON_MS, async () => {
    const { app: now } = (await send('GET', '/v2/apps/shop/web')).read<{ app: App }>()
    const isMoved = now.tasks.every(task => task.host !== victim.address)
    return isMoved && now.tasksHealthy === 5 ? true : null
  })
  await send('PUT', '/v2/apps/shop/web', { instances: 2 })
  await settled()
  isOver = true
  await Promise.all(clients)
  cluster.restart(victim)
  await victim.ready(AbortSignal.timeout(SOON_MS))
  assert.equal(failures, [], `none of ${count} requests fails`)
  assert.ok(count > 500 && seen.has('1') && seen.has('2'), `${count} requests, versions ${[...seen]}`)
  assert.is((await send('DELETE', '/v2/apps/shop/web')).status, 200)
  await settled()
})

test('a group starts and updates in dependency order, and rolls back even after the leader dies', async () => {
  const app = (id: string, version: string, more: object = {}) => ({
    id,
    cmd: 'sleep 1 && touch ready && exec sleep 1000',
    cpus: 0.1,
    mem: 16,
    env: { VERSION: version },
    healthChecks: [
      {
        protocol: 'COMMAND',
        command: { value: 'test -f ready' },
        gracePeriodSeconds: 20,
        intervalSeconds: 1,
      },
    ],
    ...more,
  })
  const group = (version: string) => ({
    id: '/orders',
    apps: [
      app('db', version),
      // Version 3 never becomes healthy, so its deployment stays at the second step.
      app('api', version, { dependencies: ['db'], ...(version === '3' && { cmd: 'exec sleep 1000' }) }),
      app('log', version, { instances: 4, constraints: [['hostname', 'UNIQUE']], dependencies: ['api'] }),
    ],
  })
  const startsOf = async (id: string): Promise<readonly number[]> =>
    (await send('GET', `/v2/apps/orders/${id}/tasks`))
      .read<App>()
      .tasks.map(task => Date.parse(task.startedAt))
  const versions = async (): Promise<readonly string[]> =>
    (await send('GET', '/v2/groups/orders')).read<{ apps: App[] }>().apps.map(each => each.env.VERSION ?? '')
  const inOrder = async (): Promise<void> => {
    const [db, api, log] = await Promise.all(['db', 'api', 'log'].map(startsOf))
    assert.ok(Math.max(...db!) < Math.min(...api!), 'the database starts before the application')
    assert.ok(Math.max(...api!) < Math.min(...log!), 'the application starts before the loggers')
    assert.is(log!.length, 4)
  }
  assert.is((await send('POST', '/v2/groups', group('1'))).status, 201)
  await settled()
  await inOrder()

  await send('PUT', '/v2/groups/orders', group('2'))
  await settled()
  await inOrder()
  assert.equal(await versions(), ['2', '2', '2'])

  const started = await send('PUT', '/v2/groups/orders', group('3'))
  const { deploymentId } = started.read<{ deploymentId: string }>()
  await until('the second step of the deployment', SOON_MS, async () => {
    const [deployment] = (await send('GET', '/v2/deployments')).read<Deployments>()
    return deployment?.currentStep === 2 ? true : null
  })
  const { leader } = (await send('GET', '/v2/leader')).read<{ leader: string }>()
  const leaderNode = cluster.nodes.find(({ apiAddress }) => apiAddress === leader)!
  leaderNode.kill()
  const locked = await send('PUT', '/v2/apps/orders/db', { instances: 2 })
  assert.is(locked.status, 409)
  assert.equal(locked.read<{ deployments: object[] }>().deployments, [{ id: deploymentId }])
  assert.is((await send('DELETE', `/v2/deployments/${deploymentId}`)).status, 200)
  cluster.restart(leaderNode)
  await leaderNode.ready(AbortSignal.timeout(SOON_MS))
  await settled()
  assert.equal(await versions(), ['2', '2', '2'])
  await send('DELETE', '/v2/groups/orders')
  await settled()
})

test.run()
