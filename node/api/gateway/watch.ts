/** Reads the log of row changes at the reader's own pace: first those that are kept, then new ones as they come. */
import type { ChangeLog, EntryChanges } from '../../../scheduler/index.ts'
import { createNotifier } from '../../async/stream.ts'

export type WatchOptions = {
  /**
   * The first index to return; 0: the oldest that is kept. An index in the future is waited for. A list that was read at
   * index N is followed from N + 1 on.
   */
  readonly fromIndex: number
  /** Wait for later changes until `signal` aborts. Otherwise it ends at the present index. */
  readonly follow: boolean
  readonly signal: AbortSignal
}

/**
 * Changes from `fromIndex` on, and before the next item, are no longer kept. The reader must read the state again, or
 * answer 410 Gone where its API has that.
 */
export type Gap = { readonly type: 'gap'; readonly fromIndex: number }

/** So many entries are held for a reader, however slow it is. */
const ENTRIES_READ_MAX = 100

/** The part of `Consensus` that a watch reads. */
export type ChangeSource = {
  state(): { readonly index: number }
  changes(): ChangeLog
  subscribe(listener: () => void): () => void
}

/** `itemsOf` makes the reader's items from each entry that changed rows. */
export async function* watchEntries<Item>(
  source: ChangeSource,
  { fromIndex, follow, signal }: WatchOptions,
  itemsOf: (entry: EntryChanges) => Iterable<Item>,
): AsyncGenerator<Item | Gap> {
  const notifier = createNotifier()
  const unsubscribe = source.subscribe(notifier.notify)
  signal.addEventListener('abort', notifier.notify)
  const lastIndex = follow ? Number.POSITIVE_INFINITY : source.state().index
  let log = source.changes()
  let seenIndex = 0
  let nextIndex = fromIndex === 0 ? log.firstIndex : fromIndex
  try {
    while (!signal.aborted) {
      const notified = notifier.next()
      const before = log
      log = source.changes()
      // The cluster was recovered without this node: what the reader saw beyond that has not happened.
      const isTakenBack = log !== before && log.firstIndex <= seenIndex
      if (isTakenBack || nextIndex < log.firstIndex) {
        const missingIndex = Math.min(nextIndex, log.firstIndex)
        nextIndex = log.firstIndex
        seenIndex = source.state().index
        yield { type: 'gap', fromIndex: missingIndex }
        continue
      }
      seenIndex = source.state().index
      const entries = log.from(nextIndex, ENTRIES_READ_MAX)
      for (const entry of entries) {
        if (entry.index > lastIndex) return
        for (const item of itemsOf(entry)) {
          if (signal.aborted) return
          yield item
        }
        nextIndex = entry.index + 1
      }
      if (entries.length > 0) continue
      if (!follow) return
      nextIndex = Math.max(nextIndex, seenIndex + 1)
      await notified
    }
  } finally {
    unsubscribe()
    signal.removeEventListener('abort', notifier.notify)
  }
}
