/** What containers use now, in one look at each: the engine would otherwise wait a second for a second look. */
import type { ContainerInfo, ContainerStats as EngineStats } from 'dockerode'
import { type Engine, onStatus } from '../engine/client.ts'
import { type Transferred, transferredBy } from '../host/connections.ts'
import type { ContainerStats } from '../runtime.ts'
import { type GroupUse, groupUseOf } from './cgroup-stats.ts'
import { isLive, keyOfLabels, LABEL } from './containers.ts'
import { pidOf, processOf } from './pod/connections.ts'

const NANOS_PER_MILLI = 1_000_000

/** Of the containers in `listed`. What a pod sends and receives is told of the first of its containers. */
export const statsOf = async (
  engine: Engine,
  listed: readonly ContainerInfo[],
): Promise<readonly ContainerStats[]> => {
  /** Null if the container has exited meanwhile. */
  const look = ({ Id }: ContainerInfo): Promise<EngineStats | null> =>
    engine
      .call('tell what a container uses', abortSignal => {
        const options = { stream: false, 'one-shot': true, abortSignal } as const
        return engine.docker.getContainer(Id).stats(options)
      })
      .catch(onStatus([404, 409], null))
  const told = new Set<string | undefined>()
  const running = listed.filter(isLive).reverse()
  const found = running.map(async info => {
    const key = keyOfLabels(info.Labels)
    if (key === null) return null
    const networkId = info.Labels[LABEL.network] ?? info.Id
    const isTold = told.has(networkId)
    told.add(networkId)
    const holder = running.find(({ Id }) => Id === networkId)
    const sharing = isTold || holder === info ? undefined : holder
    if (info.Labels[LABEL.address]) {
      const [use, transferred] = await Promise.all([
        groupOf(engine, info.Id),
        sharing === undefined ? null : transferredIn(engine, sharing.Id),
      ])
      return use && { key, receivedBytes: null, sentBytes: null, ...use, ...transferred }
    }
    const [own, shared] = await Promise.all([look(info), sharing === undefined ? null : look(sharing)])
    return own === null ? null : { key, ...useOf(own, isTold ? null : (shared ?? own)) }
  })
  return (await Promise.all(found)).filter(stats => stats !== null)
}

/** Of a pod with an address of its own. The engine tells nothing of its containers, because it has no network for them. */
const groupOf = async (engine: Engine, id: string): Promise<GroupUse | null> => {
  const pid = await pidOf(engine, id).catch(() => 0)
  return pid === 0 ? null : groupUseOf(pid, id)
}

const transferredIn = async (engine: Engine, sandbox: string): Promise<Transferred | null> => {
  const pid = await processOf(engine, sandbox).catch(() => null)
  return pid === null ? null : transferredBy(pid)
}

const useOf = (
  { cpu_stats, memory_stats, blkio_stats, pids_stats }: EngineStats,
  network: EngineStats | null,
): Omit<ContainerStats, 'key'> => {
  const { usage, limit, stats } = memory_stats ?? {}
  // The kernel gives these pages back when memory is short. The older name is that of cgroup 1.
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
