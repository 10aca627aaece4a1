/** The JSON types for backups and restores of volumes. */
import type { ErrorBody, List } from './api.ts'

export type VolumeBackupView = {
  readonly volume: string
  /** The short id of restic's snapshot. */
  readonly id: string
  /** The instant that the backup shows, in ISO 8601. */
  readonly at: string
  /** The size of the files. Null if it is unknown. */
  readonly bytes: number | null
  readonly target: string
  /** The node that stores the repository, if the target is on a node's disk. */
  readonly node: string | null
  /** Retention removes only scheduled backups. */
  readonly scheduled: boolean
  /** The other volumes that were backed up from the same instant. */
  readonly group: readonly string[]
}

export type VolumeBackupList = List<VolumeBackupView> & {
  /** One message for each repository that could not be read. Its backups are missing from `items`. */
  readonly warnings: readonly string[]
}

export type VolumeBackupRequest = {
  /** The name of a backup target. Defaults to that of the volume's schedule, or else to the cluster's default. */
  readonly target?: string
  /** Leaves out the other volumes that the volume's pod mounts. */
  readonly only?: boolean
  /** Reads the whole repository afterwards, and fails if it is damaged. */
  readonly verify?: boolean
}

export type VolumeRestoreRequest = {
  /** The id of the backup. Defaults to the newest. */
  readonly backup?: string
  /** Searches only this backup target. */
  readonly target?: string
  /** The name of a new volume. By default, the volume is restored in place. */
  readonly as?: string
  /** The node that receives the files. Defaults to the volume's node. */
  readonly on?: string
  /** Confirms that no pod writes to the volume on its unreachable node. */
  readonly force?: boolean
  /** Also restores the other volumes of the backup's group, in place. */
  readonly group?: boolean
  /** Restores only this volume in place, although the backup has a group. */
  readonly only?: boolean
}

export type VolumeProgressLine = {
  readonly type: 'progress'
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
  /** Null in phases that have no measure. */
  readonly doneBytes: number | null
  readonly totalBytes: number | null
}

/** A stream has progress lines, and ends with one `done` or `error` line. */
export type VolumeJobLine<Item> =
  | VolumeProgressLine
  | { readonly type: 'done'; readonly items: readonly Item[] }
  | { readonly type: 'error'; readonly error: ErrorBody['error'] }

export type CreatedBackupView = VolumeBackupView & {
  /** What the backup added to the repository, before compression. */
  readonly addedBytes: number
  /** How long the pods were paused. */
  readonly pausedMs: number
  /** Why the backup is less safe than it seems, such as a target on the volume's own node. */
  readonly warnings: readonly string[]
}

export type RestoredVolumeView = {
  readonly volume: string
  readonly node: string
  readonly backup: VolumeBackupView
  /** Whether the volume existed. If so, its previous files are set aside. */
  readonly replaced: boolean
}
