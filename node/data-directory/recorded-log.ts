/**
 * Log store wrappers. The main one marks in `node.json` that this disk holds a Raft log, before the first log write is
 * acknowledged. Otherwise a node could acknowledge entries, lose its log, and restart as if it had never acknowledged
 * any.
 */
import type { SavedState } from '../../raft/index.ts'
import type { LogStore } from '../consensus/storage.ts'

/** `record` persists the mark. If it fails, the log write fails too, and the next write retries it. */
export const recordedLog = (store: LogStore, record: () => Promise<void>): LogStore => {
  let isRecorded = false
  let recording: Promise<void> | null = null

  const recordOnce = (): Promise<void> => {
    recording ??= record().then(
      () => {
        isRecorded = true
      },
      thrown => {
        recording = null
        throw thrown
      },
    )
    return recording
  }

  return {
    ...store,
    // The log is written first. After a crash between the two writes, a mark without a log would look like data loss.
    write: write => (isRecorded ? store.write(write) : store.write(write).then(recordOnce)),
  }
}

/** Wraps a store so that its first `load` returns `saved`, which the caller has already read. */
export const startingWith = (saved: SavedState | null, store: LogStore): LogStore => {
  let first: Promise<SavedState | null> | null = Promise.resolve(saved)
  return {
    ...store,
    load() {
      const loaded = first ?? store.load()
      first = null
      return loaded
    },
  }
}
