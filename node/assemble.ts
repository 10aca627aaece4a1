/**
 * Wires up the actors of one node: consensus (Raft and the replicated state), gossip (SWIM), the controller, which runs
 * the control loops while this node is the leader, and the agent, which runs this node's pods.
 *
 * Transport, disk, runtime, clock and randomness are injected: real ones by `lifecycle/real-parts.ts`, virtual ones by
 * the simulator. So the simulator tests the code that runs in production.
 */

import { OfferBook, STOP_GRACE_MS } from '../scheduler/index.ts'
import { createActorSystem } from './actor/system.ts'
import { AGENT_SPAWN, type AgentMessage, agentActor } from './agent/agent.actor.ts'
import { issuePodCredentials } from './ca/pod-credentials.ts'
import { createConsensus } from './consensus/create.ts'
import { controllerActor } from './control/controller.actor.ts'
import type { VoteReasons } from './control/vote-reasons.ts'
import { createDialectHooks } from './dialects/hooks.ts'
import type { AssembledNode, NodeParts } from './lifecycle/node-parts.ts'
import { startGossip } from './lifecycle/start-gossip.ts'
import { UPDATE_MS } from './membership/metadata/node-metadata.ts'
import { createPeerSync } from './membership/peer-sync.ts'
import { announceStop } from './presence/announce-stop.ts'
import { createLeaving } from './presence/leave.ts'
import { createRegistration } from './presence/register.ts'
import { withPortConflicts } from './runtime/ports-in-use.ts'
import { createVault } from './secrets/vault.ts'
import { withVolumeGate } from './volumes/gate.ts'

export const assembleNode = async (parts: NodeParts): Promise<AssembledNode> => {
  const { id, clock, transport, log } = parts
  const system = createActorSystem({
    clock,
    random: parts.random,
    log,
    onFatal: (path, thrown) => parts.onFatal(`${path}: ${String(thrown)}`),
    ...(parts.yieldTo === undefined ? {} : { yieldTo: parts.yieldTo }),
  })
  let isReady = false
  const { promise: ready, resolve: markReady } = Promise.withResolvers<void>()
  let isStopped = false
  let stopNotice: Promise<void> | null = null

  /**
   * When each peer last sent a Raft message. Gossip takes this as proof of liveness and postpones its probe of that
   * peer.
   */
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

  const gossip = startGossip(parts, {
    system,
    consensus,
    takeHeard() {
      const heard = heardMs
      heardMs = new Map()
      return heard
    },
    onChange(facts) {
      peerSync.gossipChanged(facts)
      controller.send({ type: 'controller/MembersChanged' })
    },
  })
  const { members } = gossip
  const updatePeriodically = (): void => {
    if (isStopped) return
    gossip.updateMetadata()
    peerSync.updatePersistentPeers()
    clock.after(UPDATE_MS, updatePeriodically)
  }

  const offers = new OfferBook()
  const dialectHooks = createDialectHooks({
    consensus,
    offers,
    // A node runs pods only as a member, so the cluster row exists by then.
    issueCredentials: claims => issuePodCredentials(consensus.state().cluster!, claims, clock.wallMs()),
  })
  let voteReasons = (): VoteReasons => new Map()
  const controller = system.spawn('controller', () =>
    controllerActor({
      id,
      consensus,
      members,
      offers,
      leaderHooks: dialectHooks,
      suspicions: () => gossip.view()?.status.suspicions ?? [],
      probeHost: peer => transport.probeHost(peer),
      seed: () => Math.floor(parts.random() * 2 ** 32),
      ...(parts.autoscaling === undefined ? {} : { autoscaling: parts.autoscaling }),
      ...(parts.callHook === undefined ? {} : { callHook: parts.callHook }),
      onVoteReasons: reasons => {
        voteReasons = reasons
      },
    }),
  )
  const { readListening, checkVolumeFiles: checkFiles = async () => undefined } = parts
  const gated = withVolumeGate(parts.runtime, { self: id, state: consensus.state, checkFiles })
  const runtime =
    readListening === undefined
      ? gated
      : withPortConflicts(gated, { self: id, state: consensus.state, readListening })
  const createAgent = () =>
    agentActor({
      self: id,
      consensus,
      runtime,
      prober: parts.prober,
      guard: parts.guard ?? { nowMs: clock.monotonicMs, hold: async () => undefined },
      configs: vault,
      podHooks: dialectHooks,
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
    announceLeave: () => gossip.actor.send({ type: 'swim/Leave', replyTo: null }),
    stopAgent() {
      parts.onRemoved?.()
      system.stop(agent)
    },
    onFatal: parts.onFatal,
  })
  const peerSync = createPeerSync({
    id,
    consensus,
    gossip: gossip.view,
    transport,
    clock,
    knownPeers: parts.knownPeers,
    rememberPeers: parts.rememberPeers,
    onRosterChanged: () => gossip.actor.send({ type: 'swim/RosterChanged' }),
    onRemoved: leaving.removed,
  })
  peerSync.stateChanged()
  updatePeriodically()
  const unsubscribe = consensus.subscribe(({ state }) => {
    peerSync.stateChanged()
    // The previous run's shutdown announcement may commit after this run has registered. Registering again clears it.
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
        markReady()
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
      gossip.endDiskWatch?.()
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
