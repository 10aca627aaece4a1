/** A machine that runs Tutti, as the replicated state knows it. Gossip has its own view. */
import type { Labels } from './meta.ts'
import type { NodeNetwork } from './network.ts'

export type NodeId = string & { readonly NodeId: unique symbol }

/** What a node can run: `docker` runs images, `process` runs commands of the host, `fake` (simulation) runs both. */
export type RuntimeKind = 'docker' | 'process' | 'fake'

export type Capacity = {
  /** Thousandths of a core. */
  readonly cpuMillis: number
  readonly memoryBytes: number
}

/**
 * The leader declares nodes `alive` or `dead`. A node has `left` by itself, or an operator has removed it. The state never contains
 * `suspect`: APIs take that from gossip.
 */
export type NodeState = 'alive' | 'dead' | 'left'

/**
 * `full`: the disk with its data has too little space. `failed`: its log can't be written. `images`: the disk with the engine's images has
 * too little space.
 */
export type DiskProblem = 'full' | 'failed' | 'images'

/**
 * Keeps pods off a node whose workloads do not tolerate it. `no-execute` also moves those away that run there, but for batches;
 * `prefer-no-schedule` only ranks the node behind the others.
 */
export type Taint = {
  readonly key: string
  readonly value: string
  readonly effect: 'no-schedule' | 'prefer-no-schedule' | 'no-execute'
}

/** Written by `node/Join`, `node/Update` (the node itself) and `node/Verdict`, `node/Drain`, `node/Activate` (leader, operator). */
export type Node = {
  readonly id: NodeId
  /** Unique among the nodes that have not left. */
  readonly name: string
  /** Where its pods' ports are published: an IP address without a port. */
  readonly address: string
  /** `host:port` of the peer transport. */
  readonly peerAddress: string
  /** `host:port` of the HTTP API, or null when it listens on the unix socket only. */
  readonly apiAddress: string | null
  readonly labels: Labels
  /** The labels that the join token gave. The node cannot change them. */
  readonly grantedLabels: Labels
  /** What an operator has set (text) or removed (null) in `labels`; it wins. Absent: nothing. */
  readonly labelOverrides?: Readonly<Record<string, string | null>>
  /**
   * What it tells of its machine and engine, for constraints: `node.os`, `node.arch`, `node.kernel`, `node.system`, `node.storage`,
   * `node.disk`, `node.runtime-version`. Absent: nothing.
   */
  readonly attributes?: Labels
  readonly capacity: Capacity
  readonly runtime: RuntimeKind
  /** Beside the images of its engine, it also runs commands of the host. Absent: it runs what `runtime` says. */
  readonly runsCommands?: boolean
  readonly state: NodeState
  /** False: the node is drained. It gets no new pods, and the old ones move away. */
  readonly schedulable: boolean
  /** It keeps the pods that it has, and gets new ones only of global workloads. */
  readonly cordoned?: true
  /** Absent: none. */
  readonly taints?: readonly Taint[]
  /** Why the leader has drained it. Absent: an operator has, or it is not drained. */
  readonly ailing?: string
  /** When the leader last drained it. The time stays when an operator ends the drain. Absent: never. */
  readonly ailedAtMs?: number
  /** When an operator last ended such a drain. For a while, the leader does not repeat it. */
  readonly trustedAtMs?: number
  /** Its machine will be gone at this time, as an operator has said at `sinceMs` (rules/pods/termination-notice.ts). Absent: it stays. */
  readonly vanishes?: { readonly sinceMs: number; readonly atMs: number }
  /** Its program was stopped, and its pods stay for this time (stopped-node.ts). Absent: it runs, or ended without an announcement. */
  readonly stopped?: { readonly atMs: number; readonly keepPodsMs: number }
  /** How long it has had no contact, at least. The leader writes it as far as pods wait for it (lease.ts). Absent: 0, or it is alive. */
  readonly silentMs?: number
  /** Why it gets no new pods for now. The node reports it by gossip. Absent: its disks work and have space. */
  readonly diskProblem?: DiskProblem
  /** The number of losses at the last one, without the cancelled ones (probation.ts). Absent: none. */
  readonly losses?: number
  /** Inclusive range of dynamic host ports. */
  readonly portRange: readonly [first: number, last: number]
  readonly version: string
  /** The protocol that its program speaks (protocol.ts). Absent: 1. */
  readonly protocol?: number
  /** Absent: its pods have ports of the node, and it serves no services. */
  readonly network?: NodeNetwork
  /** From 1, unique among the nodes that have not left: it gives the node its part of the pods' addresses. */
  readonly number?: number
  /** It has written as a member, so it has a Raft log. Without that log it is not admitted again. Absent: not yet. */
  readonly hasLog?: true
  /** The keys of secrets, which only this node can read; `key`: the id of the newest. Views never show them. Absent: it has none yet. */
  readonly sealedKeys?: { readonly key: string; readonly text: string }
  readonly joinedIndex: number
  /** Absent: it founded the cluster, or joined before protocol 3. */
  readonly joinedAtMs?: number
  readonly modifiedIndex: number
  /** Milliseconds since the epoch, put into the command by its proposer. */
  readonly stateChangedAtMs: number
}
