/**
 * The native API's types for fault injection. The fault hits the node that handles the request: select it with `?node=`.
 */

export const FAULTS = ['kill', 'pause', 'cut-off', 'slow', 'disk-full', 'clock', 'kill-container'] as const
export type FaultName = (typeof FAULTS)[number]

export type FaultRequest = {
  readonly fault: FaultName
  readonly forMs: number
  /** For `cut-off`: the names of the nodes to partition this node from. Defaults to all other nodes. */
  readonly from?: readonly string[]
  /** The delay for `slow`, or the clock shift for `clock`. */
  readonly ms?: number
  /** For `kill-container`: a pod on the node, such as `web.2`. Defaults to any pod. */
  readonly pod?: string
}
