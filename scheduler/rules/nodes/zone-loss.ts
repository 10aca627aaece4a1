/**
 * How long the pods of a zone or region wait before failover when all of its nodes are lost. The cause is most often a
 * switch or network link that recovers soon. After the wait, the pods are rescheduled in other zones or regions.
 */
import type { Cluster } from '../../model/access.ts'

export const ZONE_LOSS_MS_DEFAULT = 10_000
/**
 * Services should respond from another region within ten seconds of the loss. The remaining seconds are for a leader
 * election, preempting other pods, and starting the replacements.
 */
export const REGION_LOSS_MS_DEFAULT = 3_000
/** One day. To wait longer, disable the failover. */
export const ZONE_LOSS_MS_MAX = 24 * 3_600_000

/** How long the pods of a lost zone wait. Null if they are never rescheduled. */
export const zoneLossMsOf = (cluster: Pick<Cluster, 'zoneLossMs'> | null): number | null =>
  cluster?.zoneLossMs === undefined ? ZONE_LOSS_MS_DEFAULT : cluster.zoneLossMs

/** How long the pods of a lost region wait. Null if they are never rescheduled. */
export const regionLossMsOf = (cluster: Pick<Cluster, 'regionLossMs'> | null): number | null =>
  cluster?.regionLossMs === undefined ? REGION_LOSS_MS_DEFAULT : cluster.regionLossMs

/** Formats a duration in seconds, such as `90 s` or `1.5 s`. */
export const durationOf = (ms: number): string => `${Math.round(ms / 100) / 10} s`
