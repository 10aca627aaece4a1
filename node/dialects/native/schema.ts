/**
 * The native API's shapes, shared with the CLI. Types only: importing this file costs nothing at run time.
 * Every GET but events and logs answers a List `{ apiVersion, items, meta }` (status, raft, digest, version, explain
 * and one workload: a list of one), every error `{ apiVersion, error }` with the status of node/diagnostics/errors.ts.
 *
 *   GET    /tutti/v1/status | nodes | pods | workloads | members | raft | actors | tokens | doctor | version
 *   GET    /tutti/v1/digest                     DigestView; walks the whole state, so for comparing nodes, not for polling
 *   GET    /tutti/v1/workloads/:name            one workload with its spec
 *   GET    /tutti/v1/pods?workload=NAME&all=1   one row per wanted slot and live pod; `all` adds the ended pods still kept
 *   GET    /tutti/v1/explain/:target            workload, slot (web.2), pod id or node name
 *   GET    /tutti/v1/events?from=N&follow=1     JSON lines of EventView; follow keeps the response open
 *   GET    /tutti/v1/logs/:target?follow=1&tail=N&container=C   JSON lines of LogView; merged over the pods of a workload
 *   GET    /tutti/v1/logs/:target/previous?tail=N&container=C   the same of the last run of each pod that has ended
 *   POST   /tutti/v1/exec/:target and others    work in containers: sessions/schema.ts
 *   GET    /tutti/v1/stats | stats/nodes        what is used now: stats/schema.ts
 *   GET    /tutti/v1/configs | secrets and others: schema-configs.ts
 *   GET    /tutti/v1/services and others        services/schema.ts
 *   GET    /tutti/v1/images                     images/schema.ts
 *   GET    /tutti/v1/names                      names/schema.ts
 *   POST   /tutti/v1/workloads                  ApplyRequest → WriteResult
 *   POST   /tutti/v1/workloads/:name/scale      { count } → WriteResult
 *   POST   /tutti/v1/workloads/:name/stop | restart          → WriteResult
 *   POST   /tutti/v1/workloads/:name/rollback   { version?: number } back to that generation, or to the last that ran well → WriteResult
 *   GET    /tutti/v1/workloads/:name/history and others     updates/schema.ts
 *   POST   /tutti/v1/workloads/:name/run, GET …/runs         schedules/schema.ts
 *   DELETE /tutti/v1/workloads/:name            → WriteResult
 *   POST   /tutti/v1/nodes/:name/drain          { withinMs?: when its machine is gone } → WriteResult
 *   POST   /tutti/v1/nodes/:name/activate       → WriteResult
 *   POST   /tutti/v1/leave                      this node moves its work away, leaves the cluster and stops → WriteResult
 *   DELETE /tutti/v1/nodes/:name                removes a dead node from the roster → WriteResult
 *   POST   /tutti/v1/tokens                     TokenRequest → TokenCreated (the only time the secret is shown)
 *   DELETE /tutti/v1/tokens/:id                 → WriteResult
 *   GET    /tutti/v1/volumes                    VolumeView
 *   POST   /tutti/v1/volumes                    { name, node?, shared? } → WriteResult
 *   POST   /tutti/v1/volumes/:name/move         { to: node name, force? } begins to copy the files there → WriteResult
 *   DELETE /tutti/v1/volumes/:name?force=1      with its files → WriteResult
 *   GET    /tutti/v1/shares and others         shares/schema.ts
 *   GET    /tutti/v1/machines and others       machines/schema.ts
 *   POST   /tutti/v1/voters                     { count } how many nodes vote at most: 3, 5 or 7 → WriteResult
 *   POST   /tutti/v1/zone-loss                  { waitMs: number | null } how long a lost zone's work waits → WriteResult
 *   POST   /tutti/v1/region-loss                the same for a lost region → WriteResult
 *   POST   /tutti/v1/transfer                   { to?: node name } hands leadership over → WriteResult
 *   POST   /tutti/v1/readmission                { node: own id } by a member over its own connection → lines of Readmission, BackupLine
 *   GET    /tutti/v1/whoami                     the caller → WhoamiView
 *   POST   /tutti/v1/login-links                into the dashboard → LoginLink
 *   GET    /tutti/v1/live                       all that the dashboard shows, as it changes: live/schema.ts
 *   POST   /tutti/v1/chaos                      chaos/schema.ts
 *   GET    /tutti/v1/audit?follow=1             JSON lines of AuditLine: actions and refused attempts
 *   GET    /tutti/v1/backup                     JSON lines of BackupLine; linear unless `?consistency=` says otherwise
 *   GET    /tutti/v1/recovery                   which nodes answer, and their logs → RecoveryView
 *   POST   /tutti/v1/recovery                   local admin: recovers the cluster from this node → RecoveryResult
 *
 * Any request may carry `?node=NAME`: it is answered by that node (the shell's `.on NODE`). Writes carry the header
 * `tutti-request-id`; a retry with the same id is applied once.
 *
 * All replies carry `tutti-node`, `tutti-index`, `tutti-term` and `tutti-age-ms` of the state that was read. The last one is
 * absent when the node has never heard from a leader. Any GET takes `?consistency=`:
 *
 *   local           the default: at once, whatever the age
 *   linear          every write acknowledged before the request is in the answer; E_NO_LEADER, E_NO_QUORUM, E_TIMEOUT if
 *                   that cannot be known within `?timeout=` milliseconds
 *   bounded:500ms   at once when this node asked the leader so recently that no older write can be missing, else as linear
 *
 * Requests that depend on the state (dry runs; drain, activate and remove of nodes) read linearly, unless they have another
 * `?consistency=`. The state machine decides about all other writes, in the order of the log.
 */
import type {
  Candidate,
  ContainerStatus,
  Health,
  PodPort,
  PodState,
  RunState,
  WorkloadSpec,
} from '../../../scheduler/index.ts'
import type { ErrorCode } from '../../diagnostics/errors.ts'
import type { UpdateView } from './updates/schema.ts'

export type * from './cluster/schema.ts'

export const API_VERSION = 'tutti/v1'

export type ListMeta = {
  readonly node: string
  readonly index: number
  readonly term: number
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
  /** Null for a slot that is still pending. */
  readonly id: string | null
  /** `web.2` */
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
  /** How often in a row it did not start or did not stay up, since it last ran well. Absent from a node one version back. */
  readonly failures?: number
  /** Whether it fails again and again, and the cluster expects nothing of its next try. Absent from a node one version back. */
  readonly isGivenUp?: boolean
  /** Whether it has the wanted version, on a node that may run it. Absent from a node one version back. */
  readonly isAsWanted?: boolean
  /** Its own IP address, as all pods know it. Null: it has only ports of its node. Absent from a node one version back. */
  readonly ownAddress?: string | null
  /** `state` is the last that its node reported. Absent: the node lives, or the pod has ended. */
  readonly isNodeDead?: true
}

export type WorkloadView = {
  readonly name: string
  readonly kind: string
  /** The number of pods: for `global` that of matching nodes, for a stopped workload 0. */
  readonly wanted: number
  readonly running: number
  readonly healthy: number
  /** Wanted slots that stay empty: their pods failed, and the restart policy allows no other. */
  readonly failed: number
  readonly stopped: boolean
  readonly generation: number
  /** All wanted pods of the current generation are healthy (or succeeded) and none is left over. */
  readonly isConverged: boolean
  readonly pending: readonly { readonly slot: number; readonly reason: string }[]
  readonly spec: WorkloadSpec
  readonly modifiedIndex: number
  /** How much longer the newest pods of an update must stay up; null: none is watched. Absent from a node one version back. */
  readonly watchMs?: number | null
  /** Live pods that failed to start or to stay up more than once in a row. Absent from a node one version back. */
  readonly failing?: number
  /** The generation that a rollback goes back to; null: none is known. Absent from a node one version back. */
  readonly previous?: number | null
  /** Its pods sleep until the next connection to its service. Absent from a node one version back. */
  readonly isAsleep?: boolean
  /** No update replaces its pods until a client resumes it. Absent from a node one version back. */
  readonly isPaused?: boolean
  /** The last update; null: there was none. Absent from a node one version back. */
  readonly update?: UpdateView | null
  /** Null: it has pods of its own. Absent from a node one version back. */
  readonly template?: TemplateView | null
  /** Null: it is no batch, or has not begun. Absent from a node one version back. */
  readonly batch?: BatchView | null
}

export type BatchView = {
  /** It has failed when all slots have ended and one of them has used up its retries, or at its deadline. */
  readonly state: 'running' | 'succeeded' | 'failed'
  /** Slots that have succeeded. */
  readonly succeeded: number
  readonly startedAtMs: number
  readonly endedAtMs: number | null
  /** Why it has failed. */
  readonly reason: string | null
}

/** Of a workload that has runs in place of pods. */
export type TemplateView = {
  /** `suspended`: no run begins by itself. `manual`: none ever does. */
  readonly state: 'scheduled' | 'suspended' | 'manual'
  /** Null: it waits for no time. */
  readonly nextRunAt: string | null
  /** The last that began. Null: none has. */
  readonly lastRun: { readonly name: string; readonly state: RunState } | null
}

export type EventView = {
  readonly index: number
  readonly at: string
  readonly subject: string
  readonly verb: string
  readonly text: string
}
/** A line of logs. */
export type { PodLogLine as LogView } from '../../api/operations/pod-logs.ts'

export type ApplyRequest = {
  /** As in a workload file: defaults may be absent. Checked strictly by node/dialects/native/workload-file.ts. */
  readonly spec: unknown
  readonly checkIndex?: number
  /** Answers what would change, and where it would go, and writes nothing. */
  readonly dryRun?: boolean
}
export type VolumeView = {
  readonly name: string
  /** Null: its first pod decides, or each node has its own. */
  readonly node: string | null
  /** This node copies the files now. */
  readonly movingTo: string | null
  readonly shared: boolean
  /** Null: unknown. */
  readonly bytes: number | null
  /** `web.2`: pods that have not ended. */
  readonly users: readonly string[]
}

export type WriteResult = {
  readonly apiVersion: typeof API_VERSION
  readonly index: number
  readonly changed: boolean
  readonly message: string
  /** Of a dry run: each field that would change, with its values where they cannot be secret. Absent from a node one version back. */
  readonly differences?: readonly string[]
  /** Of a dry run of a workload. Absent from a node one version back. */
  readonly placement?: {
    /** Where its first pods would start. */
    readonly nodes: readonly string[]
    /** Pods have addresses of their own on all nodes that run images, so they find each other by name. */
    readonly hasPodAddresses: boolean
  }
}

/** Lines of a backup, and what a member gets that lost its log. */
export type { BackupHead, BackupLine, Readmission } from '../../api/operations/recovery/backup.ts'

export type RecoveryResult = WriteResult & {
  /** Where the node keeps a copy of what it had before. Absent from a node one version back. */
  readonly backupPath?: string | null
  /** The same, for older clients. */
  readonly keptIn: string | null
}

export type ExplainView = {
  readonly target: string
  /** What a person should read, in order. */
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

/** What the doctor finds. */
export type { Diagnosis as DoctorView } from '../../api/operations/doctor/diagnosis.ts'
