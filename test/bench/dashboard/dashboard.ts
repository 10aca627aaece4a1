/**
 * Measures the dashboard with 50 nodes and 1,000 pods: time on the node's event loop, and on the main thread of a real
 * browser.
 */

import { pause } from '../../../cli/demo/demo-node.ts'
import { type ViewInputDeps, viewInputOf } from '../../../node/api/operations/view-input.ts'
import type { LoginLink } from '../../../node/dialects/native/schema/access.ts'
import { createLiveView } from '../../../node/dialects/native/views/live.ts'
import type { Caller } from '../../../node/peers/caller.ts'
import type { Pod } from '../../../scheduler/index.ts'
import { type ApiCluster, closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { ask } from '../../harness/api/client.ts'
import { spec } from '../../harness/api/world.ts'
import { openBrowser, type Visit } from '../../harness/browser/browser.ts'
import { medianOf } from '../failover.ts'
import { type BenchOptions, type Report, rowOf } from '../row.ts'

const NODES = 50
const WORKLOADS = 100
const PODS_EACH = 10
const CHANGES = 40
/** Target: no task blocks a node's event loop for longer. */
const NODE_MS_MAX = 10
/** Target: one frame at 60 Hz. */
const PAGE_MS_MAX = 16
/** The interval between changes, long enough that each one is rendered separately. */
const EVERY_MS = 150
const COSTS = ['ScriptDuration', 'LayoutDuration', 'RecalcStyleDuration']

const ADMIN: Caller = { role: 'admin', name: 'local', via: null, from: null, namespace: null, grants: [] }

export const benchDashboard = async ({ trials }: BenchOptions, report: Report): Promise<void> => {
  const names = Array.from({ length: NODES }, (_, at) => `node-${at}`)
  const cluster = await startApiCluster(names)
  const browser = await openBrowser()
  try {
    const { world, local, remote } = cluster
    const { pod } = spec('app')
    const containers = pod.containers.map(each => ({ ...each, resources: { cpuMillis: 10, memoryBytes: 1 } }))
    for (let at = 0; at < WORKLOADS; at++)
      world.apply(spec(`app-${at}`, { count: PODS_EACH, pod: { ...pod, containers } }))
    world.settle()
    const changes = trials ?? CHANGES
    report.note(
      `${NODES} nodes and ${WORKLOADS * PODS_EACH} pods; CPU time over ${changes} changes; peer: the target`,
    )
    const node = nodeCosts(cluster, changes)
    report.rows(
      rowOf('node: full view, longest chunk ms', 1, node.wholeMs, NODE_MS_MAX),
      rowOf('node: a change of one pod ms', 1, node.changeMs, NODE_MS_MAX),
    )

    const link = await ask(local, '/tutti/v1/login-links', { method: 'POST', body: {} })
    const visit = await browser.visit()
    await visit.page.goto(`http://127.0.0.1:${remote.port}${link.json<LoginLink>().path}`)
    await visit.page
      .locator('.pod')
      .nth(WORKLOADS * PODS_EACH - 1)
      .waitFor()
    const page = await pageCost(cluster, visit, changes)
    report.rows(rowOf('page: a change of one pod ms', 1, page, PAGE_MS_MAX))
  } finally {
    await browser.close()
    await closeAll()
  }
}

const threadCpuMs = (): number => {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1_000
}

const somePod = ({ world }: ApiCluster, at: number): Pod => [...world.log.state.pods.values()][at * 7] as Pod

const nodeCosts = (
  cluster: ApiCluster,
  changes: number,
): { readonly wholeMs: number; readonly changeMs: number } => {
  const own = cluster.world.deps('node-0')
  const gateway = { state: () => cluster.world.log.state, status: () => own.consensus.status() }
  const deps = { ...own, gateway } as unknown as ViewInputDeps
  /** Returns the CPU time of the slowest chunk of one update. */
  const timeOf = (liveView: ReturnType<typeof createLiveView>): number => {
    let longestMs = 0
    let startedMs = threadCpuMs()
    for (const update of liveView(viewInputOf(deps))) {
      JSON.stringify(update)
      longestMs = Math.max(longestMs, threadCpuMs() - startedMs)
      startedMs = threadCpuMs()
    }
    return longestMs
  }
  const liveView = createLiveView(ADMIN)
  const whole: number[] = []
  const change: number[] = []
  timeOf(liveView)
  for (let at = 0; at < changes; at++) {
    whole.push(timeOf(createLiveView(ADMIN)))
    cluster.world.report({ id: somePod(cluster, at).id, restarts: at + 1 })
    change.push(timeOf(liveView))
  }
  return { wholeMs: medianOf(whole), changeMs: medianOf(change) }
}

/**
 * Returns the page's CPU time per change, including background work such as the once-a-second updates. Painting is
 * excluded, because it is not representative without a GPU.
 */
const pageCost = async (cluster: ApiCluster, { page }: Visit, changes: number): Promise<number> => {
  const session = await page.context().newCDPSession(page)
  await session.send('Performance.enable', { timeDomain: 'threadTicks' })
  const busyMs = async (): Promise<number> => {
    const { metrics } = await session.send('Performance.getMetrics')
    return 1_000 * metrics.reduce((sum, { name, value }) => sum + (COSTS.includes(name) ? value : 0), 0)
  }
  const startedMs = await busyMs()
  for (let at = 0; at < changes; at++) {
    cluster.world.report({ id: somePod(cluster, at).id, health: 'unhealthy' })
    await pause(EVERY_MS)
  }
  const spentMs = (await busyMs()) - startedMs
  const { workload, slot } = somePod(cluster, changes - 1)
  await page.locator(`.bad[data-slot="${workload}.${slot}"]`).waitFor()
  return spentMs / changes
}
