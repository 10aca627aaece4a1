/** Runs on every node. On the leader it runs the actors that control the cluster, and stops them when leadership ends. */
import type { Member, SuspicionStatus } from '../../gossip/index.ts'
import type { OfferBook } from '../../scheduler/index.ts'
import type { ActorContext, ActorRef, Behavior } from '../actor/actor.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { autoDrainActor } from './auto-drain.actor.ts'
import { type AutoscalerDeps, autoscalerActor } from './autoscaler.actor.ts'
import { silenceActor } from './fencing.actor.ts'
import { type MachinesDeps, machinesActor } from './machines.actor.ts'
import { type NodeLifecycleMessage, nodeLifecycleActor } from './node-lifecycle.actor.ts'
import { plannerActor } from './planner.actor.ts'
import { quorumKeeperActor } from './quorum-keeper.actor.ts'
import type { KeeperPolicy } from './quorum-keeper.ts'
import { vanishingActor } from './vanishing.actor.ts'
import type { VoteReasons } from './vote-reasons.ts'

/** The interface by which a dialect runs actors on the leader. */
export type LeaderHooks = {
  /** Actor factories by actor name. The actors start when this node becomes the leader, and stop when it loses leadership. */
  readonly leaderActors?: Readonly<Record<string, () => Behavior<unknown>>>
}

export type ControllerDeps = {
  readonly id: string
  /** `onLeadership` reports true only once the leader's state holds every committed entry. */
  readonly consensus: Consensus & { onLeadership(listener: (isLeading: boolean) => void): () => void }
  /** Gossip's current view. */
  readonly members: () => readonly Member[]
  /** The members that gossip suspects, and which members accuse them. */
  readonly suspicions: () => readonly SuspicionStatus[]
  /** Decides between equal nodes. A new one for each plan. */
  readonly seed: () => number
  /** Absent: nobody gets offers. */
  readonly offers?: OfferBook
  readonly leaderHooks?: readonly LeaderHooks[]
  readonly policy?: Partial<KeeperPolicy>
  /** Absent: no workload scales itself. */
  readonly autoscaling?: Omit<AutoscalerDeps, 'consensus'>
  /** Absent: the cluster asks for no machines. */
  readonly callHook?: MachinesDeps['callHook']
  readonly onVoteReasons?: (reasons: () => VoteReasons) => void
}

export type ControllerMessage =
  | { readonly type: 'controller/LeadershipChanged'; readonly isLeading: boolean }
  | { readonly type: 'controller/MembersChanged' }

type LeaderActors = {
  readonly all: readonly ActorRef<never>[]
  readonly nodeLifecycle: ActorRef<NodeLifecycleMessage>
}

export const controllerActor = (deps: ControllerDeps): Behavior<ControllerMessage> => {
  let running: LeaderActors | null = null
  let unsubscribe: () => void = () => undefined
  return {
    start(ctx) {
      unsubscribe = deps.consensus.onLeadership(isLeading =>
        ctx.self.send({ type: 'controller/LeadershipChanged', isLeading }),
      )
    },
    stop: () => unsubscribe(),
    receive(message, ctx) {
      switch (message.type) {
        case 'controller/MembersChanged':
          return running?.nodeLifecycle.send({ type: 'nodeLifecycle/MembersChanged' })
        case 'controller/LeadershipChanged':
          for (const actor of running?.all ?? []) ctx.stop(actor)
          running = message.isLeading ? startAll(deps, ctx) : null
          return
      }
    },
  }
}

const startAll = (deps: ControllerDeps, ctx: ActorContext<ControllerMessage>): LeaderActors => {
  const planner = ctx.spawn('planner', () => plannerActor(deps))
  const quorumKeeper = ctx.spawn('quorum-keeper', () => quorumKeeperActor(deps))
  const nodeLifecycle = ctx.spawn('node-lifecycle', () => nodeLifecycleActor({ ...deps, quorumKeeper }))
  const autoDrain = ctx.spawn('auto-drain', () => autoDrainActor(deps))
  const silence = ctx.spawn('silence', () => silenceActor(deps))
  const vanishing = ctx.spawn('vanishing', () => vanishingActor(deps))
  const { id, consensus, autoscaling, callHook, leaderHooks = [] } = deps
  const contributed = leaderHooks
    .flatMap(({ leaderActors = {} }) => Object.entries(leaderActors))
    .map(([name, create]) => ctx.spawn(name, create))
  const autoscalers =
    autoscaling === undefined
      ? []
      : [ctx.spawn('autoscaler', () => autoscalerActor({ consensus, ...autoscaling }))]
  const machines =
    callHook === undefined ? [] : [ctx.spawn('machines', () => machinesActor({ id, consensus, callHook }))]
  const always = [planner, quorumKeeper, nodeLifecycle, autoDrain, silence, vanishing]
  return {
    all: [...always, ...contributed, ...autoscalers, ...machines],
    nodeLifecycle,
  }
}
