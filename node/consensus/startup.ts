/** Chooses the snapshot to start from, given the log and the snapshot files. */
import {
  bootstrapState,
  compareEpochs,
  epochOf,
  joinerState,
  recoveredState,
  type SavedState,
} from '../../raft/index.ts'
import { damageFailure } from '../files/disk-damage.ts'
import type { LogStore, LogWrite, SnapshotStore, StoredSnapshot } from './storage.ts'

export type Startup = {
  readonly saved: SavedState
  /** The content of `saved.snapshot`. Null if the state machine starts empty. */
  readonly snapshot: StoredSnapshot | null
}

export type Choice = Startup & {
  /** True if the snapshot supersedes the stored log. Its installation must then be completed on disk first. */
  readonly mustReset: boolean
}

/**
 * Reads the disk. With an empty disk, the node creates a cluster if `bootstrap` is set, and waits to join one
 * otherwise. The first state is durable when this resolves. Throws E_DISK_DAMAGED if no intact snapshot fits the log.
 */
export const loadStartup = async (options: {
  readonly id: string
  readonly bootstrap: boolean
  readonly logStore: LogStore
  readonly snapshotStore: SnapshotStore
  /** True after the disk was full. A write must then succeed before the node continues. */
  readonly mustWrite: boolean
}): Promise<Startup> => {
  const stored = await options.logStore.load()
  if (stored !== null) {
    const { saved, snapshot, mustReset } = chooseStart(stored, await options.snapshotStore.load())
    const { hardState } = saved
    if (mustReset) await options.logStore.write({ ...NOTHING, hardState, snapshot: saved.snapshot })
    else if (options.mustWrite) await options.logStore.write({ ...NOTHING, hardState })
    return { saved, snapshot }
  }
  if (!options.bootstrap) return { saved: joinerState(), snapshot: null }
  const saved = bootstrapState(options.id)
  await options.logStore.write({ ...NOTHING, hardState: saved.hardState, entries: saved.entries })
  return { saved, snapshot: null }
}

const NOTHING: LogWrite = { hardState: null, snapshot: null, truncateFrom: null, entries: [], compact: null }

/**
 * Chooses the newest intact snapshot file. Compared with the snapshot that the log records, the file may be:
 * - Newer: it was saved just before a crash. If the log holds its last entry with the same term, the log continues
 *   after it. Otherwise it came from the leader and replaces the log.
 * - Older: the recorded snapshot is damaged. The older one is usable if the log reaches back to it. A log that starts
 *   at entry 1 needs no snapshot.
 * - From a newer epoch: a crash interrupted a cluster recovery, which is now completed.
 * - From an older epoch: it predates a recovery, and is ignored.
 */
export const chooseStart = (stored: SavedState, all: readonly StoredSnapshot[]): Choice => {
  const orderOf = ({ meta }: StoredSnapshot) =>
    compareEpochs(epochOf(meta.configuration), epochOf(stored.snapshot?.configuration))
  const recovered = all.find(one => orderOf(one) === 'newer')
  if (recovered !== undefined)
    return {
      saved: recoveredState(recovered.meta, stored.hardState.term),
      snapshot: recovered,
      mustReset: true,
    }
  const snapshots = all.filter(one => orderOf(one) === 'same')
  const recordedIndex = stored.snapshot?.index ?? 0
  const firstIndex = stored.entries[0]?.index ?? recordedIndex + 1
  const newest = snapshots[0]
  if (newest !== undefined && newest.meta.index > recordedIndex && !holds(stored, newest))
    return { saved: installed(stored, newest), snapshot: newest, mustReset: true }
  const found =
    snapshots.find(({ meta }) => meta.index >= recordedIndex || firstIndex <= meta.index + 1) ?? null
  if (found === null && recordedIndex > 0 && firstIndex > 1)
    throw damageFailure(
      `the snapshot of entry ${recordedIndex} is missing or damaged, and the log begins with entry ${firstIndex}`,
      'the state between them cannot be rebuilt from this disk',
    )
  const commit = Math.max(stored.hardState.commit, recordedIndex, found?.meta.index ?? 0)
  const saved = {
    hardState: { ...stored.hardState, commit },
    // A node that has entered a new epoch but has no entries yet keeps its placeholder snapshot, which records only the
    // epoch.
    snapshot: found?.meta ?? (recordedIndex === 0 ? stored.snapshot : null),
    entries: stored.entries,
  }
  return { saved, snapshot: found, mustReset: false }
}

const holds = (stored: SavedState, { meta }: StoredSnapshot): boolean =>
  stored.entries.some(entry => entry.index === meta.index && entry.term === meta.term)

/**
 * The saved state after installing a snapshot. If the snapshot's term is newer, the node adopts that term and clears
 * its vote.
 */
const installed = ({ hardState }: SavedState, { meta }: StoredSnapshot): SavedState => ({
  hardState: {
    term: Math.max(hardState.term, meta.term),
    vote: meta.term > hardState.term ? null : hardState.vote,
    commit: meta.index,
  },
  snapshot: meta,
  entries: [],
})
