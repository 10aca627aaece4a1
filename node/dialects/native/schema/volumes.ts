/** The API types for the backups, standby copies, moves and set-aside data of volumes. */
import type { VolumePolicy } from '../../../../scheduler/index.ts'

/** A volume's policy, with the fields of a workload file's mount. Null removes a field. */
export type VolumePolicyRequest = {
  /** The number of copies, including the live one. */
  readonly replicas?: number | string | null
  /** The longest period of writes that an automatic failover may lose, such as `1m`. */
  readonly maxDataLoss?: string | null
  /** The time between two standby copies, such as `15s`. */
  readonly copyEvery?: string | null
  /**
   * A schedule such as `daily`, or a map of `schedule`, `timeZone`, `keep`, `target`, `before`, `after`, `container`
   * and `pause`.
   */
  readonly backup?: string | Readonly<Record<string, unknown>> | null
}

export type VolumeProtectionView = {
  /** Null if the volume has neither scheduled backups nor standby copies. */
  readonly policy: VolumePolicy | null
  /** Null if the volume has neither a schedule nor a backup. */
  readonly backup: {
    /** When the last successful backup was made. Null if there is none yet. */
    readonly at: string | null
    readonly ageMs: number | null
    /** Why the last attempt failed. Null if it succeeded. */
    readonly failure: string | null
    readonly isOverdue: boolean
  } | null
  /** The standby copies. `asOf` and `ageMs` are null until the first copy is complete. */
  readonly copies: readonly {
    readonly node: string
    readonly asOf: string | null
    readonly ageMs: number | null
    /** Why the last attempt to update the copy failed. */
    readonly error: string | null
  }[]
  /** Whether the newest standby copy is older than the policy allows. */
  readonly isStale: boolean
  /** Why there are fewer standby copies than the policy requires. */
  readonly standbyProblem: string | null
  /** A promotion or restore whose files the volume's node has yet to activate. No pod starts until then. */
  readonly pending: { readonly type: 'promote' | 'restore'; readonly error: string | null } | null
  /** Diverged files that nodes have set aside. They are never deleted automatically. */
  readonly setAside: readonly { readonly node: string; readonly label: string; readonly at: string }[]
}

export type VolumeMoveView = {
  readonly name: string
  /** The node that stores the volume. */
  readonly node: string | null
  /** The target of the move. Null if the volume is not moving. */
  readonly to: string | null
  /** The pods run until the phase `switching`. Null if the volume is not moving. */
  readonly phase: 'fetching-images' | 'copying' | 'switching' | null
  /** The bytes that the target has received for this volume. Null if unknown. */
  readonly receivedBytes: number | null
  /** Why the last attempt failed. The move is retried until it is cancelled. */
  readonly error: string | null
}

/** Files that a promotion or restore has replaced. They are never deleted automatically. */
export type SetAsideDataView = {
  readonly volume: string
  readonly node: string
  readonly label: string
  /** When the files were set aside, in RFC 3339 format. */
  readonly at: string
  /** The directory on the node. Null if the node does not respond. */
  readonly path: string | null
}

/** What promoting a standby copy would do. */
export type VolumePromotionView = {
  /** The volumes that are promoted together, because a pod mounts them together. */
  readonly volumes: readonly string[]
  /** The volumes' current node. */
  readonly from: string
  /** The standby. */
  readonly to: string
  readonly copyId: string
  /** The copy has all writes before this time, in RFC 3339 format. */
  readonly asOf: string
  /** The longest period of writes that the copy may lack. */
  readonly lossMs: number
  /** The approximate time until the old pods are fenced. A promotion is rejected until this is 0. */
  readonly fencingMs: number
  /** Why the pods could not run on the standby now, such as `is drained`. Null if they could. */
  readonly obstacle: string | null
  /** Why the promotion requires `force`. Null if it does not. */
  readonly risk: string | null
}
