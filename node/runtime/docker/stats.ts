/**
 * Collects the resource usage of containers with one-shot stats requests. Otherwise the engine would wait a second to
 * take a second sample.
 */
import type { ContainerInfo, ContainerStats as EngineStats } from 'dockerode'
import { type Engine, onStatus } from '../engine/client.ts'
import { type Transferred, transferredBy } from '../host/connections.ts'
import type { ContainerStats } from '../runtime.ts'
import { type CgroupUsage, readCgroupUsage } from './cgroup-stats.ts'
import { isLive, keyOfLabels, LABEL } from './containers.ts'
import { pidOf, processOf } from './pod/connections.ts'

const NANOS_PER_MILLI = 1_000_000

/** Returns the stats of the containers in `listed`. A pod's network traffic is attributed to its first container. */
export const statsOf = async (
  engine: Engine,
  listed: readonly ContainerInfo[],
): Promise<readonly ContainerStats[]> => {
  /** Null if the container has exited meanwhile. */
  const sample = ({ Id }: ContainerInfo): Promise<EngineStats | null> =>
    engine
      .call('get container stats', abortSignal => {
        const options = { stream: false, 'one-shot': true, abortSignal } as const
        return engine.docker.getContainer(Id).stats(options)
      })
      .catch(onStatus([404, 409], null))
  const counted = new Set<string | undefined>()
  const running = listed.filter(isLive).reverse()
  const found = running.map(async info => {
    const key = keyOfLabels(info.Labels)
    if (key === null) return null
    const networkId = info.Labels[LABEL.network] ?? info.Id
    const isCounted = counted.has(networkId)
    counted.add(networkId)
    const holder = running.find(({ Id }) => Id === networkId)
    const sharing = isCounted || holder === info ? undefined : holder
    if (info.Labels[LABEL.address]) {
      const [usage, transferred] = await Promise.all([
        readCgroup(engine, info.Id),
        sharing === undefined ? null : transferredIn(engine, sharing.Id),
      ])
      return usage && { key, receivedBytes: null, sentBytes: null, ...usage, ...transferred }
    }
    const [own, shared] = await Promise.all([sample(info), sharing === undefined ? null : sample(sharing)])
    return own === null ? null : { key, ...toUsage(own, isCounted ? null : (shared ?? own)) }
  })
  return (await Promise.all(found)).filter(stats => stats !== null)
}

/**
 * Reads the cgroup directly, for a pod with its own IP. The engine reports no stats for containers whose network it
 * does not manage.
 */
const readCgroup = async (engine: Engine, id: string): Promise<CgroupUsage | null> => {
  const pid = await pidOf(engine, id).catch(() => 0)
  return pid === 0 ? null : readCgroupUsage(pid, id)
}

const transferredIn = async (engine: Engine, sandbox: string): Promise<Transferred | null> => {
  const pid = await processOf(engine, sandbox).catch(() => null)
  return pid === null ? null : transferredBy(pid)
}

const toUsage = (
  { cpu_stats, memory_stats, blkio_stats, pids_stats }: EngineStats,
  network: EngineStats | null,
): Omit<ContainerStats, 'key'> => {
  const { usage, limit, stats } = memory_stats ?? {}
  // The page cache is reclaimable, so it is subtracted. `total_inactive_file` is the name in cgroup v1.
  const cache = stats?.total_inactive_file ?? stats?.inactive_file ?? 0
  const bytes = (operation: string): number | null => {
    const entries = blkio_stats?.io_service_bytes_recursive as
      | readonly { readonly op: string; readonly value: number }[]
      | null
      | undefined
    if (!entries) return null
    return entries.reduce((sum, { op, value }) => sum + (op.toLowerCase() === operation ? value : 0), 0)
  }
  const transferred = (field: 'rx_bytes' | 'tx_bytes'): number | null =>
    network?.networks === undefined
      ? null
      : Object.values(network.networks).reduce((sum, each) => sum + each[field], 0)
  const cpuNanos = cpu_stats?.cpu_usage?.total_usage
  return {
    cpuMs: cpuNanos === undefined ? null : Math.round(cpuNanos / NANOS_PER_MILLI),
    memoryBytes: usage === undefined ? null : Math.max(0, usage - cache),
    memoryLimitBytes: limit ?? null,
    receivedBytes: transferred('rx_bytes'),
    sentBytes: transferred('tx_bytes'),
    readBytes: bytes('read'),
    writtenBytes: bytes('write'),
    processes: pids_stats?.current ?? null,
  }
}
