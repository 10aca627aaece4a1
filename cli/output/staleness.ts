/** Says once, beside the data, that what a node shows may be old: without a majority it still answers, with its age. */
import type { ListMeta } from '../../node/dialects/native/schema.ts'
import { escapeLine } from './escape.ts'
import type { Style } from './style.ts'
import { age, clock } from './time.ts'

/** Longer than an election takes: who knows no leader for so long is cut off, or all of them are. */
const STALE_MS = 2000

/** For `Client`'s `onMeta`; `note` writes to stderr. */
export const staleNotice = (note: (text: string) => void, style: Style): ((meta: ListMeta) => void) => {
  let isTold = false
  return ({ node, ageMs }) => {
    if (isTold || (ageMs !== null && ageMs < STALE_MS)) return
    isTold = true
    const name = escapeLine(node)
    const asOf =
      ageMs === null
        ? `data of unknown age: ${name} has known no leader since it started`
        : `data as of ${clock(new Date(Date.now() - ageMs).toISOString())}, ${age(ageMs)} ago: ${name} knows no leader`
    note(`${style.paint('busy', 'old:')} ${asOf}. Running pods keep running. try: tutti status\n`)
  }
}
