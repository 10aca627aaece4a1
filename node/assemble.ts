/**
 * Connects the actors of one node. Transport, disk, runtime, clock and randomness are passed in: real ones by `main.ts`, virtual
 * ones by the simulator. So the simulator tests the code that runs in production.
 */
import { lan, type Member, type Options as SwimOptions } from '../gossip/index.ts'
import {
  type Author,
  type Cluster,
  type DiskProblem,
  type NodeId,
  type NodeRegistration,
  OfferBook,
  type Pod,
  STOP_GRACE_MS,
} from '../scheduler/index.ts'
import type { ActorStatus } from './actor/actor.ts'
import { createActorSystem, type SystemOptions } from './actor/system.ts'
import { AGENT_SPAWN, type AgentMessage, agentActor } from './agent/agent.actor.ts'
import type { Prober } from './agent/prober.ts'
import type { Clock } from './async/clock.ts'
import { issuePodCredentials } from './ca/pod-credentials.ts'
import type { ConsensusOptions, RunningConsensus } from './consensus/create.ts'
import { createConsensus } from './consensus/create.ts'
import type { LogStore, SnapshotStore } from './consensus/storage.ts'
import { type ControllerDeps, controllerActor } from './control/controller.actor.ts'
import type { VoteReasons } from './control/vote-reasons.ts'
import type { NodeRecord } from './data-directory/node-record.ts'
import type { Log } from './diagnostics/log.ts'
import { NodeMetadata, UPDATE_MS } from './membership/metadata/node-metadata.ts'
import type { Pressure } from './membership/metadata/pressure.ts'
import { createPeerSync } from './membership/peer-sync.ts'
import { rememberedMember, rosterOf, selfMember } from './membership/roster.ts'
import { type GossipView, SWIM_SPAWN, swimActor } from './membership/swim.actor.ts'
import { announceStop } from './presence/announce-stop.ts'
import { createLeaving } from './presence/leave.ts'
import { createRegistration } from './presence/register.ts'
import type { PodGuard } from './runtime/pod-guard.ts'
import { namingTakenPorts, type ReadListening } from './runtime/ports-in-use.ts'
import type { Runtime } from './runtime/runtime.ts'
import type { NodeKeys } from './secrets/node-keys.ts'
import { createVault, type Vault } from './secrets/vault.ts'
import type { Transport } from './transport/transport.ts'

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

export const assembleNode = async (parts: NodeParts): Promise<AssembledNode> => {
  const { id, clock, transport, log } = parts
  const system = createActorSystem({
    clock,
    random: parts.random,
    log,
    onFatal: (path, thrown) => parts.onFatal(`${path}: ${String(thrown)}`),
    ...(parts.yieldTo === undefined ? {} : { yieldTo: parts.yieldTo }),
  })
  let gossip: GossipView | null = null
  let isReady = false
  const { promise: ready, resolve: becomeReady } = Promise.withResolvers<void>()
  let isStopped = false
  let stopNotice: Promise<void> | null = null

  /** Peers that have sent Raft messages, and when: gossip can probe them later. */
  let heardMs = new Map<string, number>()

  const consensus = await createConsensus({
    system,
    transport,
    clock,
    random: parts.random,
    log,
    logStore: parts.logStore,
    snapshotStore: parts.snapshotStore,
    ...(parts.keepCopy === undefined ? {} : { keepCopy: parts.keepCopy }),
    id,
    bootstrap: parts.origin.type === 'create',
    options: parts.consensusOptions ?? {},
    onHeard: peer => void heardMs.set(peer, clock.monotonicMs()),
  })

  const vault = createVault({ self: id, consensus, keys: parts.keys, clock, log })

  const ownMetadata = new NodeMetadata()
  const self = (): Member => {
    const member = selfMember(parts.registration, parts.addresses)
    return {
      ...member,
      metadata: { ...member.metadata, ...ownMetadata.metadata() },
    }
  }
  const swim = swimActor({
    options: parts.swimOptions ?? lan,
    transport,
    self,
    roster: () => rosterOf(consensus.state(), id),
    known: () => [...parts.knownPeers].map(([peer, addresses]) => rememberedMember(peer, addresses)),
    takeHeard() {
      const heard = heardMs
      heardMs = new Map()
      return heard
    },
    listener: (next, facts) => {
      gossip = next
      peerSync.gossipChanged(facts)
      controller?.send({ type: 'controller/MembersChanged' })
    },
  })
  const swimRef = system.spawn('swim', swim.create, SWIM_SPAWN)
  swim.listen(swimRef, transport)
  const members = (): readonly Member[] => gossip?.members ?? []
  let diskProblem: DiskProblem | null = null
  const updateMetadata = (): void => {
    const { writes, fatal } = consensus.status()
    const hasChanged = ownMetadata.update({
      nowMs: clock.monotonicMs(),
      size: members().length,
      diskMs: writes?.usualMs ?? null,
      skewMs: parts.clockSkewMs?.() ?? null,
      diskProblem: diskProblem ?? (fatal === null ? null : 'failed'),
      pressures: parts.pressures?.() ?? [],
    })
    if (hasChanged) swimRef.send({ type: 'swim/SetMetadata', metadata: self().metadata })
  }
  const endDiskWatch = parts.watchDisks?.(problem => {
    diskProblem = problem
    updateMetadata()
  })
  const updateRegularly = (): void => {
    if (isStopped) return
    updateMetadata()
    peerSync.updatePersistentPeers()
    clock.after(UPDATE_MS, updateRegularly)
  }

  const offers = new OfferBook()
  let voteReasons = (): VoteReasons => new Map()
  const controller = system.spawn('controller', () =>
    controllerActor({
      id,
      consensus,
      members,
      offers,
      suspicions: () => gossip?.status.suspicions ?? [],
      seed: () => Math.floor(parts.random() * 2 ** 32),
      ...(parts.autoscaling === undefined ? {} : { autoscaling: parts.autoscaling }),
      ...(parts.callHook === undefined ? {} : { callHook: parts.callHook }),
      onVoteReasons: reasons => {
        voteReasons = reasons
      },
    }),
  )
  const { readListening } = parts
  const runtime =
    readListening === undefined
      ? parts.runtime
      : namingTakenPorts(parts.runtime, { self: id, state: consensus.state, readListening })
  const createAgent = () =>
    agentActor({
      self: id,
      consensus,
      runtime,
      prober: parts.prober,
      guard: parts.guard ?? { nowMs: clock.monotonicMs, hold: async () => undefined },
      configs: vault,
      // A node runs pods only as a member, and then it knows the cluster.
      issueCredentials: claims => issuePodCredentials(consensus.state().cluster!, claims, clock.wallMs()),
      endTraffic: parts.endTraffic ?? (async () => undefined),
      isReady: () => isReady,
      stopGraceMs: STOP_GRACE_MS,
    })
  const agent = system.spawn<AgentMessage>('agent', createAgent, AGENT_SPAWN)

  const leaving = createLeaving({
    id,
    consensus,
    runtime: parts.runtime,
    clock,
    log,
    stopGraceMs: STOP_GRACE_MS,
    announceLeave: () => swimRef.send({ type: 'swim/Leave', replyTo: null }),
    stopAgent() {
      parts.onRemoved?.()
      system.stop(agent)
    },
    onFatal: parts.onFatal,
  })
  const peerSync = createPeerSync({
    id,
    consensus,
    gossip: () => gossip,
    transport,
    clock,
    knownPeers: parts.knownPeers,
    rememberPeers: parts.rememberPeers,
    onRosterChanged: () => swimRef.send({ type: 'swim/RosterChanged' }),
    onRemoved: leaving.removed,
  })
  peerSync.stateChanged()
  updateRegularly()
  const unsubscribe = consensus.subscribe(({ state }) => {
    peerSync.stateChanged()
    // The announced stop of the previous run may be committed after this run has registered.
    if (isReady && state.nodes.get(id)?.stopped !== undefined) register()
  })

  const { origin } = parts
  const register = createRegistration(
    {
      consensus,
      facts: parts.registration,
      founded: origin.type === 'create' ? origin.cluster : null,
      admission: origin.type === 'member' ? (origin.admission ?? null) : null,
      clock,
      log,
      isOver: () => isStopped || stopNotice !== null,
    },
    {
      onRegistered() {
        isReady = true
        becomeReady()
        agent.send({ type: 'agent/Ready' })
      },
      onLeft: leaving.removed,
      onFatal: parts.onFatal,
    },
  )
  register()

  const announceStopOnce = (): Promise<void> => {
    const doPodsEnd = parts.doPodsEnd ?? (() => Promise.resolve(false))
    stopNotice ??= announceStop({ id, consensus, doPodsEnd, clock, log })
    return stopNotice
  }

  return {
    id,
    consensus,
    vault,
    members,
    actors: () => system.statuses(),
    voteReasons: () => voteReasons(),
    offers,
    isReady: () => isReady,
    ready,
    leave: leaving.leave,
    removed: leaving.removed,
    announceStop: announceStopOnce,
    async stop({ hasFailed } = { hasFailed: false }) {
      if (isStopped) return
      isStopped = true
      leaving.stop()
      peerSync.stop()
      endDiskWatch?.()
      if (!hasFailed) await announceStopOnce()
      await leaving.handOver()
      unsubscribe()
      vault.stop()
      await consensus.stop()
      system.stop()
      await transport.stop()
      await parts.runtime.close()
    },
  }
}
