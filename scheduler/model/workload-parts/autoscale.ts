/** Horizontal autoscaling of a workload's replica count. */

/** The autoscaling policy. If it has several metrics, the metric that requires the most pods wins. */
export type Autoscale = {
  readonly min: number
  readonly max: number
  /**
   * The target CPU utilization, as a percentage of a pod's request. Without a request, it is relative to the limit, or
   * else to one core.
   */
  readonly cpuPercent?: number
  /** The target memory utilization, as a percentage of a pod's request, or else of its limit. */
  readonly memoryPercent?: number
  /** The target number of new connections per second for each pod. */
  readonly connections?: number
  readonly query?: ScaleQuery
  /**
   * The scale-down stabilization window: how long fewer pods must suffice before any are stopped. Defaults to
   * DOWN_AFTER_MS_DEFAULT.
   */
  readonly downAfterMs?: number
}

/** An external metric: a query that is sent to a Prometheus server. */
export type ScaleQuery = {
  readonly url: string
  readonly query: string
  /** The target value per pod. The desired count is the query's result divided by this value. */
  readonly value: number
}

/** The autoscaler's most recent change to the count. */
export type Autoscaled = {
  readonly atMs: number
  readonly from: number
  readonly to: number
  /** Why the count changed: a message that names the metric, its value and its target. */
  readonly reason: string
}
