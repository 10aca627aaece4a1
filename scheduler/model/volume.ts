/** Persistent volumes: storage that outlives the pods that use it. */
import type { NodeId } from './node.ts'

export type Volume = {
  readonly type: 'volume'
  /**
   * The node that holds the data, and on which the volume's pods must therefore run. Null if the volume is not bound
   * yet, or is shared.
   */
  readonly node: NodeId | null
  /**
   * During a migration: the node that is copying the data from `node`. No pod may use the volume until the copy is
   * complete.
   */
  readonly movingTo?: NodeId
  readonly bytes?: number
  /** A volume plugin of the container engine. Defaults to its `local` driver. */
  readonly driver?: string
  /** The driver's options. Credentials are redacted, except in volumes that were created before protocol 5. */
  readonly options?: Readonly<Record<string, string>>
  /** The options with their credentials as JSON, encrypted like a secret. Absent if `options` is complete. */
  readonly sealedOptions?: string
  /** For a shared volume: only one node may mount it at a time, and its pods have a lease. */
  readonly exclusive?: true
  /** The PersistentVolume that provides the storage. */
  readonly persistentVolume?: string
  /**
   * Set while a claim waits for a PersistentVolume. Its containers wait too. `reserved` accepts only a PersistentVolume
   * that names the claim.
   */
  readonly unbound?: 'any' | 'reserved'
  /** If set, pods on several nodes may write to the volume concurrently. */
  readonly shared?: true
  /** Backups and standby copies. Absent if the volume has neither. */
  readonly policy?: VolumePolicy
}

/** What users request for the protection of a volume. */
export type VolumePolicy = {
  readonly backup?: BackupPolicy
  /** The number of copies, including the live one. Defaults to 1. */
  readonly replicas?: number
  /** The interval between standby copies. Defaults to COPY_EVERY_MS_DEFAULT. */
  readonly copyEveryMs?: number
  /** The longest period of writes that an automatic failover may lose. If absent, only a user promotes a copy. */
  readonly maxDataLossMs?: number
}

export type BackupPolicy = {
  /** A cron expression. */
  readonly schedule: string
  readonly timeZone?: string
  /** The name of a backup target. Defaults to the cluster's default target. */
  readonly target?: string
  readonly keep: BackupRetention
  /** Hooks: commands that run in the pod before and after the files are captured. */
  readonly before?: readonly string[]
  readonly after?: readonly string[]
  /** The container in which the hooks run. */
  readonly container?: string
  /** If set, the pod is not paused while the files are captured. */
  readonly pause?: false
}

/** How many backups are retained for each period, as in `restic forget`. */
export type BackupRetention = {
  readonly last?: number
  readonly hourly?: number
  readonly daily?: number
  readonly weekly?: number
  readonly monthly?: number
  readonly yearly?: number
}

/** The policy that a workload declares for a volume of its namespace. `volume` and `perSlot` match one of its mounts. */
export type DeclaredVolumePolicy = {
  readonly volume: string
  readonly perSlot?: true
  readonly policy: VolumePolicy
}

/** What Tutti records about a volume. Only `volume/…` commands write it (state/volume-commands.ts). */
export type VolumeStatus = {
  /** Rises whenever the lineage of the data breaks: at a promotion, its reversal, and a restore in place. */
  readonly epoch: number
  readonly standbys: readonly Standby[]
  /** Why the leader found fewer standbys than the policy requires. */
  readonly standbyProblem?: string
  /** Set by the leader while the newest standby copy is older than the policy allows. */
  readonly isStale?: true
  /** While set, no pod that mounts the volume is placed. The volume's node must first activate the new files. */
  readonly pending?: PendingActivation
  readonly move?: VolumeMove
  readonly backup?: BackupStatus
  /**
   * Nodes that may still have live files of an earlier epoch. Each must set them aside and report that. Until then it
   * becomes neither a standby nor the volume's node.
   */
  readonly formerOwners?: readonly NodeId[]
  /** Diverged files that nodes have set aside, oldest first. They are never deleted automatically. */
  readonly setAside?: readonly SetAside[]
}

/** A consistent copy. All volumes of a group have the same `id`. It holds every write that was made before `asOfMs`. */
export type VolumeCopy = { readonly id: string; readonly asOfMs: number }

/** A node that the leader has chosen to keep a copy. */
export type Standby = {
  readonly node: NodeId
  /** The copy that is complete and durable on the node. */
  readonly copy?: VolumeCopy
  /** Why the last attempt failed, and since when attempts have been failing. `copy` is still valid. */
  readonly error?: string
  readonly failingSinceMs?: number
}

export type PendingActivation = {
  /**
   * The node whose live files were the last that a pod could use. It must not touch them until the activation is
   * reported, because a promotion may be reversed. Null if the volume had no node.
   */
  readonly from: NodeId | null
  /** When the last writer on `from` had certainly stopped. */
  readonly writtenUntilMs: number
  /** Why the last attempt to activate the files failed. */
  readonly error?: string
} & (
  | { readonly type: 'promote'; readonly copyId: string; readonly asOfMs: number }
  | { readonly type: 'restore'; readonly id: string }
)

/**
 * A move with pre-copy. Pods keep running until the target reports that it is ready, which sets `movingTo`. The record
 * is removed when the move completes or is cancelled.
 */
export type VolumeMove = {
  readonly to: NodeId
  /** The log index at which the move began. It identifies the move, and is the same for all volumes that move together. */
  readonly id: number
  readonly sinceMs: number
  readonly error?: string
  /** When the final transfer first failed. */
  readonly failingSinceMs?: number
}

export type BackupStatus = {
  /** When the schedule was set, or else when the first backup was reported. */
  readonly sinceMs: number
  readonly last?: {
    readonly id: string
    readonly atMs: number
    readonly bytes: number
    readonly addedBytes: number
  }
  /** The last attempt, if it failed. */
  readonly failure?: { readonly atMs: number; readonly code: string; readonly message: string }
  /** Set by the leader while a scheduled backup is overdue. */
  readonly isOverdue?: true
  /** Where the volume's backups are, most recently used first. */
  readonly repositories: readonly BackupRepository[]
}

/** `node` stores the repository, if the target is a node of the cluster. */
export type BackupRepository = { readonly target: string; readonly node?: NodeId }

export type SetAside = { readonly node: NodeId; readonly label: string; readonly atMs: number }
