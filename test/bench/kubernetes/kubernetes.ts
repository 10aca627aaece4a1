/**
 * Measures how long kubectl takes to list many pods, and the delay from a write to its watch event on each node. The
 * baselines are Tutti's targets.
 */
import { get, type IncomingMessage, request } from 'node:http'
import type { DemoNode } from '../../../cli/demo/demo-node.ts'
import { KubectlClient } from '../../clients/kubectl-client.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { needKubectl } from '../../harness/prerequisites/clients.ts'
import { until } from '../../harness/run-command.ts'
import { medianOf } from '../failover.ts'
import { type BenchOptions, type Report, rowOf } from '../row.ts'

const PODS = 1_000
const QUICK_PODS = 200
const NODES = 3
const ROUNDS = 20
const RUN_WITHIN_MS = 600_000
const LIST_MS_MAX = 500
const WATCH_MS_MAX = 100
const CONFIGS = '/api/v1/namespaces/default/configmaps'

const socketOf = (node: DemoNode): string => node.connection.replace('unix:', '')

/** Watches ConfigMaps, and records when each one named `turn-N` is first seen. */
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

/** Creates a ConfigMap, and returns the time at which the response arrived. */
const create = (node: DemoNode, name: string): Promise<number> =>
  new Promise((resolve, reject) => {
    const headers = { 'content-type': 'application/json' }
    const call = request({ socketPath: socketOf(node), path: CONFIGS, method: 'POST', headers }, response => {
      const atMs = performance.now()
      response.resume().once('end', () => resolve(atMs))
    })
    call.once('error', reject).end(JSON.stringify({ metadata: { name } }))
  })

const watchMs = async (cluster: LocalCluster, rounds: number): Promise<readonly number[]> => {
  const watchers = await Promise.all(cluster.nodes.map(watch))
  const delays: number[] = []
  for (let round = 0; round < rounds; round++) {
    const name = `turn-${round}`
    const repliedMs = await create(cluster.node(round % NODES), name)
    await until('all watchers to see the write', 10_000, async () =>
      watchers.every(({ seenMs }) => seenMs.has(name)) ? true : null,
    )
    delays.push(Math.max(0, ...watchers.map(({ seenMs }) => seenMs.get(name)! - repliedMs)))
  }
  for (const watcher of watchers) watcher.stop()
  return delays
}

export const benchKubernetes = async ({ trials, isQuick }: BenchOptions, report: Report): Promise<void> => {
  const rounds = trials ?? ROUNDS
  const podCount = isQuick ? QUICK_PODS : PODS
  const cluster = await LocalCluster.start(NODES)
  const kubectl = await KubectlClient.create(needKubectl(), cluster, cluster.node(0))
  try {
    report.note(`ours: kubectl ${kubectl.version} and ${NODES} nodes; peer: the target; ${rounds} rounds`)
    const delays = await watchMs(cluster, rounds)
    report.rows(
      rowOf('watch ms after the reply, slowest node, median', NODES, medianOf(delays), WATCH_MS_MAX),
      rowOf('watch ms after the reply, slowest node, worst', NODES, Math.max(...delays), WATCH_MS_MAX),
    )
    report.progress(`starting ${podCount} pods`)
    // The pods are plain processes, because starting this many containers takes minutes.
    const args = ['run', '--name', 'many', '--detach', '--count', String(podCount), '--', 'sleep', '100000']
    const { code, stderr } = await cluster.tutti(cluster.node(0), args)
    if (code !== 0) throw new Error(`tutti run: ${stderr}`)
    const list = () => kubectl.ok('get', 'pods', '-A', '--no-headers')
    await until(`${podCount} pods to run`, RUN_WITHIN_MS, async () =>
      (await list()).split('\n').filter(line => line.includes('Running')).length >= podCount ? true : null,
    )
    const times: number[] = []
    for (let round = 0; round < rounds; round++) {
      const startedMs = performance.now()
      await list()
      times.push(performance.now() - startedMs)
    }
    report.rows(rowOf(`kubectl get pods -A ms, ${podCount} pods`, 1, medianOf(times), LIST_MS_MAX))
  } finally {
    kubectl.close()
    await cluster.stop()
  }
}
