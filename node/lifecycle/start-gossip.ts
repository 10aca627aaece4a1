/** Starts the SWIM actor, and publishes this node's health (disk latency, clock skew, pressure) as gossip metadata. */
import { lan, type Member } from '../../gossip/index.ts'
import type { DiskProblem } from '../../scheduler/index.ts'
import type { ActorRef } from '../actor/actor.ts'
import type { ActorSystem } from '../actor/system.ts'
import type { RunningConsensus } from '../consensus/create.ts'
import { NodeMetadata } from '../membership/metadata/node-metadata.ts'
import { rememberedMember, rosterOf, selfMember } from '../membership/roster.ts'
import {
  type GossipView,
  SWIM_SPAWN,
  type SwimDeps,
  type SwimMessage,
  swimActor,
} from '../membership/swim.actor.ts'
import type { NodeParts } from './node-parts.ts'

type GossipDeps = {
  readonly system: ActorSystem
  readonly consensus: RunningConsensus
  readonly takeHeard: SwimDeps['takeHeard']
  readonly onChange: (facts: Parameters<SwimDeps['listener']>[1]) => void
}

type RunningGossip = {
  readonly actor: ActorRef<SwimMessage>
  /** Null until the actor has reported for the first time. */
  view(): GossipView | null
  members(): readonly Member[]
  /** Measures this node, and gossips the metadata if it has changed. */
  updateMetadata(): void
  readonly endDiskWatch: (() => void) | undefined
}

export const startGossip = (
  parts: NodeParts,
  { system, consensus, takeHeard, onChange }: GossipDeps,
): RunningGossip => {
  const { clock, transport } = parts
  let view: GossipView | null = null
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
    roster: () => rosterOf(consensus.state(), parts.id),
    known: () => [...parts.knownPeers].map(([peer, addresses]) => rememberedMember(peer, addresses)),
    takeHeard,
    listener: (next, facts) => {
      view = next
      onChange(facts)
    },
  })
  const swimRef = system.spawn('swim', swim.create, SWIM_SPAWN)
  swim.listen(swimRef, transport)
  const members = (): readonly Member[] => view?.members ?? []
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
  return { actor: swimRef, view: () => view, members, updateMetadata, endDiskWatch }
}
