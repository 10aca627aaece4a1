/** Marathon apps with Docker images, on a real engine. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../../harness/docker-engine.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { until } from '../../harness/run-command.ts'
import { clientOf, type Send } from '../api-client.ts'

const SOON_MS = 60_000
const SERVE = 'mkdir -p /tmp/www && echo well > /tmp/www/index.html && exec httpd -f -h /tmp/www -p'
const OFTEN = { intervalSeconds: 1, timeoutSeconds: 10 }
let engine: DockerEngine
let cluster: LocalCluster
let send: Send

test.before(async () => {
  engine = await startDockerEngine()
  cluster = await LocalCluster.startOn(engine, 1)
  send = (await clientOf(cluster)).send
})
test.after(async () => {
  await cluster?.stop()
  engine?.close()
})

/** Creates an app, and returns its task once all health checks pass. */
const runHealthy = async (id: string, fields: object) => {
  const app = { id, cpus: 0.1, mem: 32, taskKillGracePeriodSeconds: 0, ...fields }
  const { status, text } = await send('POST', '/v2/apps', app)
  assert.is(status, 201, text)
  return until(`a healthy task of ${id}`, SOON_MS, async () => {
    const { tasksHealthy, tasks } = JSON.parse((await send('GET', `/v2/apps/${id}`)).text).app
    return tasksHealthy === 1 ? (tasks[0] as { host: string; ports: number[] }) : null
  })
}

test("an app on the host network listens on the node's address, on a port that it does not declare", async () => {
  const { host } = await runHealthy('edge', {
    cmd: `${SERVE} 8099`,
    container: { docker: { image: TEST_IMAGE, network: 'HOST' } },
    healthChecks: [{ protocol: 'COMMAND', command: { value: 'wget -qO- 127.0.0.1:8099' }, ...OFTEN }],
  })
  assert.is(await (await fetch(`http://${host}:8099/`)).text(), 'well\n')
})

test('health checks reach an unpublished port, and Docker parameters take effect', async () => {
  const parameters = Object.entries({
    'shm-size': '8m',
    'memory-swap': '-1',
    'read-only': 'true',
    tmpfs: '/tmp',
  }).map(([key, value]) => ({ key, value }))
  const effects = 'df -k /dev/shm | grep -q 8192 && ! touch /x'
  const { ports } = await runHealthy('inner', {
    cmd: `${SERVE} 80`,
    networks: [{ mode: 'container', name: 'inner' }],
    container: { docker: { image: TEST_IMAGE, parameters } },
    healthChecks: [
      { port: 80, ...OFTEN },
      { protocol: 'COMMAND', command: { value: effects }, ...OFTEN },
    ],
  })
  assert.equal(ports, [])
})

test.run()
