/**
 * A node that is lost repeatedly is on probation when it returns: it gets new pods only if no other node fits. Each further loss doubles
 * the time. A long enough time without a loss cancels one. Pure. All times come from commands, so all nodes compute the same.
 */

import type { Node } from '../../model/node.ts'
import { backoffMs } from '../../primitives/backoff.ts'

/** After the second loss. A single loss may be a restart. */
export const PROBATION_MS = 30_000
const PROBATION_MS_MAX = 600_000
/** This time without a loss cancels one earlier loss. */
export const FORGIVEN_MS = 600_000
const LOSSES_MAX = 1_000

type Row = Pick<Node, 'state' | 'stateChangedAtMs' | 'losses'>

/** The number of losses, without the cancelled ones. */
export const lossesOf = ({ state, stateChangedAtMs, losses = 0 }: Row, nowMs: number): number => {
  const inTouchMs = state === 'alive' ? Math.max(0, nowMs - stateChangedAtMs) : 0
  return Math.max(0, losses - Math.floor(inTouchMs / FORGIVEN_MS))
}

/** Including the loss that happens now. */
export const lossesAfter = (row: Row, nowMs: number): number => Math.min(LOSSES_MAX, lossesOf(row, nowMs) + 1)

const lengthMs = (losses: number): number =>
  losses < 2 ? 0 : backoffMs(PROBATION_MS, PROBATION_MS_MAX, losses - 2)

/** Milliseconds until the probation ends; 0: there is none. */
export const probationLeftMs = (row: Row, nowMs: number): number => {
  if (row.state !== 'alive') return 0
  const length = lengthMs(row.losses ?? 0)
  const elapsedMs = nowMs - row.stateChangedAtMs
  // A time further ahead than this comes from a wrong clock. Waiting for it could take forever.
  return elapsedMs <= -length ? 0 : Math.max(0, Math.min(length, length - elapsedMs))
}
