/**
 * The leader drains unhealthy nodes automatically. When an operator cancels such a drain, the leader does not repeat it
 * for a while.
 */
import type { Node } from '../../model/node.ts'

/** Long enough to see whether a repair has helped. Then the leader may drain the node again. */
export const DRAIN_OVERRIDE_MS = 3_600_000

/** Whether an operator has cancelled an automatic drain so recently that the leader must not repeat it. */
export const isDrainOverridden = ({ trustedAtMs }: Pick<Node, 'trustedAtMs'>, nowMs: number): boolean =>
  trustedAtMs !== undefined && Math.abs(nowMs - trustedAtMs) < DRAIN_OVERRIDE_MS
