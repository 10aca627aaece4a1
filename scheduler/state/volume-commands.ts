/**
 * The log commands that change the status of volumes (protocol 5). A command with `volumes` changes all of them or
 * none, and all must be on the same node.
 */
import type { NodeId } from '../model/node.ts'
import type { BackupRepository, BackupStatus, VolumeCopy } from '../model/volume.ts'

/**
 * A compare-and-set guard: the volume as the sender saw it (`volumeRefOf`). The command is rejected if the volume was
 * recreated, or has another node or epoch.
 */
export type VolumeRef = {
  readonly name: string
  readonly createdIndex: number
  readonly owner: NodeId | null
  readonly epoch: number
}

type Guarded = { readonly volumes: readonly VolumeRef[] }

/** For facts that remain true when the volume changes its node or epoch. */
type Identified = { readonly name: string; readonly createdIndex: number }

export type VolumeCommand =
  /** Sent by the leader. A node that stays in the list keeps its copy. */
  | (Guarded & {
      readonly type: 'volume/SetStandbys'
      readonly standbys: readonly NodeId[]
      readonly problem?: string
    })
  /** Sent by the leader when copies become stale or a backup overdue, and when that ends. */
  | (Identified & { readonly type: 'volume/Alert'; readonly isStale: boolean; readonly isOverdue: boolean })
  /**
   * Sent by the standby `node`, with `copy` or `error`. A copy must be newer than the recorded one, or equal to it. The
   * standby must retain the recorded copy until this command is committed, because that copy may be promoted instead.
   */
  | (Guarded & {
      readonly type: 'volume/ReportCopy'
      readonly node: NodeId
      readonly copy?: VolumeCopy
      readonly error?: string
    })
  /**
   * Makes the standby `to` the node of a whole group. The pods on an unreachable node must be fenced. `isForced`
   * confirms that pods without a lease have stopped, or that a node which is alive should be replaced.
   */
  | (Guarded & {
      readonly type: 'volume/Promote'
      readonly to: NodeId
      readonly copyId: string
      readonly isForced?: boolean
      /** Set by the leader. The loss must then be within `maxDataLossMs`. */
      readonly isAutomatic?: true
    })
  /** Sent by the leader. Returns volumes to their previous node, if their promoted copy could not be activated. */
  | (Guarded & { readonly type: 'volume/Revert' })
  /**
   * Replaces the volumes' files with those that `node` has restored beside them, and stops their pods. Fencing is as in
   * `volume/Promote`. A reference with `createdIndex` 0 creates the volume.
   */
  | (Guarded & {
      readonly type: 'volume/Restore'
      readonly id: string
      readonly node: NodeId
      readonly isForced?: boolean
    })
  /** Sent by the volumes' node when it has activated the pending files, or with `error` when it could not. */
  | (Guarded & { readonly type: 'volume/Activated'; readonly node: NodeId; readonly error?: string })
  /** Begins a move with pre-copy, which replaces any earlier move. Null cancels a move. */
  | (Guarded & { readonly type: 'volume/Move'; readonly to: NodeId | null })
  /**
   * Sent by the target of the move `id`. `ready` sets `movingTo`, which stops the pods. `done` makes the target the
   * volumes' node. `failed` records `error`, and cancels a move whose final transfer has been failing for a minute.
   */
  | (Guarded & {
      readonly type: 'volume/ReportMove'
      readonly node: NodeId
      readonly id: number
      readonly step: 'ready' | 'done' | 'failed'
      readonly error?: string
    })
  /** Records the result of a backup, or where backups are stored. `last` clears the recorded failure. */
  | (Identified &
      Pick<BackupStatus, 'last' | 'failure'> & {
        readonly type: 'volume/BackedUp'
        readonly node: NodeId
        readonly repository?: BackupRepository
      })
  /**
   * Records the label of files that `node` has set aside (`added`) or deleted (`removed`). `clearedEpoch` states that
   * the node, a former owner, has no live files left as of that epoch.
   */
  | (Identified & {
      readonly type: 'volume/ReportAside'
      readonly node: NodeId
      readonly added?: string
      readonly removed?: string
      readonly clearedEpoch?: number
    })
