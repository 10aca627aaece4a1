/**
 * Deduplicates audit events for port forwarding: records a caller's first connection to a port, not the hundreds that a
 * browser opens.
 */
import type { Clock } from '../../async/clock.ts'
import type { AuditEvent } from '../audit-writer.ts'

/** Further connections within this window are not recorded. */
const WINDOW_MS = 10 * 60_000
/** The maximum number of remembered combinations of caller, pod and port. An evicted one is recorded again. */
const KNOWN_MAX = 1_000

export const createForwardAudit = ({
  note,
  clock,
}: {
  note(event: AuditEvent): void
  readonly clock: Clock
}): ((event: AuditEvent) => void) => {
  /** The time at which each key was last recorded, oldest first. */
  const known = new Map<string, number>()
  return event => {
    const key = JSON.stringify([event.who, event.from, event.target, event.detail, event.outcome])
    const nowMs = clock.monotonicMs()
    if (nowMs - (known.get(key) ?? Number.NEGATIVE_INFINITY) < WINDOW_MS) return
    known.delete(key)
    known.set(key, nowMs)
    const [oldest] = known.keys()
    if (known.size > KNOWN_MAX && oldest !== undefined) known.delete(oldest)
    note(event)
  }
}
