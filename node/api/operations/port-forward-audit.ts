/** Records forwarded connections in the audit trail: the first of a caller to a port, not each of the hundreds that a browser makes. */
import type { Clock } from '../../async/clock.ts'
import type { AuditEvent } from '../audit-writer.ts'

/** Further connections within this time belong to the one that was recorded. */
const SAME_MS = 10 * 60_000
/** Callers, pods and ports that are remembered. Forgotten ones are recorded again. */
const KNOWN_MAX = 1_000

export const createForwardAudit = ({
  note,
  clock,
}: {
  note(event: AuditEvent): void
  readonly clock: Clock
}): ((event: AuditEvent) => void) => {
  /** When each was recorded, oldest first. */
  const known = new Map<string, number>()
  return event => {
    const key = JSON.stringify([event.who, event.from, event.target, event.detail, event.outcome])
    const nowMs = clock.monotonicMs()
    if (nowMs - (known.get(key) ?? Number.NEGATIVE_INFINITY) < SAME_MS) return
    known.delete(key)
    known.set(key, nowMs)
    const [oldest] = known.keys()
    if (known.size > KNOWN_MAX && oldest !== undefined) known.delete(oldest)
    note(event)
  }
}
