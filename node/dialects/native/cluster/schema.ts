/** The native API's views of the cluster and its nodes. Types only. Clients import them from ../schema.ts, which lists the routes. */
import type { DiskProblem, NodeNetwork } from '../../../../scheduler/index.ts'
import type { ActorStatus } from '../../../actor/actor.ts'
import type { CriticalRegion } from '../../../api/operations/quorum.ts'
import type { Survivor, Survivors } from '../../../api/operations/recovery/survivors.ts'
import type { Unfit } from '../../../consensus/consensus.ts'

export type StatusView = {
  readonly cluster: string
  readonly clusterId: string
  readonly node: string
  readonly nodeId: string
  readonly leader: string | null
  readonly term: number
  readonly index: number
  /** Names. */
  readonly voters: readonly string[]
  readonly hasQuorum: boolean
  /** How many more voters may die before writes stop. Absent from a node one version back. */
  readonly failureTolerance?: number
  /** The same, for older clients. */
  readonly toleratesCount: number
  /** If this region fails, writes stop. Null: any region may fail, or there is only one. Absent from a node one version back. */
  readonly criticalRegion?: CriticalRegion | null
  readonly ageMs: number | null
  readonly lastWriteMs: number | null
  readonly usualWriteMs: number | null
  readonly worstWriteMs: number | null
  readonly unfit: Unfit | null
  readonly nodes: { readonly alive: number; readonly total: number }
  readonly pods: { readonly healthy: number; readonly wanted: number }
  /** Workloads whose pods sleep until somebody uses them. Absent from a node one version back. */
  readonly asleep?: number
  readonly version: string
  readonly runtime: string
  readonly uptimeMs: number
}

export type NodeView = {
  readonly id: string
  readonly name: string
  readonly address: string
  readonly peerAddress: string
  readonly apiAddress: string | null
  readonly state: 'alive' | 'suspect' | 'dead' | 'left'
  readonly role: 'leader' | 'voter' | 'learner'
  readonly schedulable: boolean
  readonly runtime: string
  /** All that it has: `docker`, `process`. Absent from a node one version back. */
  readonly runtimes?: readonly string[]
  readonly labels: Readonly<Record<string, string>>
  readonly capacity: { readonly cpuMillis: number; readonly memoryBytes: number }
  readonly reserved: { readonly cpuMillis: number; readonly memoryBytes: number }
  /** Pods that have not ended. */
  readonly pods: number
  readonly version: string
  /** Of its program. This field and those below are absent from a node one version back. */
  readonly protocol?: number
  /** What its images are for: `linux/amd64`. Null: it has not told. */
  readonly platform?: string | null
  /** The rest of its probation, during which it gets no new pods; null: none. */
  readonly probationMs?: number | null
  /** Its program was stopped, and its pods are kept for so long; null: it runs, or was not stopped. */
  readonly podsKeptMs?: number | null
  /** How often it was lost. The number falls again with time. */
  readonly losses?: number
  /** Why the cluster has drained it for its health; null: it has not. */
  readonly ailing?: string | null
  /** Of 100; null: it has left. */
  readonly health?: number | null
  /** What lowers its health, the worst first. */
  readonly ailments?: readonly string[]
  /** Why its disks can take no more pods, as it says itself: `full`, `failed` (no writes), `images` (full). Null: they can. */
  readonly diskProblem?: DiskProblem | null
  /** The duration of a write to its log, from gossip: a power of two milliseconds. */
  readonly diskMs?: number | null
  /** How far its clock is ahead of its peers' clocks, from gossip; 0: they agree. */
  readonly skewMs?: number
  /** What it can do for pods and services. Null: it has not told. */
  readonly network?: NodeNetwork | null
}

export type MemberView = {
  readonly id: string
  readonly name: string
  readonly state: 'alive' | 'suspect' | 'dead' | 'left'
  readonly incarnation: number
  readonly addresses: readonly string[]
  readonly isConnected: boolean
  /** Whether its persistent connection is missing. Other connections open when needed. Absent from older nodes. */
  readonly isMissing?: boolean
  /** `counts`: a voter that is alive; `missing`: one that is not; `learns`: it does not vote; `none`: no member of the log. */
  readonly vote: 'counts' | 'missing' | 'learns' | 'none'
  /** Why it votes or does not: told by the leader, null from any other node. Absent from a node one version back. */
  readonly voteReason?: string | null
  /** The same, for older clients. */
  readonly seat: string | null
  /** The duration of a write to its log, from gossip: a power of two milliseconds. */
  readonly diskMs: number | null
}

/** How a node stands in Raft. Nodes ask each other for it, too. */
export type { RaftView } from '../../../api/operations/raft-view.ts'

/** Nodes with the same index must have the same digest. */
export type DigestView = {
  readonly node: string
  /** The last entry that the state holds. */
  readonly index: number
  readonly digest: string
}

export type SurvivorView = Survivor & {
  /** `error`, for older clients. */
  readonly trouble: string | null
}

export type RecoveryView = Survivors & { readonly survivors: readonly SurvivorView[] }

export type ActorView = ActorStatus & { readonly node: string }

export type VersionView = {
  readonly node: string
  readonly version: string
  readonly runtime: string
}
