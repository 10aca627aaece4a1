/** Watches the change log at the reader's own pace: first the retained changes, then new ones as they are applied. */
import type { ChangeLog, EntryChanges } from '../../../scheduler/index.ts'
import { createNotifier } from '../../async/stream.ts'

export type WatchOptions = {
  /**
   * The first log index to return; 0 means the oldest retained one. The watch waits for an index in the future. To
   * follow a list that was read at index N, pass N + 1.
   */
  readonly fromIndex: number
  /** If true, waits for new changes until `signal` aborts. Otherwise the watch ends at the current index. */
  readonly follow: boolean
  readonly signal: AbortSignal
}

/**
 * Reports that the changes from `fromIndex` up to the next item are no longer retained. The reader must read the state
 * again, or respond with 410 Gone if its API has that.
 */
export type Gap = { readonly type: 'gap'; readonly fromIndex: number }

/** The batch size, which bounds the entries held in memory for a slow reader. */
const ENTRIES_READ_MAX = 100

/** The part of `Consensus` that a watch reads. */
export type ChangeSource = {
  state(): { readonly index: number }
  changes(): ChangeLog
  subscribe(listener: () => void): () => void
}

/** `itemsOf` maps each log entry that changed rows to the items that the reader gets. */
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
      // The log was rewound, because the cluster was recovered from another node. Changes that the reader saw past that
      // point are lost.
      const isRewound = log !== before && log.firstIndex <= seenIndex
      if (isRewound || nextIndex < log.firstIndex) {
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
