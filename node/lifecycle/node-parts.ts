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

/** How this node entered its cluster. */
export type Origin =
  /** The first node, which creates the cluster. */
  | { readonly type: 'create'; readonly cluster: Cluster }
  /** A node that has just joined, or that resumes from its own disk. */
  | { readonly type: 'member'; readonly admission?: NodeRecord['admission'] }

export type NodeParts = {
  readonly id: NodeId
  readonly origin: Origin
  /** This node's row in the replicated state, which it commits at each start. */
  readonly registration: NodeRegistration
  /** The addresses advertised to peers, in order of preference. Defaults to the one in `registration`. */
  readonly addresses?: readonly string[]
  readonly clock: Clock
  readonly random: () => number
  readonly log: Log
  /** The caller starts the transport, before or right after `assembleNode`, which registers its handlers. */
  readonly transport: Transport
  readonly logStore: LogStore
  readonly snapshotStore: SnapshotStore
  readonly keepCopy?: (name: string) => Promise<string>
  readonly runtime: Runtime
  /**
   * Lists the ports on which local processes listen, to explain port conflicts. If absent, a conflict is reported
   * without these details.
   */
  readonly readListening?: ReadListening
  /** Throws if this node's disk has lost the files of a volume that has a standby copy. Called before a container starts. */
  readonly checkVolumeFiles?: (name: string) => Promise<void>
  readonly prober: Prober
  /** A watchdog that kills pods whose lease has expired. If absent, leases are enforced only while the daemon runs. */
  readonly guard?: PodGuard
  /** Drains a pod's connections, and resolves when the pod may be stopped. If absent, pods are stopped at once. */
  readonly endTraffic?: (pod: Pod) => Promise<void>
  /** Encrypts and decrypts with this node's identity key, for the distribution of secret keys. */
  readonly keys: NodeKeys
  /** Peer addresses from disk or from a join response, used until the replicated state has them. */
  readonly knownPeers: ReadonlyMap<string, readonly string[]>
  /** Called when peers or their addresses may have changed, to save them. */
  readonly rememberPeers: (peers: ReadonlyMap<string, readonly string[]>) => void
  readonly yieldTo?: NonNullable<SystemOptions['yieldTo']>
  readonly onFatal: (reason: string) => void
  /** Called when the cluster has removed this node. */
  readonly onRemoved?: () => void
  /** Called at shutdown. Resolves with whether the pods terminate with the daemon. If absent, they keep running. */
  readonly doPodsEnd?: () => Promise<boolean>
  /** How far the wall clock is ahead of the peers' clocks. Null if unknown. */
  readonly clockSkewMs?: () => number | null
  /** If absent, workload autoscaling is disabled. */
  readonly autoscaling?: ControllerDeps['autoscaling']
  /** Calls the cluster autoscaler's hook. If absent, cluster autoscaling is disabled. */
  readonly callHook?: ControllerDeps['callHook']
  /** Returns the machine's current resource pressure (memory, PIDs). */
  readonly pressures?: () => readonly Pressure[]
  /** Reports a disk problem that prevents new pods, and null when it clears. Returns a function that stops watching. */
  readonly watchDisks?: (onChange: (problem: DiskProblem | null) => void) => () => void
  readonly consensusOptions?: ConsensusOptions
  /** Returns the gossip options for a cluster size. Defaults to the `lan` preset. */
  readonly swimOptions?: (size: number) => SwimOptions
}

export type AssembledNode = {
  readonly id: NodeId
  readonly consensus: RunningConsensus
  readonly vault: Vault
  members(): readonly Member[]
  actors(): readonly ActorStatus[]
  /** Why each node is or is not a voter, by node id. Up to date only on the leader. */
  voteReasons(): VoteReasons
  /** Resource offers for Mesos frameworks. Active only on the leader. */
  readonly offers: OfferBook
  /** True once the local replica has caught up after startup. */
  isReady(): boolean
  /** Resolves when `isReady` becomes true. */
  readonly ready: Promise<void>
  /** Drains the node, transfers leadership and leaves the cluster. The caller stops the node afterwards. */
  leave(by: Author): Promise<void>
  /** Handles this node's removal from the cluster: stops its containers and requests a shutdown. */
  removed(): void
  /** Commits a graceful shutdown announcement, so that the pods stay assigned to this node. `stop` does this too. */
  announceStop(): Promise<void>
  /**
   * Announces the shutdown, transfers leadership and stops the actors. Containers keep running. A node that has failed
   * announces nothing, so its peers treat it as dead.
   */
  stop(options?: { readonly hasFailed: boolean }): Promise<void>
}
