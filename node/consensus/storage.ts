/**
 * Interfaces for durable storage: `LogStore` for the log and hard state, `SnapshotStore` for snapshots. They are
 * implemented by SQLite with files beside it, and by a virtual disk in the simulation.
 */
import { epochOf, type Persist, type SavedState, type SnapshotMetadata } from '../../raft/index.ts'

/** One atomic write. The parts take effect in the order of the fields of `Persist`. */
export type LogWrite = Omit<Persist, 'sequence'>

/**
 * Failures: E_DISK_FULL (nothing was written, `load` makes the store usable again), E_DISK_FAILED (never retried: after
 * a failed fsync, the content of the disk is unknown), E_DISK_DAMAGED, E_CONFLICT (another process uses the files).
 */
export type LogStore = {
  /**
   * Reads everything written so far, including queued writes, and verifies checksums. Returns null if nothing was ever
   * written. A torn write at the end that was never acknowledged is truncated. Any other corruption throws
   * E_DISK_DAMAGED.
   */
  load(): Promise<SavedState | null>
  /**
   * Resolves once the write is durable. Writes are carried out in order, and several may share one fsync. After a
   * failure, all later writes fail until `load` succeeds.
   */
  write(write: LogWrite): Promise<void>
  /** Completes the queued writes, then closes the store. Later calls fail. Idempotent. */
  close(): Promise<void>
}

export type StoredSnapshot = { readonly meta: SnapshotMetadata; readonly data: Uint8Array }

export type SnapshotBytes = { readonly data: Uint8Array; readonly isLast: boolean }

/** Reads one snapshot in chunks. The snapshot stays readable after newer ones have replaced it. */
export type SnapshotReader = {
  /** Reads at most `bytesMax` bytes from `offset`, and may return fewer. Rejects if the data is corrupt. */
  read(offset: number, bytesMax: number): Promise<SnapshotBytes>
  close(): Promise<void>
}

export type SnapshotStore = {
  /** The intact snapshots, newest first, at most SNAPSHOTS_KEPT. Damaged ones are skipped and logged. */
  load(): Promise<readonly StoredSnapshot[]>
  /** Atomic: writes a temporary file, syncs it, renames it and syncs the directory. Keeps the newest SNAPSHOTS_KEPT. */
  save(snapshot: StoredSnapshot): Promise<void>
  /** Null if the snapshot is gone or its header is damaged. */
  open(meta: SnapshotMetadata): Promise<SnapshotReader | null>
}

/**
 * The newest snapshot is retained, and one fallback in case it is damaged. The log retains the entries since the
 * fallback.
 */
export const SNAPSHOTS_KEPT = 2

/** Sorts snapshots newest first. The epoch takes precedence over the index. */
export const byAge = (left: SnapshotMetadata, right: SnapshotMetadata): number =>
  epochOf(right.configuration).number - epochOf(left.configuration).number ||
  right.index - left.index ||
  right.term - left.term
