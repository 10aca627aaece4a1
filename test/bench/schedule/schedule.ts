/**
 * Measures scheduling throughput in pods per second, and the longest event loop stall ("hold"). The throughput baseline
 * is the threshold in Kubernetes' CI, or another published result. The stall baseline is Tutti's target.
 */
import type { BenchOptions, Report, Row } from '../row.ts'
import { rowOf } from '../row.ts'
import { CASES, type Case } from './cases.ts'
import { Core } from './core.ts'
import { measureLog } from './log.ts'
import { loadTraces } from './traces.ts'

const HOLD_MS_MAX = 10
/** A run through the log takes at least ten seconds, so quick mode does it only for this case. */
const QUICK_LOG_CASE = 'SchedulingBasic/5000Nodes_50000Pods'

export const benchSchedule = async (
  { match, traces, isQuick }: BenchOptions,
  report: Report,
): Promise<void> => {
  const all = traces === null ? CASES : [...CASES, ...loadTraces(traces)]
  const cases = all.filter(({ name, isLong }) => name.includes(match) && (match !== '' || !isLong))
  report.note(
    'first the core alone: computing and applying plans; clients: pods scheduled',
    'then end to end, from the request to the last pod, through the Raft log of three voters with real transports and disks',
  )
  for (const each of cases) {
    report.progress(each.name)
    report.rows(...coreRows(each))
    if (!isQuick || each.name === QUICK_LOG_CASE) report.rows(...(await logRows(each)))
  }
}

const coreRows = ({
  name,
  machines,
  floor,
  before = [],
  measured,
  prepare,
  between,
}: Case): readonly Row[] => {
  const core = new Core(machines)
  for (const spec of before) core.run(spec)
  core.place()
  core.syncPods()
  prepare?.(core)
  for (const spec of measured) core.run(spec)
  let number = 0
  const { podCount, tookMs, longestMs } = core.place(() => between?.(core, number++))
  return [
    rowOf(`${name} pods/s`, podCount, (podCount * 1_000) / tookMs, floor),
    rowOf('  longest hold ms', podCount, longestMs, HOLD_MS_MAX),
    ...(measured.some(({ place }) => place.strategy === 'binpack') ? [packingRow(core, podCount)] : []),
  ]
}

/** Runs only the cases in which the number of scheduled pods is known in advance. */
const logRows = async ({
  name,
  floor,
  prepare,
  between,
  isLong,
  isPartial,
}: Case): Promise<readonly Row[]> => {
  if (isLong || isPartial || prepare !== undefined || between !== undefined) return []
  const { podCount, tookMs, placingHoldMs, restingHoldMs } = await measureLog(name)
  return [
    rowOf('  through the log pods/s', podCount, (podCount * 1_000) / tookMs, floor),
    rowOf('  through the log, longest hold ms', podCount, placingHoldMs, HOLD_MS_MAX),
    rowOf('  through the log, longest idle hold ms', podCount, restingHoldMs, HOLD_MS_MAX),
  ]
}

/** Bin-packing efficiency: the mean reserved share of each used node's dominant resource. */
const packingRow = (core: Core, podCount: number): Row => {
  let used = 0
  let nodeCount = 0
  for (const [node, pods] of Map.groupBy(core.live(), pod => pod.node)) {
    const { capacity } = core.state.nodes.get(node)!
    const sum = (of: 'cpuMillis' | 'memoryBytes') =>
      pods.reduce((total, { resources }) => total + (resources?.[of] ?? 0), 0) / capacity[of]
    used += Math.max(sum('cpuMillis'), sum('memoryBytes'))
    nodeCount += 1
  }
  return rowOf('  packing %', podCount, (used / nodeCount) * 100, PACKING_MIN)
}

const PACKING_MIN = 85
