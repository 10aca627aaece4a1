/**
 * Measures how long the leader takes to offer all free resources to all Mesos frameworks. Half of the frameworks have
 * declined every node.
 */
import { type NodeId, type Resources, type ShareInput, shareSteps } from '../../scheduler/index.ts'
import { type BenchOptions, type Report, rowOf } from './row.ts'

const CASES = [
  { nodes: 1_000, frameworks: 100, targetMs: 100 },
  { nodes: 10_000, frameworks: 1_000, targetMs: 100 },
  { nodes: 10_000, frameworks: 3_000, targetMs: 250 },
]
const HOLD_MS_MAX = 10
const WARM_UP_CYCLES = 5
const CYCLES = 20
const CAPACITY: Resources = { cpuMillis: 16_000, memoryBytes: 64 * 2 ** 30 }

export const benchOffers = async ({ match, trials }: BenchOptions, report: Report): Promise<void> => {
  const cycleCount = trials ?? CYCLES
  report.note(
    `the median of ${cycleCount} offer cycles with all nodes free, and half of the frameworks with a filter for each node; clients: frameworks`,
    `peer: the target (Mesos: 1060 ms for 10,000 nodes and 1,000 frameworks); for the longest event loop stall: ${HOLD_MS_MAX} ms`,
  )
  for (const { nodes, frameworks, targetMs } of CASES) {
    const name = `${nodes} nodes`
    if (!name.includes(match)) continue
    const { cycleMs, holdMs } = measure(nodes, frameworks, cycleCount)
    report.rows(
      rowOf(`${name}, a cycle ms`, frameworks, cycleMs, targetMs),
      rowOf('  longest hold ms', frameworks, holdMs, HOLD_MS_MAX),
    )
  }
}

const measure = (
  nodeCount: number,
  frameworkCount: number,
  cycleCount: number,
): { readonly cycleMs: number; readonly holdMs: number } => {
  const nodes = Array.from({ length: nodeCount }, (_, index) => ({
    id: `0b5d7c3e-${String(index).padStart(8, '0')}` as NodeId,
    free: CAPACITY,
  }))
  const declined = new Map(nodes.map(({ id, free }) => [id, free]))
  const refuses = (node: NodeId, { cpuMillis, memoryBytes }: Resources): boolean => {
    const filter = declined.get(node)
    return filter !== undefined && cpuMillis <= filter.cpuMillis && memoryBytes <= filter.memoryBytes
  }
  const used = { cpuMillis: 0, memoryBytes: 0 }
  const input: Omit<ShareInput, 'seed'> = {
    total: { cpuMillis: nodeCount * CAPACITY.cpuMillis, memoryBytes: nodeCount * CAPACITY.memoryBytes },
    nodes,
    tenants: [],
    consumers: Array.from({ length: frameworkCount }, (_, index) => ({
      id: `f${index}`,
      tenant: `role${index}`,
      used,
      ...(index % 2 === 0 ? { refuses } : {}),
    })),
  }
  const cycles: number[] = []
  const holds: number[] = []
  for (let cycle = -WARM_UP_CYCLES; cycle < cycleCount; cycle++) {
    const steps = shareSteps({ ...input, seed: cycle + WARM_UP_CYCLES })
    const tookMs: number[] = []
    for (let isOver = false; !isOver; ) {
      const startedMs = performance.now()
      isOver = steps.next().done === true
      tookMs.push(performance.now() - startedMs)
    }
    if (cycle < 0) continue
    cycles.push(tookMs.reduce((sum, ms) => sum + ms))
    holds.push(Math.max(...tookMs))
  }
  return { cycleMs: medianOf(cycles), holdMs: medianOf(holds) }
}

/** The median ignores the few cycles that other processes interrupt. */
const medianOf = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[values.length >> 1]!
