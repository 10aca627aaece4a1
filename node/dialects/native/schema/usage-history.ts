/** The native API's types for the history of resource usage. */

/** One value per step, oldest first. Null is a gap: nothing was measured, or the metric does not apply. */
type Values = readonly (number | null)[]

export type UsageSeriesView = {
  readonly kind: 'node' | 'workload' | 'site'
  /** A site's name is its hostname and path, such as `shop.example.com/api`. */
  readonly name: string
  /** The average over the step, in thousandths of a core. A workload's is the sum over the pods that it had then. */
  readonly cpuMillis: Values
  /** The memory in use at the end of the step. */
  readonly memoryBytes: Values
  /** The HTTP requests to sites that completed in the step. A workload has those to the service of the same name. */
  readonly requests: Values
  /** The requests whose response had a 5xx status. */
  readonly errors: Values
  /** A workload's ready pods at the end of the step. Null for batches. */
  readonly readyPods: Values
  readonly desiredPods: Values
}

/** The last `minutes` complete minutes: 360 by default, and at most. */
export type UsageHistoryView = {
  /** The start of the first step, in milliseconds since the Unix epoch. */
  readonly startMs: number
  readonly stepMs: number
  readonly series: readonly UsageSeriesView[]
  /** The nodes whose share is not included. `node` is null for a caller that is bound to a namespace. */
  readonly missing: readonly { readonly node: string | null; readonly reason: string }[]
}
