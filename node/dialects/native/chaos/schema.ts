/**
 * The native API's shape for breaking a node on purpose. The node that answers breaks itself: name it by `?node=`.
 *
 *   POST /tutti/v1/chaos   FaultRequest → WriteResult
 */

export const FAULTS = ['kill', 'pause', 'cut-off', 'slow', 'disk-full', 'clock', 'kill-container'] as const
export type FaultName = (typeof FAULTS)[number]

export type FaultRequest = {
  readonly fault: FaultName
  readonly forMs: number
  /** Names of nodes, for `cut-off`. Absent: all others. */
  readonly from?: readonly string[]
  /** For `slow` and `clock`. */
  readonly ms?: number
  /** For `kill-container`: a pod of the node, such as `web.2`. Absent: any. */
  readonly pod?: string
}
