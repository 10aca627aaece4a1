/** How a workload changes its own count. */

/** With several measures, the one that asks for most pods decides. */
export type Autoscale = {
  readonly min: number
  readonly max: number
  /** The processor use to aim at, as a share of what a pod reserves; without a reservation, of its limit or of one core. */
  readonly cpuPercent?: number
  /** The same of the memory that a pod reserves, or of its limit. */
  readonly memoryPercent?: number
  /** New connections each second that one pod is for. */
  readonly connections?: number
  readonly query?: ScaleQuery
  /** How long fewer pods must have been enough before some stop. Absent: DOWN_AFTER_MS_DEFAULT. */
  readonly downAfterMs?: number
}

/** Asked of a Prometheus server. */
export type ScaleQuery = {
  readonly url: string
  readonly query: string
  /** The part of the answer that one pod is for. */
  readonly value: number
}

/** The last change of a count by the cluster. */
export type Autoscaled = {
  readonly atMs: number
  readonly from: number
  readonly to: number
  /** `processor use is 212 % and should be 70 %` */
  readonly reason: string
}
