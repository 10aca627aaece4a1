/** The schema of the peer message with the resource usage of a node and its containers. */
import { fields, list, type Shape, type ShapeOf, text } from './shape.ts'

/** A measurement, or null if it is unknown. */
const amount: Shape<number | null> = value => (Number.isFinite(value) ? (value as number) : null)
const total: Shape<number> = value => amount(value) ?? 0

/**
 * `cpuMillis` is the current CPU usage in millicores. The network and disk counters are cumulative since the container
 * started.
 */
const containerUse = fields(
  {
    /** The pod's ID. */
    pod: text,
    container: text,
    cpuMillis: amount,
    memoryBytes: amount,
    memoryLimitBytes: amount,
    receivedBytes: amount,
    sentBytes: amount,
    readBytes: amount,
    writtenBytes: amount,
    processes: amount,
  },
  {
    /** Cumulative CPU time since the container started. */
    cpuSpentMs: amount,
    /** The connections that the whole pod has accepted. Reported on only one of its containers. */
    acceptedConnections: amount,
  },
)

/**
 * The usage of the whole machine, including processes outside Tutti. The disk is the one that holds the data directory.
 */
const machineUse = fields({
  cpuMillis: amount,
  cpuTotalMillis: total,
  memoryBytes: total,
  memoryTotalBytes: total,
  diskBytes: amount,
  diskTotalBytes: amount,
})

const CONTAINERS_MAX = 10_000

export const nodeUse = fields({ machine: machineUse, containers: list(containerUse, CONTAINERS_MAX) })

export type ContainerUse = ShapeOf<typeof containerUse>
export type MachineUse = ShapeOf<typeof machineUse>
export type NodeUse = ShapeOf<typeof nodeUse>
