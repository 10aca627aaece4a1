/**
 * Wires up resource usage metrics: this node's usage and its history for the API, and pod usage across all nodes for
 * workload autoscaling.
 */
import { statfs } from 'node:fs/promises'
import { cpus, freemem, totalmem } from 'node:os'
import type { NodeId, State } from '../../scheduler/index.ts'
import { holdersIn } from '../agent/assignments/holders.ts'
import type { Clock } from '../async/clock.ts'
import { createMeasure } from '../autoscale/measure.ts'
import { queryPrometheus } from '../autoscale/query.ts'
import type { Log } from '../diagnostics/log.ts'
import { createPeerApi } from '../peers/peer-api.ts'
import type { NodeUse } from '../peers/stats-message.ts'
import type { Runtime } from '../runtime/runtime.ts'
import type { Transport } from '../transport/transport.ts'
import { createCacheFile } from './history/cache-file.ts'
import { type Recorder, type RecorderParts, startRecorder } from './history/recorder.ts'
import { createLocalStats, type MachineReading } from './local-stats.ts'

export type StatsParts = {
  readonly self: NodeId
  state(): State
  readonly transport: Transport
  readonly runtime: Runtime
  readonly dataDirectory: string
  readonly clock: Clock
  readonly log: Log
}

export const connectStats = (
  parts: StatsParts,
): { stats(): Promise<NodeUse>; readonly measure: ReturnType<typeof createMeasure> } => {
  const { runtime, clock, transport, dataDirectory, state } = parts
  const stats = createLocalStats({
    runtime,
    clock,
    machine: () => readMachineUse(dataDirectory),
    holders() {
      const holderOf = holdersIn(state())
      return pod => holderOf(pod)?.id ?? pod
    },
  })
  const peers = createPeerApi(transport, clock)
  return { stats, measure: createMeasure({ ...parts, peers, stats, ask: queryPrometheus }) }
}

/** Starts to record this node's usage history. */
export const recordHistory = (
  parts: Omit<RecorderParts, 'cache' | 'machine'> & { readonly dataDirectory: string },
): Promise<Recorder> =>
  startRecorder({ ...parts, cache: createCacheFile(parts.dataDirectory), machine: readCpuAndMemory })

const readCpuAndMemory = (): Omit<MachineReading, 'diskBytes' | 'diskTotalBytes'> => {
  const cores = cpus()
  return {
    cpuMs: cores.reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0),
    cpuTotalMillis: cores.length * 1_000,
    memoryBytes: totalmem() - freemem(),
    memoryTotalBytes: totalmem(),
  }
}

/** Reads the usage of the whole machine, including processes that Tutti does not manage. */
const readMachineUse = async (dataDirectory: string): Promise<MachineReading> => {
  const disk = await statfs(dataDirectory).catch(() => null)
  return {
    ...readCpuAndMemory(),
    diskBytes: disk === null ? null : (disk.blocks - disk.bfree) * disk.bsize,
    diskTotalBytes: disk === null ? null : disk.blocks * disk.bsize,
  }
}
