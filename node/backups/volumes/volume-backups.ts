/**
 * The interface to backups of volumes. Each volume has its own restic repository on a target. The volume's node captures
 * the files and uploads them (`back-up.ts`), on request or on a schedule (`schedule.ts`). A restore runs on the node that
 * receives the files: it downloads and verifies them beside the live files, and only then commits (`restore.ts`).
 * Callers check access. Every method throws a Failure.
 */
import type { Author } from '../../../scheduler/index.ts'
import type { RepositoryLocation } from '../records.ts'

export type Backup = {
  readonly volume: string
  /** The full id of restic's snapshot. */
  readonly snapshot: string
  /** The instant of the capture. It is the same for all backups of a group. */
  readonly atMs: number
  readonly bytes: number | null
  /** The disk space of the files, which does not include the holes of sparse files. */
  readonly diskBytes?: number | null
  readonly isScheduled: boolean
  /** The other volumes of the same capture. */
  readonly group: readonly string[]
  readonly location: RepositoryLocation
}

export type CreatedBackup = Backup & {
  readonly addedBytes: number
  readonly pausedMs: number
  readonly warnings: readonly string[]
}

export type Progress = {
  readonly volume: string
  readonly phase:
    | 'waiting'
    | 'before'
    | 'capture'
    | 'after'
    | 'upload'
    | 'search'
    | 'download'
    | 'verify'
    | 'activate'
  readonly doneBytes?: number
  readonly totalBytes?: number | null
}

export type Report = (progress: Progress) => void

export type BackupOrder = {
  /** Volumes of this node. They are captured at one instant. */
  readonly names: readonly string[]
  /** Overrides the targets of the volumes' policies. */
  readonly target: string | null
  readonly isScheduled: boolean
  /** Whether to read the whole repository afterwards. */
  readonly isVerified: boolean
}

export type BackupQuery = {
  readonly name: string
  readonly target: string | null
  readonly signal: AbortSignal
}

export type RestoreOrder = {
  /** `from` is the volume of the backup, and `name` the volume that receives its files. */
  readonly volumes: readonly { readonly name: string; readonly from: Backup }[]
  /** Whether existing volumes may be replaced. */
  readonly isInPlace: boolean
  readonly isForced: boolean
  readonly by?: Author
  /** Cancels the restore until it is committed. Afterwards it ends only the wait. */
  readonly signal: AbortSignal
}

export type VolumeBackups = {
  /** Lists backups, newest first. `failures` has one entry for each repository that could not be read. */
  list(
    query: BackupQuery,
  ): Promise<{ readonly backups: readonly Backup[]; readonly failures: readonly Error[] }>
  backUp(order: BackupOrder, report: Report): Promise<readonly CreatedBackup[]>
  /** Restores to this node. Resolves when the files are live. */
  restore(order: RestoreOrder, report: Report): Promise<void>
  /** Restores the newest backup to this node, if the volume's node has left the cluster. */
  restoreLatest(name: string, signal: AbortSignal): Promise<void>
  remove(backup: Backup): Promise<void>
}

/** The id that users see. Restic accepts it too. */
export const shortIdOf = ({ snapshot }: Pick<Backup, 'snapshot'>): string => snapshot.slice(0, 8)
