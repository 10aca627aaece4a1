/** Workload autoscaling on real nodes. The metric comes from a fake Prometheus server. */
import { createServer, type Server } from 'node:http'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { until } from '../../harness/run-command.ts'

const ADDRESS = { host: '127.0.77.50', port: 9090 }
/** The documented reaction times. */
const MORE_WITHIN_MS = 30_000
const FEWER_WITHIN_MS = 40_000

const story = suite('autoscale')
let cluster: LocalCluster
let server: Server
let load = 30

story.before(async () => {
  server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://p')
    const isExpected = pathname === '/api/v1/query' && searchParams.get('query') === 'sum(jobs)'
    const result = isExpected ? [{ metric: {}, value: [0, String(load)] }] : []
    response.end(JSON.stringify({ status: 'success', data: { resultType: 'vector', result } }))
  })
  await new Promise<void>(done => server.listen(ADDRESS, done))
  cluster = await LocalCluster.start(3)
})

story.after(async () => {
  server?.close()
  await cluster?.stop()
})

const tutti = async (...args: string[]): Promise<string> => {
  const { code, stdout, stderr } = await cluster.tutti(cluster.node(1), args)
  assert.is(code, 0, stderr)
  return stdout
}

const healthy = async (count: number, withinMs: number): Promise<void> => {
  const client = cluster.node(1).client(AbortSignal.timeout(withinMs + 10_000))
  await until(`${count} healthy pods`, withinMs, async () => {
    const workload = await client.workload('worker')
    return workload.wanted === count && workload.healthy === count ? true : null
  })
}

story('a tripled load scales up within 30 s, and scales down afterwards', async () => {
  await tutti('run', '--name', 'worker', '--count', '3', '--', 'sleep', '600')
  const query = [
    '--prometheus',
    `http://${ADDRESS.host}:${ADDRESS.port}`,
    '--query',
    'sum(jobs)',
    '--value',
    '10',
  ]
  await tutti('autoscale', 'worker', '--min', '2', '--max', '12', ...query, '--down-after', '5s')
  await healthy(3, FEWER_WITHIN_MS)
  load = 90
  await healthy(9, MORE_WITHIN_MS)
  assert.match(
    await tutti('explain', 'worker'),
    /It autoscales between 2 and 12 pods: \d+ s ago from 3 to 9, because the query: 90, target 10 per pod\./,
  )
  assert.match(await tutti('events'), /workload\/worker .*scaled +from 3 to 9: the query/)
  load = 30
  await healthy(3, FEWER_WITHIN_MS)
})

story(
  'autoscale --off keeps the count, and a memory target without a reservation or limit is rejected',
  async () => {
    const before = await cluster.node(1).client(AbortSignal.timeout(10_000)).workload('worker')
    await tutti('autoscale', 'worker', '--off')
    const after = await cluster.node(1).client(AbortSignal.timeout(10_000)).workload('worker')
    assert.equal([after.spec.autoscale, after.spec.count], [undefined, before.spec.count])
    const wrong = await cluster.tutti(cluster.node(1), [
      'autoscale',
      'worker',
      '--max',
      '5',
      '--memory',
      '80%',
    ])
    assert.is(wrong.code, 2)
    assert.match(wrong.stderr, 'needs containers that reserve memory or have a limit')
  },
)

story.run()
