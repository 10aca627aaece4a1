/**
 * Measures how the in-memory scheduler scales with the number of nodes: the time per pod of a large workload, for one
 * more pod in a half-full cluster, and for rescheduling the pods of a dead node. The baseline is the smallest cluster,
 * so the ratio shows the growth.
 */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { type BenchOptions, type Report, rowOf } from '../row.ts'
import { Core, nodeId } from './core.ts'
import { machines, workload } from './specs.ts'

const PODS_PER_NODE = 10
/** The number of single pods, and of node failures, to measure. */
const TRIALS = 100

export const benchScheduleScale = async ({ members }: BenchOptions, report: Report): Promise<void> => {
  report.note(`"clients" is the number of nodes, with ${PODS_PER_NODE} pods each`)
  // The first measurement would include the compilation of the code.
  measureCluster(1_000)
  let smallest: ReadonlyMap<string, number> | null = null
  for (const size of members) {
    report.progress(`${size} nodes`)
    const figures = measureCluster(size)
    smallest ??= figures
    for (const [name, value] of figures) report.rows(rowOf(name, size, value, smallest.get(name)!))
  }
}

/** Returns the results by row name. The name includes the unit. */
const measureCluster = (size: number): ReadonlyMap<string, number> => {
  const core = new Core(machines(size))
  const count = PODS_PER_NODE * size
  const heapBefore = heapBytes()
  core.run(workload('many', count))
  const { tookMs } = core.place()
  core.syncPods()
  const podBytes = (heapBytes() - heapBefore) / count
  return new Map([
    ['each of many pods µs', (tookMs / count) * 1_000],
    ['one pod more µs', medianOf(number => single(core, number)) * 1_000],
    ['the pods of a dead node ms', medianOf(number => death(core, number))],
    ['memory of a pod, bytes', podBytes],
  ])
}

const single = (core: Core, number: number): number => {
  core.run(workload(`one-${number}`, 1))
  return core.place().tookMs
}

const death = (core: Core, number: number): number => {
  const node = nodeId(number % core.state.nodes.size)
  const verdict = (state: 'dead' | 'alive') =>
    core.do({ type: 'node/Verdict', atMs: core.nowMs, id: node, state, reason: 'bench' })
  verdict('dead')
  const { tookMs } = core.place()
  core.syncPods()
  verdict('alive')
  core.place()
  return tookMs
}

const medianOf = (measure: (number: number) => number): number =>
  Array.from({ length: TRIALS }, (_, number) => measure(number)).sort((a, b) => a - b)[TRIALS / 2]!

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void

const heapBytes = (): number => {
  // Objects with a finalizer are freed only by the second collection.
  collectGarbage()
  collectGarbage()
  return process.memoryUsage().heapUsed
}
