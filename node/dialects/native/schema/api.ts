/**
 * The native API's core JSON types, shared with the CLI. Importing this file loads no other module. `endpoints/` lists
 * the routes, and cli/docs/reference/api.md explains what they share.
 */
import type {
  Candidate,
  ContainerStatus,
  Health,
  PodPort,
  PodState,
  RunState,
  WorkloadSpec,
} from '../../../../scheduler/index.ts'
import type { ErrorCode } from '../../../diagnostics/errors.ts'
import type { UpdateView } from './updates.ts'
import type { VolumeProtectionView } from './volumes.ts'

export type * from './cluster.ts'

export const API_VERSION = 'tutti/v1'

/** Which node responded, and how fresh its state was. */
export type ListMeta = {
  readonly node: string
  /** The index of the last Raft log entry that the node had applied. */
  readonly index: number
  readonly term: number
  /** How stale the state may be. Null if the node has never heard from a leader. */
  readonly ageMs: number | null
}
export type List<Item> = {
  readonly apiVersion: typeof API_VERSION
  readonly items: readonly Item[]
  readonly meta: ListMeta
}

export type ErrorBody = {
  readonly apiVersion: typeof API_VERSION
  readonly error: {
    readonly code: ErrorCode
    readonly message: string
    readonly why?: string
    readonly try?: string
    readonly facts: Readonly<Record<string, string | number | boolean | null>>
  }
}

export type PodView = {
  /** Null for a slot (a replica position, such as `web.2`) that is still pending. */
  readonly id: string | null
  /** The workload and slot, such as `web.2`. */
  readonly name: string
  readonly workload: string
  readonly slot: number
  /** Node name, null while pending. */
  readonly node: string | null
  readonly address: string | null
  readonly state: PodState | 'pending'
  readonly health: Health
  readonly restarts: number
  readonly reason: string | null
  readonly generation: number
  readonly ports: readonly PodPort[]
  readonly containers: readonly ContainerStatus[]
  readonly ageMs: number
  /** Consecutive failed starts and crashes since the last stable run. Older nodes omit it. */
  readonly failures?: number
  /** Whether the pod is crash-looping and the cluster no longer expects it to recover. Older nodes omit it. */
  readonly isGivenUp?: boolean
  /** Whether the pod has the desired version and is on an eligible node. Older nodes omit it. */
  readonly isAsWanted?: boolean
  /** The pod's cluster-wide IP address. Null if it has only host ports. Older nodes omit it. */
  readonly ownAddress?: string | null
  /** Set if a live pod's node is dead. `state` is then the last state that the node reported. */
  readonly isNodeDead?: true
  /** Set if a live pod has been told to stop. It stays `running` while it finishes its connections. */
  readonly isStopping?: true
  /** Set if the pod's health is still `starting` after the time that its readiness check allows. */
  readonly isOverdue?: true
}

export type WorkloadView = {
  readonly name: string
  readonly kind: string
  /** The desired number of pods: the number of matching nodes for `global`, and 0 for a stopped workload. */
  readonly wanted: number
  readonly running: number
  readonly healthy: number
  /** Desired slots that stay empty, because their pods failed and the restart policy allows no replacement. */
  readonly failed: number
  readonly stopped: boolean
  readonly generation: number
  /** All desired pods of the current generation are healthy or have succeeded, and no other pod remains. */
  readonly isConverged: boolean
  readonly pending: readonly { readonly slot: number; readonly reason: string }[]
  readonly spec: WorkloadSpec
  readonly modifiedIndex: number
  /**
   * How much longer the newest pods of an update must stay ready (`minReady`). Null if no pod is in that period. Older
   * nodes omit it.
   */
  readonly watchMs?: number | null
  /** The number of live pods with more than one consecutive failed start or crash. Older nodes omit it. */
  readonly failing?: number
  /** The generation that a rollback would restore. Null if none is known. Older nodes omit it. */
  readonly previous?: number | null
  /** The workload is scaled to zero until the next connection to its service. Older nodes omit it. */
  readonly isAsleep?: boolean
  /** Updates replace no pods until a client resumes the workload. Older nodes omit it. */
  readonly isPaused?: boolean
  /** The latest update. Null if there was none. Older nodes omit it. */
  readonly update?: UpdateView | null
  /** Null unless the workload is a job template. Older nodes omit it. */
  readonly template?: TemplateView | null
  /** Null unless the workload is a batch that has started. Older nodes omit it. */
  readonly batch?: BatchView | null
  /**
   * The number of live pods that are not ready or have failed recently, by their condition (conditions.ts). Absent if
   * there is none, and on older nodes.
   */
  readonly podConditions?: Readonly<Record<string, number>>
  /** Set while the pending slots wait for another workload. */
  readonly isBlocked?: true
}

export type BatchView = {
  /** A batch fails at its deadline, or when all slots have finished and one of them has exhausted its retries. */
  readonly state: 'running' | 'succeeded' | 'failed'
  /** The number of slots that have succeeded. */
  readonly succeeded: number
  readonly startedAtMs: number
  readonly endedAtMs: number | null
  /** Why the batch failed. */
  readonly reason: string | null
}

/** The status of a job template: a workload with a schedule or parameters, which creates runs instead of pods. */
export type TemplateView = {
  /** `suspended`: the schedule is paused. `manual`: there is no schedule, so only clients start runs. */
  readonly state: 'scheduled' | 'suspended' | 'manual'
  /** Null if no run is scheduled for a specific time. */
  readonly nextRunAt: string | null
  /** The most recently started run. Null if there was none. */
  readonly lastRun: { readonly name: string; readonly state: RunState } | null
}

export type EventView = {
  readonly index: number
  readonly at: string
  readonly subject: string
  readonly verb: string
  readonly text: string
}
/** One log line. */
export type { PodLogLine as LogView } from '../../../api/operations/pod-logs.ts'

export type ApplyRequest = {
  /** The content of a workload file, so defaults may be omitted. It is validated strictly. */
  readonly spec: unknown
  /**
   * Optimistic locking: the write fails with E_CONFLICT if the workload has changed since it had this `modifiedIndex`.
   * 0 requires a new workload.
   */
  readonly checkIndex?: number
  /** Returns the changes and the planned placement without writing anything. */
  readonly dryRun?: boolean
}
export type VolumeView = VolumeProtectionView & {
  readonly name: string
  /** The node that stores the volume. Null if its first pod has yet to be placed, or each node has its own copy. */
  readonly node: string | null
  /** The node that is currently copying the files. */
  readonly movingTo: string | null
  readonly shared: boolean
  /** A volume plugin, or `local` for a mount such as NFS. Absent for a volume on a node's disk. */
  readonly driver?: string
  /** The driver's options, without credentials. */
  readonly options?: Readonly<Record<string, string>>
  /** Set if only one node at a time mounts the shared storage. */
  readonly exclusive?: boolean
  /** Null if the size is unknown. */
  readonly bytes: number | null
  /** The live pods that use the volume, such as `web.2`. */
  readonly users: readonly string[]
}

export type WriteResult = {
  readonly apiVersion: typeof API_VERSION
  readonly index: number
  readonly changed: boolean
  readonly message: string
  /** For a dry run: each field that would change, with its values unless they may be secret. Older nodes omit it. */
  readonly differences?: readonly string[]
  /** The planned placement, for a dry run of a workload. Older nodes omit it. */
  readonly placement?: {
    /** The nodes on which the first pods would start. */
    readonly nodes: readonly string[]
    /**
     * Whether pods get their own IP addresses on all nodes that run images, so that service discovery by name works.
     */
    readonly hasPodAddresses: boolean
  }
}

/** The lines of a backup, and the response to a member that has lost its Raft log. */
export type { BackupHead, BackupLine, Readmission } from '../../../api/operations/recovery/backup.ts'

export type RecoveryResult = WriteResult & {
  /** Where the node saved a copy of its data from before the recovery. Older nodes omit it. */
  readonly backupPath?: string | null
  /** An alias of `backupPath` for older clients. */
  readonly keptIn: string | null
}

export type ExplainView = {
  readonly target: string
  /** The human-readable explanation, in reading order. */
  readonly sentences: readonly string[]
  readonly decisions: readonly {
    readonly pod: string
    readonly podId: string
    readonly node: string
    readonly state: string
    readonly cause: string
    readonly at: string
    readonly index: number
    readonly strategy: string
    readonly consideredCount: number
    readonly candidates: readonly Candidate[]
  }[]
}

/** A finding of `tutti doctor`. */
export type { Diagnosis as DoctorView } from '../../../api/operations/doctor/diagnosis.ts'
