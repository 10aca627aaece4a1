/**
 * Flap damping for nodes. A node that was declared dead repeatedly is on probation when it returns: it gets new pods
 * only if no other node fits. Each further loss doubles the probation, and each long period without a loss cancels one
 * loss. Pure. All timestamps come from log commands, so all replicas compute the same result.
 */

import type { Node } from '../../model/node.ts'
import { backoffMs } from '../../primitives/backoff.ts'

/** The probation after the second loss. The first loss has none, because it may be a reboot. */
export const PROBATION_MS = 30_000
const PROBATION_MS_MAX = 600_000
/** Each period of this length that the node stays alive cancels one earlier loss. */
export const FORGIVEN_MS = 600_000
const LOSSES_MAX = 1_000

type Row = Pick<Node, 'state' | 'stateChangedAtMs' | 'losses'>

/** How often the node was declared dead, minus the cancelled losses. */
export const lossesOf = ({ state, stateChangedAtMs, losses = 0 }: Row, nowMs: number): number => {
  const inTouchMs = state === 'alive' ? Math.max(0, nowMs - stateChangedAtMs) : 0
  return Math.max(0, losses - Math.floor(inTouchMs / FORGIVEN_MS))
}

/** The loss count to store when the node is declared dead now. */
export const lossesAfter = (row: Row, nowMs: number): number => Math.min(LOSSES_MAX, lossesOf(row, nowMs) + 1)

const lengthMs = (losses: number): number =>
  losses < 2 ? 0 : backoffMs(PROBATION_MS, PROBATION_MS_MAX, losses - 2)

/** Returns the remaining probation, or 0 if the node is not on probation. */
export const probationLeftMs = (row: Row, nowMs: number): number => {
  if (row.state !== 'alive') return 0
  const length = lengthMs(row.losses ?? 0)
  const elapsedMs = nowMs - row.stateChangedAtMs
  // A timestamp this far in the future comes from clock skew, and must not extend the probation indefinitely.
  return elapsedMs <= -length ? 0 : Math.max(0, Math.min(length, length - elapsedMs))
}
