/** Decides whether a crashed actor restarts, and after which delay. */
import { backoffMs } from '../../scheduler/primitives/backoff.ts'

/** If an actor needs more restarts than this within a minute, the crash escalates to its parent. */
export const RESTARTS_PER_MINUTE_MAX = 3

const MINUTE_MS = 60_000
const BACKOFF_FIRST_MS = 100
const BACKOFF_MAX_MS = 5_000

export type Directive = { readonly type: 'restart'; readonly afterMs: number } | { readonly type: 'escalate' }

/** `crashedAtMs` lists the times of recent crashes. The result contains the updated list for the next call. */
export const superviseCrash = (
  crashedAtMs: readonly number[],
  nowMs: number,
): { readonly directive: Directive; readonly crashedAtMs: readonly number[] } => {
  const recent = [...crashedAtMs.filter(atMs => nowMs - atMs < MINUTE_MS), nowMs]
  if (recent.length > RESTARTS_PER_MINUTE_MAX) return { directive: { type: 'escalate' }, crashedAtMs: recent }
  const afterMs = backoffMs(BACKOFF_FIRST_MS, BACKOFF_MAX_MS, recent.length - 1)
  return { directive: { type: 'restart', afterMs }, crashedAtMs: recent }
}
