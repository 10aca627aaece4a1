/**
 * Measures the resource use of idle nodes, which run as real processes on loopback addresses. The baselines are Tutti's
 * targets for a cluster of five: 130 MB and 1 % of a core. For traffic the baseline is the smallest measured cluster,
 * and for connections a full mesh.
 */

import { FULL_MESH_MAX } from '../../gossip/index.ts'
import { IDLE_MS_MAX } from '../../node/transport/idle.ts'
import { pause } from './contender.ts'
import { medianOf } from './failover.ts'
import { converged, startFleet } from './fleet.ts'
import { type Cost, measureCost } from './process-cost.ts'
import { type BenchOptions, type Report, type Row, rowOf } from './row.ts'

const RSS_MB_MAX = 130
const CPU_PERCENT_MAX = 1
/** Larger clusters may use 50 % more. */
const LARGE_FACTOR = 1.5
const SMALL_NODES = 5
const NODES = [5] as const
const CONVERGED_WITHIN_MS = 300_000
/**
 * The time after the last join until voters are chosen, V8 has compiled the code of an idle node, and the memory used
 * for joining is freed.
 */
const REST_MS = 120_000
/** Large clusters also close the connections that were needed for joining. */
const REST_LARGE_MS = REST_MS + IDLE_MS_MAX
const MEASURED_MS = 30_000
const QUICK = { restMs: 30_000, measuredMs: 15_000 } as const

export const benchIdle = async ({ nodes, isQuick }: BenchOptions, report: Report): Promise<void> => {
  const measuredMs = isQuick ? QUICK.measuredMs : MEASURED_MS
  report.note(`"clients" is the number of nodes; peer: the target; ${measuredMs / 1_000} s idle, per node`)
  let smallestBytes: number | null = null
  for (const count of nodes ?? NODES) {
    const restMs = isQuick ? QUICK.restMs : count > FULL_MESH_MAX ? REST_LARGE_MS : REST_MS
    const costs = await idleCost(count, { restMs, measuredMs }, report)
    const factor = count > SMALL_NODES ? LARGE_FACTOR : 1
    const row = (name: string, of: (cost: Cost) => number, target: number): Row[] => [
      rowOf(`${name}, median`, count, medianOf(costs.map(of)), target),
      rowOf(`${name}, max`, count, Math.max(...costs.map(of)), target),
    ]
    smallestBytes ??= medianOf(costs.map(cost => cost.bytesPerSecond))
    report.rows(
      ...row('RSS MB', cost => cost.rssMB, RSS_MB_MAX * factor),
      ...row('PSS MB', cost => cost.pssMB, RSS_MB_MAX * factor),
      ...row('% of a core', cost => cost.cpuShare * 100, CPU_PERCENT_MAX * factor),
      ...row('bytes/s', cost => cost.bytesPerSecond, smallestBytes),
      ...row('connections', cost => cost.connections, count - 1),
    )
  }
}

const idleCost = async (
  count: number,
  { restMs, measuredMs }: { readonly restMs: number; readonly measuredMs: number },
  report: Report,
): Promise<readonly Cost[]> => {
  report.progress(`starting ${count} nodes`)
  const cluster = await startFleet(count)
  try {
    const convergedMs = await converged(cluster, CONVERGED_WITHIN_MS)
    report.note(`${count} nodes: converged ${(convergedMs / 1_000).toFixed(1)} s after the last one started`)
    report.progress(`resting for ${restMs / 1_000} s, then measuring`)
    await pause(restMs)
    return await measureCost(
      cluster.nodes.flatMap(node => node.pid ?? []),
      measuredMs,
    )
  } finally {
    await cluster.stop()
  }
}
