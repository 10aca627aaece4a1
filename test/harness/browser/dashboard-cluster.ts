/** An API cluster with something for every page of the dashboard, and with hostile text wherever a user can put it. */
import * as assert from 'uvu/assert'
import type { EngineProxy } from '../../../node/runtime/engine-proxy.ts'
import { type ApiCluster, post, startApiCluster } from '../api/api-cluster.ts'
import { AT_MS, spec } from '../api/world.ts'

/** HTML, a terminal escape sequence that clears the screen, and Unicode bidirectional control characters. */
export const HOSTILE = '<img src=x onerror=alert(1)>\u001b[2J\u202egnp.exe\u2066'
export const PASSWORD = 'correct-horse-battery'

export const write = async (cluster: ApiCluster, path: string, body: unknown): Promise<void> => {
  const response = await post(cluster.local, path, body)
  assert.is(response.status, 200, response.text)
}

export const workloadFile = (name: string, count: number, word = 'one'): string =>
  JSON.stringify({
    name,
    count,
    pod: { containers: [{ image: 'nginx', pullPolicy: 'never', command: [word] }] },
  })

/** An engine that answers every request with its list of images. */
const engine = {
  ask: async () => ({
    status: 200,
    headers: {},
    body: (async function* () {
      const image = (tag: string, digit: string) => ({
        Id: `sha256:${digit.repeat(64)}`,
        RepoTags: [tag],
        Size: 2 ** 20,
        Created: 1,
      })
      yield Buffer.from(JSON.stringify([image('postgres:17', '1'), image(HOSTILE, '2')]))
    })(),
  }),
} as Partial<EngineProxy> as EngineProxy

export const startDashboardCluster = async (): Promise<ApiCluster> => {
  const cluster = await startApiCluster(['ash', 'birch', 'cedar'], { engine })
  const { world } = cluster
  const { pod } = spec('any')
  const [main] = pod.containers
  const container = { ...main!, image: HOSTILE, command: [HOSTILE], env: { A: HOSTILE } }
  world.apply(spec('web'))
  world.apply(
    spec('odd', {
      count: 2,
      labels: { 'com.docker.compose.project': HOSTILE },
      pod: { ...pod, labels: { a: HOSTILE }, containers: [container] },
    }),
  )
  world.apply(spec('nightly', { kind: 'batch', schedule: { cron: '0 3 * * *' } }))
  world.apply(spec('report', { kind: 'batch', schedule: { after: ['nightly'] } }))
  world.settle()
  for (const { id } of world.log.state.pods.values()) {
    world.lines.set(id, [{ container: 'main', stream: 'stdout', atMs: AT_MS, line: HOSTILE }])
    world.report({ id, health: 'unhealthy', reason: HOSTILE })
  }
  await write(cluster, '/configs', {
    name: 'shop/settings',
    create: true,
    data: { motd: Buffer.from(HOSTILE).toString('base64') },
  })
  await write(cluster, '/secrets', { name: 'shop/password', create: true, data: { value: btoa(PASSWORD) } })
  const mounts = [
    { path: '/data', volume: 'data' },
    { path: '/etc/shop', config: 'settings' },
    { path: '/run/shop', config: 'password' },
  ]
  await write(cluster, '/workloads', {
    spec: { name: 'shop/db', pod: { containers: [{ image: 'postgres:17', pullPolicy: 'never', mounts }] } },
  })
  await write(cluster, '/workloads', {
    spec: { ...JSON.parse(workloadFile('shop/web', 1)), sites: [{ host: 'shop.example.com', https: 'off' }] },
  })
  world.settle()
  const [ash] = world.log.state.nodes.values()
  world.log.commit({
    type: 'node/Update',
    atMs: AT_MS,
    node: { ...ash!, runtime: 'docker', labels: { chaos: 'allowed', a: HOSTILE } },
  })
  return cluster
}
