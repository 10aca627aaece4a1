/**
 * The supervisor of the control loops, comparable to kube-controller-manager. It runs on every node, starts the loops
 * when the node becomes the Raft leader, and stops them when it loses leadership.
 *
 * The loops schedule pods, declare nodes dead or alive, fence unreachable nodes, select voters, drain unhealthy nodes,
 * fail over volumes and autoscale. Each reads the replicated state and gossip, and acts by submitting commands to Raft.
 * None needs a handover: a new leader rebuilds its view from the state.
 */

import type { Member, SuspicionStatus } from '../../gossip/index.ts'
import type { OfferBook } from '../../scheduler/index.ts'
import type { ActorContext, ActorRef, Behavior } from '../actor/actor.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { autoDrainActor } from './auto-drain.actor.ts'
import { type AutoscalerDeps, autoscalerActor } from './autoscaler.actor.ts'
import { type MachinesDeps, machinesActor } from './cluster-autoscaler.actor.ts'
import { fencingActor } from './fencing.actor.ts'
import {
  type NodeLifecycleDeps,
  type NodeLifecycleMessage,
  nodeLifecycleActor,
} from './node-lifecycle.actor.ts'
import { plannerActor } from './planner.actor.ts'
import { terminationActor } from './termination-notice.actor.ts'
import { volumesActor } from './volumes.actor.ts'
import type { VoteReasons } from './vote-reasons.ts'
import { voterActor } from './voter-selection.actor.ts'
import type { VoterPolicy } from './voter-selection.ts'

/** Lets a dialect (an API such as Marathon's or Mesos') run its own actors on the leader. */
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
  /** The members that gossip suspects, each with the members that have confirmed the suspicion. */
  readonly suspicions: () => readonly SuspicionStatus[]
  /** Probes a node's machine, to tell a stalled daemon from a dead machine. */
  readonly probeHost: NodeLifecycleDeps['probeHost']
  /** Returns a new random seed for each scheduling plan, to break ties between equally good nodes. */
  readonly seed: () => number
  /** Resource offers for Mesos frameworks. If absent, no offers are made. */
  readonly offers?: OfferBook
  readonly leaderHooks?: readonly LeaderHooks[]
  readonly policy?: Partial<VoterPolicy>
  /** If absent, workload autoscaling is disabled. */
  readonly autoscaling?: Omit<AutoscalerDeps, 'consensus'>
  /** Calls the cluster autoscaler's hook. If absent, cluster autoscaling is disabled. */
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
  // The actor names appear in the node's status, so they stay the same across versions.
  const planner = ctx.spawn('planner', () => plannerActor(deps))
  const voterSelector = ctx.spawn('quorum-keeper', () => voterActor(deps))
  const nodeLifecycle = ctx.spawn('node-lifecycle', () => nodeLifecycleActor({ ...deps, voterSelector }))
  const autoDrain = ctx.spawn('auto-drain', () => autoDrainActor(deps))
  const fencing = ctx.spawn('silence', () => fencingActor(deps))
  const termination = ctx.spawn('vanishing', () => terminationActor(deps))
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
  const volumes = ctx.spawn('volume-failover', () => volumesActor(deps))
  const always = [planner, voterSelector, nodeLifecycle, autoDrain, fencing, termination, volumes]
  return {
    all: [...always, ...contributed, ...autoscalers, ...machines],
    nodeLifecycle,
  }
}
