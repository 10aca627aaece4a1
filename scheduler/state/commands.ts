/**
 * The commands of the log. Their proposer sets times and random ids, so `apply` is deterministic. `scheduler/README.md`
 * says how to add one.
 */

import type { Cluster, Grant, Role, TokenKind } from '../model/access.ts'
import type { Actor, Note } from '../model/audit.ts'
import type { MachineRequest, MachineSettings } from '../model/machines.ts'
import type { Labels } from '../model/meta.ts'
import type { ClusterNetwork } from '../model/network.ts'
import type { DiskProblem, NodeId, Taint } from '../model/node.ts'
import type { ObjectSpec } from '../model/object.ts'
import type { PodId } from '../model/pod.ts'
import type { WorkloadSpec } from '../model/workload.ts'
import type { RolloutAction } from '../model/workload-parts/rollout.ts'
import type { NodeRegistration, PodReport } from './node-reports.ts'
import type { Plan } from './plan-changes.ts'

/** A client's document. It replaces the one that the row has of this dialect. */
export type Manifest = {
  /** `kubernetes`, `docker`. */
  readonly dialect: string
  /** JSON. */
  readonly text: string
}

type SingleCommand = { readonly atMs: number } & (
  | { readonly type: 'cluster/Init'; readonly cluster: Cluster; readonly node: NodeRegistration }
  /** The limit for the number of voters: one of VOTERS_MAX_CHOICES. */
  | { readonly type: 'cluster/SetVoters'; readonly votersMax: number }
  /** How long the pods of a lost zone wait for it; null: forever. */
  | { readonly type: 'cluster/SetZoneLoss'; readonly waitMs: number | null }
  | { readonly type: 'cluster/SetRegionLoss'; readonly waitMs: number | null }
  /** Null: it asks for none. */
  | { readonly type: 'cluster/SetMachines'; readonly settings: MachineSettings | null }
  /** By the leader: all requests that are kept. */
  | { readonly type: 'cluster/TrackMachines'; readonly requests: readonly MachineRequest[] }
  /**
   * Gives members the keys of secrets. `key`: the id of the newest; `before`: the one that it follows, null for the first. Refused when
   * another node was faster. `sealed`: for one node each, in base64.
   */
  | {
      readonly type: 'cluster/ShareKeys'
      readonly key: string
      readonly before: string | null
      readonly sealed: Readonly<Record<NodeId, string>>
      /** Absent: as it is. */
      readonly recoveryKey?: { readonly id: string; readonly text: string }
    }
  /**
   * By a node whose program cannot be a neighbour of those in its log: all nodes were upgraded while they were stopped. So no member speaks
   * less than this protocol. A leader with an older program does not know the command, and refuses it.
   */
  | { readonly type: 'cluster/Upgrade'; readonly protocol: number }
  /** Gives a cluster its ranges when it has none yet, and each member a number. Changes nothing afterwards. */
  | { readonly type: 'cluster/SetNetwork'; readonly network: ClusterNetwork }
  | {
      readonly type: 'token/Create'
      readonly token: {
        readonly id: string
        readonly kind: TokenKind
        readonly secretHash: string
        readonly role: Role
        readonly labels: Labels
        readonly uses: number | null
        readonly expiresAtMs: number
        readonly name?: string
        readonly namespace?: string
        readonly grants?: readonly Grant[]
      }
    }
  | { readonly type: 'token/Revoke'; readonly id: string }
  /** Spends one use of the token. Idempotent for the same node id and facts. */
  | {
      readonly type: 'node/Join'
      readonly node: NodeRegistration
      readonly tokenId: string
      readonly secretHash: string
    }
  /** By the node itself after a restart (new address, labels, capacity). Also makes a `dead` node `alive`. */
  | { readonly type: 'node/Update'; readonly node: NodeRegistration }
  /**
   * By the node itself before its program stops. Its pods run on and stay assigned to it for `keepPodsMs`. 0: they stop with it.
   */
  | { readonly type: 'node/Stop'; readonly id: NodeId; readonly keepPodsMs: number }
  /** By the leader, from gossip, because a node with a full disk cannot write itself. */
  | { readonly type: 'node/SetDisk'; readonly id: NodeId; readonly problem: DiskProblem | null }
  /**
   * By an operator: what is given changes, and a restart of the node does not reset it. `labels`: text sets a label, null removes
   * it.
   */
  | {
      readonly type: 'node/Set'
      readonly id: NodeId
      readonly labels?: Readonly<Record<string, string | null>>
      readonly taints?: readonly Taint[]
      readonly cordoned?: boolean
    }
  /** By the leader only, from gossip. */
  | {
      readonly type: 'node/Verdict'
      readonly id: NodeId
      readonly state: 'alive' | 'dead'
      readonly reason: string
      /** The loss counts against the node (probation.ts). */
      readonly counted?: true
    }
  /**
   * By the leader: a node that is dead or has left has had no contact for at least this long, by a clock that does not jump. So the
   * leases of its pods run out (lease.ts). `sinceMs`: the `stateChangedAtMs` of the node's row, which tells this silence from another
   * one.
   */
  | {
      readonly type: 'node/Fence'
      readonly id: NodeId
      readonly sinceMs: number
      readonly silentMs: number
    }
  /** `ailing`: why the leader drains it. `withinMs`: its machine vanishes after this time. */
  | {
      readonly type: 'node/Drain'
      readonly id: NodeId
      readonly ailing?: string
      readonly withinMs?: number
    }
  | { readonly type: 'node/Activate'; readonly id: NodeId }
  /** By a node that leaves, or by an operator who removes it. A node with its key is never admitted again. */
  | { readonly type: 'node/Leave'; readonly id: NodeId }
  /** Creates or changes. `checkIndex`: refused if the workload has changed since; 0: it must not exist. */
  | {
      readonly type: 'workload/Apply'
      readonly spec: WorkloadSpec
      readonly checkIndex: number | null
      /** An existing workload keeps its count. */
      readonly keepsCount?: true
      readonly manifest?: Manifest
      /** Absent: as it is. */
      readonly owner?: string
      /** No pod runs after it. Absent: the workload runs. */
      readonly stopped?: true
    }
  /** Back to an earlier version, by its generation; null: the last whose pods stayed up. */
  | { readonly type: 'workload/Rollback'; readonly name: string; readonly version: number | null }
  | { readonly type: 'workload/Scale'; readonly name: string; readonly count: number }
  /** By the leader, within the limits of the workload. */
  | {
      readonly type: 'workload/Autoscale'
      readonly name: string
      readonly count: number
      readonly reason: string
    }
  /** `stopGraceMs`: how long the containers may take this time. */
  | { readonly type: 'workload/Stop'; readonly name: string; readonly stopGraceMs?: number }
  /** Starts a stopped workload, or replaces all pods of a running one by rolling update. */
  | { readonly type: 'workload/Restart'; readonly name: string }
  | { readonly type: 'workload/Remove'; readonly name: string }
  /** By a node that has connections to a workload with `sleepAfterMs`. Wakes it when it is asleep. */
  | { readonly type: 'workload/Use'; readonly name: string }
  | { readonly type: 'workload/Rollout'; readonly name: string; readonly action: RolloutAction }
  /** Begins a run of a template now. */
  | {
      readonly type: 'workload/Run'
      readonly name: string
      readonly parameters?: Readonly<Record<string, string>>
    }
  /** Changes the name and nothing else. */
  | { readonly type: 'workload/Rename'; readonly name: string; readonly to: string }
  /**
   * Stops one pod, or deletes the row of one that has ended. A pod that is still wanted is replaced. `scalesDown`: it is not, and
   * its slot is left out.
   */
  | {
      readonly type: 'pod/Remove'
      readonly id: PodId
      readonly scalesDown?: true
      readonly stopGraceMs?: number
    }
  /** Creates or changes a cluster object. `checkIndex`: as for a workload. */
  | {
      readonly type: 'object/Put'
      readonly spec: ObjectSpec
      readonly checkIndex: number | null
      /** For a config, since protocol 5: it replaces no Kubernetes pods. Absent: it replaces the pods of all its users. */
      readonly updatesInPlace?: true
      readonly manifest?: Manifest
      readonly owner?: string
    }
  /**
   * `key`: as `objectKey` writes it. `whenUnused`: a config that workloads use stays for them until the last one is gone; absent: it is
   * refused.
   */
  | {
      readonly type: 'object/Remove'
      readonly key: string
      readonly checkIndex: number | null
      readonly whenUnused?: true
    }
  | { readonly type: 'plan/Apply'; readonly plan: Plan }
  | { readonly type: 'pod/Report'; readonly node: NodeId; readonly reports: readonly PodReport[] }
  /** By the node that reports the events. At most NOTES_MAX. */
  | { readonly type: 'audit/Note'; readonly node: NodeId; readonly notes: readonly Note[] }
)

/** What clients ask for. All effects of these commands are changes of rows, so they can be taken back. */
export type GroupableType =
  | 'cluster/SetVoters'
  | 'cluster/SetZoneLoss'
  | 'cluster/SetRegionLoss'
  | 'token/Create'
  | 'token/Revoke'
  | 'node/Drain'
  | 'node/Activate'
  | 'node/Set'
  | 'workload/Apply'
  | 'workload/Rollback'
  | 'workload/Scale'
  | 'workload/Stop'
  | 'workload/Restart'
  | 'workload/Remove'
  | 'workload/Rollout'
  | 'workload/Run'
  | 'workload/Rename'
  | 'pod/Remove'
  | 'object/Put'
  | 'object/Remove'

type WithoutTime<One> = One extends unknown ? Omit<One, 'atMs'> : never

/** A command without its time: it has that of the group, and a millisecond more than the one before. */
export type GroupedCommand = WithoutTime<Extract<SingleCommand, { readonly type: GroupableType }>>

/** Applies all commands in this order, or none (apply/group.ts). */
type Group = {
  readonly atMs: number
  readonly type: 'group/Apply'
  readonly commands: readonly GroupedCommand[]
}

export type Command = SingleCommand | Group
export type UntimedCommand = WithoutTime<Command>

export type CommandType = Command['type']

/** The content of a log entry: a command, and what is needed to apply a retry only once. */
export type Request = {
  /** Unique for each write, and the same on each retry. The first node that accepts the write chooses it. */
  readonly requestId: string
  readonly command: Command
  /** The last entry that its first node had applied. No entry up to it contains the request. Absent in old logs. */
  readonly afterIndex?: number
  /** Who sent it. Absent: the cluster itself, or an old log. */
  readonly by?: Actor
}

/** Codes of expected refusals; the CLI maps them to exit codes, each dialect to its own errors. */
export type RefusalCode =
  | 'E_NOT_FOUND'
  | 'E_CONFLICT'
  | 'E_STALE_PLAN'
  | 'E_INVALID'
  | 'E_NAME_TAKEN'
  | 'E_VERSION'
  | 'E_JOIN_TOKEN_UNKNOWN'
  | 'E_JOIN_TOKEN_EXPIRED'
  | 'E_JOIN_TOKEN_SPENT'
  | 'E_JOIN_TOKEN_REVOKED'
  | 'E_NODE_LEFT'
  | 'E_LOG_LOST'
  | 'E_ALREADY_INITIALISED'
  /** The request may have been applied before, and its outcome is no longer stored. It changes nothing now. */
  | 'E_TIMEOUT'

export type Refusal = {
  readonly code: RefusalCode
  readonly message: string
  readonly facts: Readonly<Record<string, string | number>>
}

/** The result for the proposer. `index`: the log index of the command, also if it was refused or repeated. */
export type Outcome =
  | { readonly ok: true; readonly index: number }
  | { readonly ok: false; readonly index: number; readonly refusal: Refusal }

/** An event for people and scripts (events.ts). */
export type ClusterEvent = {
  /** The log entry that caused it. An entry may cause several. */
  readonly index: number
  readonly atMs: number
  /** `node/ash`, `workload/web`, `pod/web.2`, `token/b7k`, `cluster`. */
  readonly subject: string
  /** A past participle or state: `joined`, `dead`, `assigned`, `running`, `healthy`, `failed`, … */
  readonly verb: string
  /** A sentence or empty. */
  readonly text: string
}
