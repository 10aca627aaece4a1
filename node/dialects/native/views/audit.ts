/**
 * Streams the hash-chained audit trails: a header line for each trail, its records with their hashes, and then new
 * records as they arrive.
 */
import { type AuditTrails, headOf, type Trail, type TrailName } from '../../../../scheduler/index.ts'
import type { Gateway } from '../../../api/gateway/gateway.ts'
import { createNotifier } from '../../../async/stream.ts'
import type { AuditLine } from '../schema/access.ts'

const NAMES: readonly TrailName[] = ['done', 'tried']
const HASH_LENGTH = 64

type Options = { readonly follow: boolean; readonly signal: AbortSignal }

/**
 * If a trail was trimmed past the reader's position, or rewound by a recovery, it restarts with another `trail` line.
 */
export async function* auditLines(
  gateway: Pick<Gateway, 'state' | 'subscribe'>,
  { follow, signal }: Options,
): AsyncGenerator<AuditLine> {
  const notifier = createNotifier()
  const unsubscribe = gateway.subscribe(notifier.notify)
  signal.addEventListener('abort', notifier.notify)
  const cursors = new Map<TrailName, Cursor>()
  try {
    while (!signal.aborted) {
      const notified = notifier.next()
      for (const name of NAMES) yield* readTrail(name, gateway.state().audit, cursors)
      if (!follow) return
      await notified
    }
  } finally {
    unsubscribe()
    signal.removeEventListener('abort', notifier.notify)
  }
}

/** The reader's position in a trail. */
type Cursor = { readonly next: number; readonly head: string }

function* readTrail(
  name: TrailName,
  audit: AuditTrails,
  cursors: Map<TrailName, Cursor>,
): Generator<AuditLine> {
  const trail = audit[name]
  const before = cursors.get(name)
  const first = trail.next - trail.rows.size
  const isContiguous =
    before !== undefined && before.next >= first && hashBefore(trail, before.next) === before.head
  // Copy the rows before yielding, because the trail may advance while a slow client reads.
  const from = isContiguous ? before.next : first
  const rows = [...trail.rows].filter(([number]) => number >= from).map(([, row]) => row)
  const head = headOf(trail)
  cursors.set(name, { next: trail.next, head })
  if (!isContiguous) yield { type: 'trail', trail: name, anchor: trail.anchor, next: first, head }
  for (const row of rows)
    yield { type: 'record', trail: name, hash: row.slice(0, HASH_LENGTH), text: row.slice(HASH_LENGTH + 1) }
}

/** Returns the hash that precedes the record with this number in the chain, or null if it is unknown. */
const hashBefore = ({ anchor, next, rows }: Trail, number: number): string | null => {
  if (number > next) return null
  if (number === next - rows.size) return anchor
  return rows.get(number - 1)?.slice(0, HASH_LENGTH) ?? null
}
