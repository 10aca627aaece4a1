/** The interface to backup targets, for the code that backs up and restores volumes and the cluster's state. */
import type { RepositoryLocation } from '../records.ts'
import type { ResticVersion, RunOptions } from '../restic/run.ts'
import type { TargetSettings } from './settings.ts'

export type Repository = {
  readonly location: RepositoryLocation
  /** Tells the user why backups here are less safe than they seem, as in a cluster of one node. */
  readonly warnings: readonly string[]
  /**
   * Pass it as `--host` to `backup` and `forget`. It changes when the cluster is restored, so a restored cluster never
   * prunes the backups from before the disaster.
   */
  readonly host: string
  readonly version: ResticVersion
  /**
   * Runs restic on the repository, and returns its output. Removes stale locks. Throws E_NOT_FOUND (no repository),
   * E_BACKUP_FULL, E_BACKUP_PASSWORD, E_BACKUP_DAMAGED, E_BACKUP_LOCKED or E_BACKUP_FAILED.
   */
  run(args: readonly string[], options?: RunOptions): Promise<Buffer>
  /** Never throws. */
  close(): Promise<void>
}

/** A `path` is `cluster` or `volumes/NAMESPACE/NAME`. */
export type Targets = {
  /**
   * Opens the repository for the next backup from this node, and creates it if needed. Without `target`, it is in the
   * default target.
   */
  openForWriting(target: string | undefined, path: string, signal?: AbortSignal): Promise<Repository>
  /** Creates nothing and takes no lock, so it also works on a full or read-only target. */
  openForReading(location: RepositoryLocation, path: string): Promise<Repository>
  /** Opens an existing repository, to remove snapshots. */
  openForChanging(location: RepositoryLocation, path: string): Promise<Repository>
  /**
   * Lists where the repository may be: on the live nodes that have it, and in every S3 and SFTP target. In the latter,
   * `run` throws E_NOT_FOUND if it is not there.
   */
  find(path: string): Promise<readonly RepositoryLocation[]>
  /** Makes the current recovery key open an existing repository, and then removes the replaced ones. */
  updateKeys(location: RepositoryLocation, path: string): Promise<void>
  /** Proves that this node can write to a target with these settings, and that no other cluster uses it. */
  verify(name: string, settings: TargetSettings, signal?: AbortSignal): Promise<void>
}
