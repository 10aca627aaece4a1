/**
 * How long the pods of a zone or region wait when all of its nodes are lost. A lost zone is most often a switch or a line that returns soon.
 * After the wait, the pods move to other zones or regions.
 */
import type { Cluster } from '../../model/access.ts'

/** Unless an operator sets another time. */
export const ZONE_LOSS_MS_DEFAULT = 10_000
/** Services answer from another region within ten seconds of the loss. The rest is for an election, the end of other pods and the start. */
export const REGION_LOSS_MS_DEFAULT = 3_000
/** A day. For longer waits, turn the move off. */
export const ZONE_LOSS_MS_MAX = 24 * 3_600_000

/** Milliseconds that the pods of a lost zone wait; null: they never move. */
export const zoneLossMsOf = (cluster: Pick<Cluster, 'zoneLossMs'> | null): number | null =>
  cluster?.zoneLossMs === undefined ? ZONE_LOSS_MS_DEFAULT : cluster.zoneLossMs

/** Milliseconds that the pods of a lost region wait; null: they never move. */
export const regionLossMsOf = (cluster: Pick<Cluster, 'regionLossMs'> | null): number | null =>
  cluster?.regionLossMs === undefined ? REGION_LOSS_MS_DEFAULT : cluster.regionLossMs

/** `90 s`, `1.5 s`. */
export const durationOf = (ms: number): string => `${Math.round(ms / 100) / 10} s`
