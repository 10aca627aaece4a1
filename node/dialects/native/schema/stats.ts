/** The native API's types for current resource usage. */
import type { MachineUse } from '../../../peers/stats-message.ts'

/** A null value is unknown. The received, sent, read and written bytes are totals since the container started. */
export type ContainerStatsView = {
  /** The workload and slot, such as `web.2`. */
  readonly pod: string
  readonly podId: string
  readonly container: string
  readonly node: string
  /** Thousandths of a core. */
  readonly cpuMillis: number | null
  /** Null if there is no limit, or it is unknown. */
  readonly cpuLimitMillis: number | null
  readonly memoryBytes: number | null
  readonly memoryLimitBytes: number | null
  readonly receivedBytes: number | null
  readonly sentBytes: number | null
  readonly readBytes: number | null
  readonly writtenBytes: number | null
  readonly processes: number | null
}

export type NodeStatsView = { readonly [Name in keyof MachineUse]: number | null } & {
  readonly node: string
  readonly pods: number
  /** Why the node's stats are missing. Null if they are available. */
  readonly error: string | null
}
