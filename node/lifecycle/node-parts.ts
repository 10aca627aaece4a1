/** The input and the result of `assembleNode`. The input is everything that differs between a real node and a simulated one. */
import type { Member, Options as SwimOptions } from '../../gossip/index.ts'
import type {
  Author,
  Cluster,
  DiskProblem,
  NodeId,
  NodeRegistration,
  OfferBook,
  Pod,
} from '../../scheduler/index.ts'
import type { ActorStatus } from '../actor/actor.ts'
import type { SystemOptions } from '../actor/system.ts'
import type { Prober } from '../agent/prober/prober.ts'
import type { Clock } from '../async/clock.ts'
import type { ConsensusOptions, RunningConsensus } from '../consensus/create.ts'
import type { LogStore, SnapshotStore } from '../consensus/storage.ts'
import type { ControllerDeps } from '../control/controller.actor.ts'
import type { VoteReasons } from '../control/vote-reasons.ts'
import type { NodeRecord } from '../data-directory/node-record.ts'
import type { Log } from '../diagnostics/log.ts'
import type { Pressure } from '../membership/metadata/pressure.ts'
import type { PodGuard } from '../runtime/pod-guard.ts'
import type { ReadListening } from '../runtime/ports-in-use.ts'
import type { Runtime } from '../runtime/runtime.ts'
import type { NodeKeys } from '../secrets/node-keys.ts'
import type { Vault } from '../secrets/vault.ts'
import type { Transport } from '../transport/transport.ts'

/** How this node came to its cluster. */
export type Origin =
  /** The first node, which creates the cluster. */
  | { readonly type: 'create'; readonly cluster: Cluster }
  /** It has joined before this start, or continues from its own disk. */
  | { readonly type: 'member'; readonly admission?: NodeRecord['admission'] }

export type NodeParts = {
  readonly id: NodeId
  readonly origin: Origin
  /** This node's row, as it writes it to the log at each start. */
  readonly registration: NodeRegistration
  /** Addresses for its peers, best first. Absent: only the one in its row. */
  readonly addresses?: readonly string[]
  readonly clock: Clock
  readonly random: () => number
  readonly log: Log
  /** The caller starts it, before or right after this. Its handlers are set here. */
  readonly transport: Transport
  readonly logStore: LogStore
  readonly snapshotStore: SnapshotStore
  readonly keepCopy?: (name: string) => Promise<string>
  readonly runtime: Runtime
  /** The ports on which programs of this machine listen. Absent: a start that meets one in use tells only of that. */
  readonly readListening?: ReadListening
  readonly prober: Prober
  /** Absent: pods with a lease end only while this program runs. */
  readonly guard?: PodGuard
  /** Resolves when a pod may be stopped, because it gets no connections any longer. Absent: at once. */
  readonly endTraffic?: (pod: Pod) => Promise<void>
  /** Of this node's identity, for secrets. */
  readonly keys: NodeKeys
  /** Addresses of peers from the disk or a join reply, for the time before the roster is known. */
  readonly knownPeers: ReadonlyMap<string, readonly string[]>
  /** Called when peers or their addresses may have changed, to save them. */
  readonly rememberPeers: (peers: ReadonlyMap<string, readonly string[]>) => void
  readonly yieldTo?: NonNullable<SystemOptions['yieldTo']>
  readonly onFatal: (reason: string) => void
  /** Called when the cluster has removed this node. */
  readonly onRemoved?: () => void
  /** Called when the node is asked to stop: whether its pods end too. Absent: they run on. */
  readonly doPodsEnd?: () => Promise<boolean>
  /** By how much the wall clock is ahead of the peers' clocks; null: unknown. */
  readonly clockSkewMs?: () => number | null
  /** Absent: no workload scales itself. */
  readonly autoscaling?: ControllerDeps['autoscaling']
  /** Absent: the cluster asks for no machines. */
  readonly callHook?: ControllerDeps['callHook']
  /** What the machine runs short of. */
  readonly pressures?: () => readonly Pressure[]
  /** Reports why this node's disks can take no more pods, and null when they can again. The returned function ends it. */
  readonly watchDisks?: (onChange: (problem: DiskProblem | null) => void) => () => void
  readonly consensusOptions?: ConsensusOptions
  /** Options of gossip by the number of members; absent: `lan`. */
  readonly swimOptions?: (size: number) => SwimOptions
}

export type AssembledNode = {
  readonly id: NodeId
  readonly consensus: RunningConsensus
  readonly vault: Vault
  members(): readonly Member[]
  actors(): readonly ActorStatus[]
  /** Why each node votes or does not, by node id. Current on the leader only. */
  voteReasons(): VoteReasons
  /** For frameworks. Open on the leader only. */
  readonly offers: OfferBook
  /** True once the own replica has caught up after the start. */
  isReady(): boolean
  /** Resolves when that happens. */
  readonly ready: Promise<void>
  /** Moves the pods away, hands leadership over and leaves the cluster. The caller stops the node afterwards. */
  leave(by: Author): Promise<void>
  /** The cluster has removed this node: ends its containers and asks to be stopped. */
  removed(): void
  /** Writes to the log that this node stops, so that its pods are kept for it. `stop` does it too. */
  announceStop(): Promise<void>
  /**
   * Announces the stop, hands leadership over and ends the actors. Containers run on. A node that has failed announces nothing,
   * so the others treat it as dead.
   */
  stop(options?: { readonly hasFailed: boolean }): Promise<void>
}
