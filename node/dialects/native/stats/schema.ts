/**
 * The native API's shapes for what is used now. Both routes answer a List.
 *
 *   GET /tutti/v1/stats?target=web&target=db.1   running containers of these targets, or of all → ContainerStatsView
 *   GET /tutti/v1/stats/nodes                    nodes, with all that runs on their machines → NodeStatsView
 */
import type { MachineUse } from '../../../peers/stats-message.ts'

/** Null: unknown there. The bytes that were received, sent, read and written are sums since the start of the container. */
export type ContainerStatsView = {
  /** `web.2` */
  readonly pod: string
  readonly podId: string
  readonly container: string
  readonly node: string
  /** Thousandths of a core. */
  readonly cpuMillis: number | null
  /** Null: none, or unknown. */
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
  /** Why there are no figures; null: there are. */
  readonly error: string | null
}
