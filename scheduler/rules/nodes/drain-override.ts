/** An operator who ends an automatic drain overrides the health checks for a while. */
import type { Node } from '../../model/node.ts'

/** Long enough to see whether a repair has helped. Then the leader may drain the node again. */
export const DRAIN_OVERRIDE_MS = 3_600_000

/** Whether an operator has ended an automatic drain so recently that the leader must not repeat it. */
export const isDrainOverridden = ({ trustedAtMs }: Pick<Node, 'trustedAtMs'>, nowMs: number): boolean =>
  trustedAtMs !== undefined && Math.abs(nowMs - trustedAtMs) < DRAIN_OVERRIDE_MS
