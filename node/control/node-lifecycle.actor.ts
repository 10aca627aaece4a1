/** On the leader: declares nodes dead or alive. The rules are in `node-lifecycle.ts` and `mass-failure.ts`. */
import type { Member, MemberState, SuspicionStatus } from '../../gossip/index.ts'
import {
  hasVanished,
  type Node,
  type NodeId,
  podsKeptMsOf,
  regionLossMsOf,
  regionOf,
  type State,
  stoppedWords,
  zoneLossMsOf,
} from '../../scheduler/index.ts'
import type { ActorContext, ActorRef, Behavior } from '../actor/actor.ts'
import { pipeEnd } from '../actor/pipe-end.ts'
import type { Consensus, ConsensusStatus } from '../consensus/consensus.ts'
import { MassFailureDelay } from './mass-failure.ts'
import { type NodeObservation, type NodeStateChange, nodeStateChanges, zoneOf } from './node-lifecycle.ts'
import type { QuorumKeeperMessage } from './quorum-keeper.actor.ts'

export type NodeLifecycleDeps = {
  readonly id: string
  readonly consensus: Pick<Consensus, 'state' | 'status' | 'submit' | 'ask'>
  readonly members: () => readonly Member[]
  readonly suspicions: () => readonly SuspicionStatus[]
  /** Is told to check the voters after each check of the nodes. */
  readonly quorumKeeper: ActorRef<QuorumKeeperMessage>
}

export type NodeLifecycleMessage =
  | { readonly type: 'nodeLifecycle/Check' }
  | { readonly type: 'nodeLifecycle/CheckOnce' }
  /** The state of a member has changed in gossip. */
  | { readonly type: 'nodeLifecycle/MembersChanged' }
  | { readonly type: 'nodeLifecycle/Submitted'; readonly id: string }

const CHECK_MS = 100
/** While all nodes are alive and none is suspected. Gossip reports at once when that changes. */
const CHECK_HEALTHY_MS = 1_000
/** Gossip reports changes in bursts. */
const GATHER_MS = 5
const UNKNOWN_GRACE_MS = 10_000
const SUBMIT_TIMEOUT_MS = 5_000

export const nodeLifecycleActor = (deps: NodeLifecycleDeps): Behavior<NodeLifecycleMessage> => {
  const { id, consensus } = deps
  /** Nodes whose new state is on its way to the log. */
  const submitting = new Set<string>()
  const massFailureDelay = new MassFailureDelay()
  const stoppedNodes = new StoppedNodes()
  /** Milliseconds for which the pods of stopped nodes are still kept, by node id. */
  let podsKeptMs: ReadonlyMap<string, number> = new Map()
  /** By node id: why it is not declared dead yet. */
  let delayReasons: ReadonlyMap<string, string> = new Map()
  let isCheckDue = false
  let cancelCheck = (): void => undefined
  let leadingSinceMs = 0

  const submit = (change: NodeStateChange, ctx: ActorContext<NodeLifecycleMessage>): void => {
    if (submitting.has(change.id)) return
    submitting.add(change.id)
    ctx.log.info('node state changed', { ...change })
    const isCounted = change.state === 'dead'
    const command = {
      type: 'node/Verdict',
      atMs: ctx.wallMs(),
      id: change.id as NodeId,
      state: change.state,
      reason: change.reason,
      ...(isCounted ? { counted: true as const } : {}),
    } as const
    const submitted = { type: 'nodeLifecycle/Submitted', id: change.id } as const
    const work = consensus.submit(command, { timeoutMs: SUBMIT_TIMEOUT_MS })
    pipeEnd(ctx, work, submitted, 'node state not written', { id: change.id })
  }

  /** Since when this leader knows of nodes that have written nothing to the log themselves. */
  const silentSinceMs = new Map<string, number>()
  const unspokenMs = (node: Node, nowMs: number): number | undefined => {
    if (node.hasLog === true || node.state === 'left') {
      silentSinceMs.delete(node.id)
      return undefined
    }
    const sinceMs = silentSinceMs.get(node.id) ?? nowMs
    silentSinceMs.set(node.id, sinceMs)
    return nowMs - sinceMs
  }

  /** Every node of the roster as gossip, Raft and the log see it. */
  const observe = (status: ConsensusStatus, nowMs: number): readonly NodeObservation[] => {
    const memberStates = new Map(deps.members().map(member => [member.id, knownState(member)]))
    const suspicions = new Map(deps.suspicions().map(suspicion => [suspicion.id, suspicion]))
    const followers = new Map(status.followers.map(follower => [follower.id, follower]))
    const { nodes } = consensus.state()
    for (const known of silentSinceMs.keys()) if (!nodes.has(known as NodeId)) silentSinceMs.delete(known)
    return [...nodes.values()].map(node => {
      const suspicion = suspicions.get(node.id)
      // A new leader that the log still calls dead must declare itself alive.
      const isSelf = node.id === id
      const silentMs = unspokenMs(node, nowMs)
      return {
        ...(silentMs === undefined ? {} : { unspokenMs: silentMs }),
        ...(podsKeptMs.has(node.id) ? { isStopped: true } : {}),
        id: node.id,
        name: node.name,
        region: regionOf(node),
        zone: zoneOf(node),
        state: node.state,
        gossip: isSelf ? 'alive' : (memberStates.get(node.id) ?? null),
        accusers: suspicion?.confirmedBy ?? [],
        suspectedMs: suspicion === undefined ? null : nowMs - suspicion.sinceMs,
        contactMs: isSelf ? 0 : (followers.get(node.id)?.lastContactMs ?? null),
        contactEveryMs: followers.get(node.id)?.contactEveryMs ?? 0,
      }
    })
  }

  const checkAfter = (delayMs: number, ctx: ActorContext<NodeLifecycleMessage>): void => {
    cancelCheck()
    cancelCheck = ctx.after(delayMs, { type: 'nodeLifecycle/Check' })
  }

  const check = (ctx: ActorContext<NodeLifecycleMessage>): void => {
    const status = consensus.status()
    if (status.role !== 'leader') return checkAfter(CHECK_MS, ctx)
    const nowMs = ctx.monotonicMs()
    podsKeptMs = stoppedNodes.check(consensus.state(), { nowMs, wallMs: ctx.wallMs() })
    const nodes = observe(status, nowMs)
    checkAfter(nodes.every(isHealthy) ? CHECK_HEALTHY_MS : CHECK_MS, ctx)
    const doubted = new Set(nodes.filter(node => !isHealthy(node)).map(node => node.id))
    if (doubted.size > 0)
      for (const { id, progress } of status.followers)
        if (progress === 'relay' && doubted.has(id)) consensus.ask(id)
    // A leader that is being stopped declares no node dead: other nodes may be stopping with it.
    const hasQuorum = status.hasQuorum && !podsKeptMs.has(id)
    const leadingMs = nowMs - leadingSinceMs
    const { due, delayed } = massFailureDelay.check({
      self: id,
      nodes,
      changes: nodeStateChanges(nodes, { self: id, leadingMs, hasQuorum, unknownGraceMs: UNKNOWN_GRACE_MS })
        // It may run for some seconds more.
        .filter(({ id: other }) => !hasVanished(consensus.state().nodes.get(other as NodeId)!, ctx.wallMs())),
      isSound: hasQuorum && status.unfit !== 'loop',
      zoneLossMs: zoneLossMsOf(consensus.state().cluster),
      regionLossMs: regionLossMsOf(consensus.state().cluster),
      nowMs,
    })
    for (const [node, reason] of delayed)
      if (!delayReasons.has(node)) ctx.log.warn('node not declared dead yet', { id: node, reason })
    delayReasons = new Map([...delayed, ...delayReasonsOf(podsKeptMs)])
    for (const change of due) submit(change, ctx)
    const stopped = new Set(podsKeptMs.keys())
    deps.quorumKeeper.send({ type: 'quorumKeeper/Check', stopped, delayReasons })
  }

  return {
    start(ctx) {
      leadingSinceMs = ctx.monotonicMs()
      ctx.self.send({ type: 'nodeLifecycle/Check' })
    },
    receive(message, ctx) {
      switch (message.type) {
        case 'nodeLifecycle/Check':
          return check(ctx)
        case 'nodeLifecycle/MembersChanged':
          if (!isCheckDue) ctx.after(GATHER_MS, { type: 'nodeLifecycle/CheckOnce' })
          isCheckDue = true
          return
        case 'nodeLifecycle/CheckOnce':
          isCheckDue = false
          return check(ctx)
        case 'nodeLifecycle/Submitted':
          return void submitting.delete(message.id)
      }
    },
  }
}

/**
 * Null: gossip does not know the node. That includes one that it remembers from the disk, and that no member has heard since: a node
 * publishes metadata when it starts. After a power cut some machines start later than others, and keep their pods.
 */
const knownState = ({ state, metadata }: Member): MemberState | null =>
  state === 'dead' && Object.keys(metadata).length === 0 ? null : state

const isHealthy = ({ state, gossip, suspectedMs }: NodeObservation): boolean =>
  state === 'left' || (state === 'alive' && gossip === 'alive' && suspectedMs === null)

type Now = { readonly nowMs: number; readonly wallMs: number }
type Stop = { readonly stopped: Node['stopped']; readonly untilMs: number }

/**
 * For how long the pods of each stopped node are still kept there. The leader counts on its own monotonic clock from the moment when it learns
 * of the stop. A leader that is elected later only has the time in the log.
 */
export class StoppedNodes {
  #known: ReadonlyMap<NodeId, Stop> | null = null

  /** Milliseconds left, by node id. Nodes whose time is over are missing. */
  check({ nodes }: Pick<State, 'nodes'>, { nowMs, wallMs }: Now): ReadonlyMap<string, number> {
    const known = new Map<NodeId, Stop>()
    for (const [id, node] of nodes) {
      const { stopped } = node
      const leftMs = podsKeptMsOf(node, wallMs)
      if (stopped === undefined || leftMs === null) continue
      const before = this.#known?.get(id)
      const isNew = this.#known !== null && before?.stopped !== stopped
      known.set(id, {
        stopped,
        untilMs: isNew ? nowMs + stopped.keepPodsMs : (before?.untilMs ?? nowMs + leftMs),
      })
    }
    this.#known = known
    const left = [...known].map(([id, { untilMs }]) => [id, untilMs - nowMs] as const)
    return new Map(left.filter(([, leftMs]) => leftMs > 0))
  }
}

/** Why each of them is not declared dead, by node id. */
const delayReasonsOf = (leftMs: ReadonlyMap<string, number>): ReadonlyMap<string, string> =>
  new Map([...leftMs].map(([id, ms]) => [id, stoppedWords(ms)]))
