/** Warns once that data may be stale. A node without quorum still serves reads, and reports the age of its data. */
import type { ListMeta } from '../../node/dialects/native/schema/api.ts'
import { escapeLine } from './escape.ts'
import type { Style } from './style.ts'
import { age, clock } from './time.ts'

/**
 * Longer than an election takes. A node that has no leader for this long is partitioned, or the cluster has lost
 * quorum.
 */
const STALE_MS = 2000

/** Creates the `onMeta` callback of a client. `note` writes to stderr. */
export const staleNotice = (note: (text: string) => void, style: Style): ((meta: ListMeta) => void) => {
  let hasWarned = false
  return ({ node, ageMs }) => {
    if (hasWarned || (ageMs !== null && ageMs < STALE_MS)) return
    hasWarned = true
    const name = escapeLine(node)
    const asOf =
      ageMs === null
        ? `data of unknown age: ${name} has had no leader since it started`
        : `data as of ${clock(new Date(Date.now() - ageMs).toISOString())}, ${age(ageMs)} ago: ${name} has no leader`
    note(`${style.paint('busy', 'stale:')} ${asOf}. Running pods keep running. try: tutti status\n`)
  }
}
