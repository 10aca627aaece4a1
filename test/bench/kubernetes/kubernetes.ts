/** How long kubectl takes to list many pods, and how long after a write each node's watchers know of it. The peers are what is promised. */
import { get, type IncomingMessage, request } from 'node:http'
import type { DemoNode } from '../../../cli/demo/demo-node.ts'
import { KubectlClient } from '../../clients/kubectl-client.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { needKubectl } from '../../harness/prerequisites/clients.ts'
import { until } from '../../harness/run-command.ts'
import { medianOf } from '../failover.ts'
import { type BenchOptions, type Result, rowOf } from '../row.ts'

const PODS = 1_000
const NODES = 3
const TURNS = 20
const RUN_WITHIN_MS = 600_000
const LIST_MS_MAX = 500
const WATCH_MS_MAX = 100
const CONFIGS = '/api/v1/namespaces/default/configmaps'

const socketOf = (node: DemoNode): string => node.connection.replace('unix:', '')

/** The times at which each config of a name that begins with `turn-` is seen. */
const watch = async (node: DemoNode): Promise<{ readonly seenMs: Map<string, number>; stop(): void }> => {
  const seenMs = new Map<string, number>()
  const path = `${CONFIGS}?watch=1&resourceVersion=0`
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get({ socketPath: socketOf(node), path }, resolve).once('error', reject)
  })
  response.on('data', chunk => {
    for (const [name] of String(chunk).matchAll(/turn-\d+/g))
      if (!seenMs.has(name)) seenMs.set(name, performance.now())
  })
  return { seenMs, stop: () => response.destroy() }
}

/** When the reply came. */
const create = (node: DemoNode, name: string): Promise<number> =>
  new Promise((resolve, reject) => {
    const headers = { 'content-type': 'application/json' }
    const asked = request(
      { socketPath: socketOf(node), path: CONFIGS, method: 'POST', headers },
      response => {
        const atMs = performance.now()
        response.resume().once('end', () => resolve(atMs))
      },
    )
    asked.once('error', reject).end(JSON.stringify({ metadata: { name } }))
  })

const watchMs = async (cluster: LocalCluster, turns: number): Promise<readonly number[]> => {
  const watchers = await Promise.all(cluster.nodes.map(watch))
  const delays: number[] = []
  for (let turn = 0; turn < turns; turn++) {
    const name = `turn-${turn}`
    const repliedMs = await create(cluster.node(turn % NODES), name)
    await until('all watchers know', 10_000, async () =>
      watchers.every(({ seenMs }) => seenMs.has(name)) ? true : null,
    )
    delays.push(Math.max(0, ...watchers.map(({ seenMs }) => seenMs.get(name)! - repliedMs)))
  }
  for (const watcher of watchers) watcher.stop()
  return delays
}

export const benchKubernetes = async ({ trials }: BenchOptions): Promise<Result> => {
  const turns = trials ?? TURNS
  const cluster = await LocalCluster.start(NODES)
  const kubectl = await KubectlClient.create(needKubectl(), cluster, cluster.node(0))
  try {
    const delays = await watchMs(cluster, turns)
    // Commands of the machine, because so many containers would keep an engine busy for minutes.
    const args = ['run', '--name', 'many', '--detach', '--count', String(PODS), '--', 'sleep', '100000']
    const { code, stderr } = await cluster.tutti(cluster.node(0), args)
    if (code !== 0) throw new Error(`tutti run: ${stderr}`)
    const list = () => kubectl.ok('get', 'pods', '-A', '--no-headers')
    await until(`${PODS} pods to run`, RUN_WITHIN_MS, async () =>
      (await list()).split('\n').filter(line => line.includes('Running')).length >= PODS ? true : null,
    )
    const times: number[] = []
    for (let turn = 0; turn < turns; turn++) {
      const startedMs = performance.now()
      await list()
      times.push(performance.now() - startedMs)
    }
    return {
      head: [`ours: kubectl ${kubectl.version} and ${NODES} nodes; peer: what is promised; ${turns} turns`],
      rows: [
        rowOf(`kubectl get pods -A ms, ${PODS} pods`, 1, medianOf(times), LIST_MS_MAX),
        rowOf('watch ms after the reply, slowest node, median', NODES, medianOf(delays), WATCH_MS_MAX),
        rowOf('watch ms after the reply, slowest node, worst', NODES, Math.max(...delays), WATCH_MS_MAX),
      ],
    }
  } finally {
    kubectl.close()
    await cluster.stop()
  }
}
