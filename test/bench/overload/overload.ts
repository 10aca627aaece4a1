/**
 * Measures how steady three real nodes are when their daemons stall. No machine fails, so each death is false, and each
 * replaced pod and each election is needless.
 */
import type { DemoNode } from '../../../cli/demo/demo-node.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { until } from '../../harness/run-command.ts'
import { pause } from '../contender.ts'
import { type BenchOptions, type Report, type Row, rowOf } from '../row.ts'
import { limitCpu } from './cpu-quota.ts'

const NODES = 3
const PODS = 6
const STOPS_S = [6, 30] as const
const CPU_SHARE = 0.1
const TERMS_MAX = 2
const REQUEST_MS_MAX = 30_000
const SETTLED_WITHIN_MS = 120_000
/** The pause between two rounds of work. */
const ROUND_MS = 2_000
/** Every so many rounds, a workload gets a new version. */
const UPDATE_ROUNDS = 10

const clientOf = (node: DemoNode) => node.client(AbortSignal.timeout(REQUEST_MS_MAX))

const service = (name: string, count: number, version = 0) => ({
  spec: { name, count, pod: { containers: [{ command: ['sleep', `${100_000 + version}`] }] } },
})

export const benchOverload = async ({ minutes, match }: BenchOptions, report: Report): Promise<void> => {
  report.note(
    '"clients" is the number of nodes; peer: the target',
    `starved: each daemon has a cgroup quota of ${CPU_SHARE} cores for ${minutes} minutes`,
    `light work: a write and two lists every ${ROUND_MS / 1_000} s, and a rolling update of three pods every ${UPDATE_ROUNDS} rounds`,
  )
  report.progress('starting three nodes')
  const cluster = await LocalCluster.start(NODES)
  try {
    await clientOf(cluster.node(0)).apply(service('web', PODS))
    await clientOf(cluster.node(0)).putConfig('config', { name: 'progress', create: true })
    // The starved cluster goes first, because nodes lengthen their election timeouts after stalls.
    if ('starved'.includes(match)) report.rows(...(await starve(cluster, minutes, report)))
    for (const seconds of STOPS_S) {
      const name = `SIGSTOP for ${seconds} s`
      if (!name.includes(match)) continue
      report.progress(name)
      const { replaced, deaths } = await observe(cluster, () => stopFollower(cluster, seconds))
      report.rows(countRow(`${name}: pods replaced`, replaced), countRow(`${name}: deaths`, deaths))
    }
  } finally {
    await cluster.stop()
  }
}

const countRow = (name: string, count: number, target = 0): Row =>
  count === 0 ? { ...rowOf(name, NODES, count, target), ratio: 0 } : rowOf(name, NODES, count, target)

/** Waits until every node sees all nodes alive and all pods running. */
const settle = async ({ nodes }: LocalCluster): Promise<void> => {
  for (const node of nodes)
    await until(`${node.name} to see a healthy cluster`, SETTLED_WITHIN_MS, async () => {
      const { hasQuorum, nodes: counts, pods } = await clientOf(node).status()
      return hasQuorum && counts.alive === NODES && pods.wanted >= PODS && pods.healthy === pods.wanted
        ? true
        : null
    })
}

/** Counts what the cluster does because of `disturb`. */
const observe = async (cluster: LocalCluster, disturb: () => Promise<void>) => {
  const witness = cluster.node(0)
  await settle(cluster)
  const before = await clientOf(witness).status()
  await disturb()
  await settle(cluster)
  let [deaths, stalls, replaced] = [0, 0, 0]
  for await (const { subject, verb } of clientOf(witness).events({ from: before.index + 1, follow: false })) {
    if (subject.startsWith('node/') && verb === 'dead') deaths++
    if (subject.startsWith('node/') && verb === 'stalled') stalls++
    if (subject.startsWith('pod/web.') && verb === 'assigned') replaced++
  }
  return { deaths, stalls, replaced, terms: (await clientOf(witness).status()).term - before.term }
}

const stopFollower = async (cluster: LocalCluster, seconds: number): Promise<void> => {
  const { leader } = await clientOf(cluster.node(0)).status()
  const pid = cluster.nodes.find(({ name }) => name !== leader)!.pid!
  process.kill(pid, 'SIGSTOP')
  await pause(seconds * 1_000)
  process.kill(pid, 'SIGCONT')
}

const starve = async (cluster: LocalCluster, minutes: number, report: Report): Promise<readonly Row[]> => {
  let [rounds, failed] = [0, 0]
  const { deaths, stalls, replaced, terms } = await observe(cluster, async () => {
    const lifts: (() => void)[] = []
    try {
      for (const { pid } of cluster.nodes) lifts.push(limitCpu(pid!, CPU_SHARE))
      report.progress(`light work on starved nodes for ${minutes} minutes`)
      for (const endMs = performance.now() + minutes * 60_000; performance.now() < endMs; rounds++) {
        await work(cluster.node(rounds % NODES), rounds).catch(() => failed++)
        await pause(ROUND_MS)
      }
    } finally {
      for (const lift of lifts) lift()
    }
  })
  report.note(`${rounds} rounds of work; a node was marked as stalled ${stalls} times`)
  return [
    countRow('starved: false deaths', deaths),
    countRow('starved: new Raft terms', terms, TERMS_MAX),
    countRow('starved: pods replaced', replaced),
    countRow('starved: failed rounds of work', failed),
  ]
}

const work = async (node: DemoNode, round: number): Promise<void> => {
  const client = clientOf(node)
  const data = { round: Buffer.from(`${round}`).toString('base64') }
  await client.putConfig('config', { name: 'progress', data })
  await Promise.all([client.pods(), client.nodes()])
  if (round % UPDATE_ROUNDS === 0) await client.apply(service('worker', NODES, round))
}
