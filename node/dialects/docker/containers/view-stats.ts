/**
 * A container's resource usage in the format of `docker stats`. The client computes the CPU percentage from the deltas
 * of two counters: the container's CPU time and the machine's total CPU time.
 */
import type { ContainerUse } from '../../../peers/stats-message.ts'
import type { Container } from '../model/containers.ts'

const NS_PER_MS = 1_000_000
const SECOND_MS = 1_000

export type Machine = { readonly cpuMillis: number; readonly memoryBytes: number }

/** The counters must be integers: clients fail with `EOF` on fractions. */
const cpuStats = (usedMs: number, cores: number, systemMs: number) => ({
  cpu_usage: {
    total_usage: Math.round(usedMs * NS_PER_MS),
    usage_in_kernelmode: 0,
    usage_in_usermode: Math.round(usedMs * NS_PER_MS),
  },
  system_cpu_usage: Math.round(systemMs * cores * NS_PER_MS),
  online_cpus: cores,
  throttling_data: { periods: 0, throttled_periods: 0, throttled_time: 0 },
})

/** The stats that Docker returns for a container that is not running. */
const emptyStats = ({ id, name }: Container) => {
  const cpu = {
    cpu_usage: { total_usage: 0, usage_in_kernelmode: 0, usage_in_usermode: 0 },
    throttling_data: { periods: 0, throttled_periods: 0, throttled_time: 0 },
  }
  return {
    id,
    name: `/${name}`,
    read: '0001-01-01T00:00:00Z',
    preread: '0001-01-01T00:00:00Z',
    cpu_stats: cpu,
    precpu_stats: cpu,
    memory_stats: {},
    num_procs: 0,
    storage_stats: {},
    pids_stats: {},
    blkio_stats: blockStats(null),
  }
}

const blockStats = (transfers: readonly (readonly [op: string, bytes: number])[] | null) => ({
  io_service_bytes_recursive: transfers?.map(([op, value]) => ({ major: 0, minor: 0, op, value })) ?? null,
  io_serviced_recursive: null,
  io_queue_recursive: null,
  io_service_time_recursive: null,
  io_wait_time_recursive: null,
  io_merged_recursive: null,
  io_time_recursive: null,
  sectors_recursive: null,
})

const networkStats = (receivedBytes: number, sentBytes: number) => ({
  rx_bytes: receivedBytes,
  rx_packets: 0,
  rx_errors: 0,
  rx_dropped: 0,
  tx_bytes: sentBytes,
  tx_packets: 0,
  tx_errors: 0,
  tx_dropped: 0,
})

/**
 * Clients subtract one of these page cache counters from the memory usage; which one depends on the client. The usage
 * already excludes the cache, so all are 0.
 */
const CACHES = { cache: 0, inactive_file: 0, total_inactive_file: 0 }

export type Use = {
  readonly own: ContainerUse
  /** The usage of the container that reports the pod's network counters. */
  readonly ofNetwork: ContainerUse | undefined
}

/**
 * `use` is null if the container is not running. `machine` is its node's capacity. `systemMs` is a monotonic time that
 * replaces the kernel's CPU counter.
 */
export const statsOf = (
  container: Container,
  use: Use | null,
  machine: Machine,
  { nowMs, systemMs }: { readonly nowMs: number; readonly systemMs: number },
) => {
  if (use === null) return emptyStats(container)
  const { own, ofNetwork } = use
  const cores = Math.max(1, Math.round(machine.cpuMillis / 1_000))
  const lastMs = own.cpuMillis ?? 0
  // Nodes of older versions report only the last second's usage.
  const spentMs = Math.max(own.cpuSpentMs ?? 0, lastMs)
  return {
    id: container.id,
    name: `/${container.name}`,
    read: new Date(nowMs).toISOString(),
    preread: new Date(nowMs - SECOND_MS).toISOString(),
    cpu_stats: cpuStats(spentMs, cores, systemMs + SECOND_MS),
    precpu_stats: cpuStats(spentMs - lastMs, cores, systemMs),
    memory_stats:
      own.memoryBytes === null
        ? {}
        : { usage: own.memoryBytes, stats: CACHES, limit: own.memoryLimitBytes ?? machine.memoryBytes },
    num_procs: 0,
    storage_stats: {},
    pids_stats: own.processes === null ? {} : { current: own.processes },
    blkio_stats: blockStats([
      ['read', own.readBytes ?? 0],
      ['write', own.writtenBytes ?? 0],
    ]),
    networks: { eth0: networkStats(ofNetwork?.receivedBytes ?? 0, ofNetwork?.sentBytes ?? 0) },
  }
}
