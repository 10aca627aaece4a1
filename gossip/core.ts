/**
 * The mutable state that all parts of the SWIM protocol share, and the functions that disseminate rumours. `Swim` owns
 * the state.
 */
import type { Awareness } from './awareness.ts'
import type { Outbox } from './effects.ts'
import type { FalseSuspicions } from './false-suspicions.ts'
import type { Input } from './input.ts'
import { isRunning, type Member, type NodeId } from './member.ts'
import type { Rumor } from './message.ts'
import type { Options } from './options.ts'
import type { Peers } from './peers.ts'
import type { Rumors } from './rumors.ts'

/** The suspicion of one member. It is retained after the member is declared dead. */
export type Suspicion = {
  readonly incarnation: number
  readonly sinceMs: number
  /**
   * The number of confirmations that shortens the timeout to its minimum (Lifeguard's K). It is capped by the number of
   * members that could confirm when the suspicion began.
   */
  readonly expected: number
  /**
   * True if the member had just joined or rejoined, and may be busy starting. Only refused connections shorten such a
   * suspicion.
   */
  readonly isSettling: boolean
  /** The author of the rumour that started the suspicion. */
  readonly by: NodeId
  /** The members that reported first-hand that their probe of the suspect failed. */
  readonly accusers: NodeId[]
  /** The state that the member gets when the suspicion times out. */
  outcome: 'dead' | 'left'
  /** The accusers that got "connection refused", which means that the host is up but the process is not. */
  readonly refused: NodeId[]
  /** Identifies the current deadline timer. Timers with another token are stale. */
  token: number
  /** True once the deadline was extended because this node stalled. That happens at most once. */
  hasGrace: boolean
}

/**
 * How a membership change is disseminated.
 * - `gossip`: in dedicated gossip rounds, and piggybacked on other messages.
 * - `piggyback`: only piggybacked, as a fallback, because pub/sub has already broadcast the change.
 * - `none`: not at all, because the other members already know the change.
 */
export type Dissemination = 'gossip' | 'piggyback' | 'none'

export type Core = {
  options: Options
  readonly random: () => number
  readonly peers: Peers
  readonly rumors: Rumors
  readonly awareness: Awareness
  readonly falseSuspicions: FalseSuspicions
  readonly suspicions: Map<NodeId, Suspicion>
  /** Members to probe at the end of this step. */
  readonly probeSoon: Set<NodeId>
  self: Member
  /** How the changes of the current step are disseminated. */
  dissemination: Dissemination
  nowMs: number
  out: Outbox
  /**
   * The counter for timer tokens and probe sequence numbers. It starts at a random value, so that acks from before a
   * restart do not match.
   */
  nextNumber: number
}

/** Scales a timeout by this node's local health and by the cluster's recent false suspicions. */
export const scaleTimeout = (core: Core, ms: number): number =>
  core.awareness.scale(scalePeerTimeout(core, ms))

/** Scales a timeout by the cluster's recent false suspicions only. */
export const scalePeerTimeout = ({ falseSuspicions, peers, nowMs }: Core, ms: number): number =>
  falseSuspicions.scale(ms, peers.runningCount + 1, nowMs)

/**
 * Selects the rumours to piggyback on one message. If `to` is not considered alive, the first rumour says so, and `to`
 * can refute it (Lifeguard's buddy system, §IV.C).
 */
export function rumorsFor(core: Core, to: NodeId): Rumor[] {
  const { options, peers, rumors } = core
  const repeatMax = options.retransmitFactor * Math.ceil(Math.log10(peers.runningCount + 2))
  const taken = rumors.take(to, { bytesMax: options.piggybackBytesMax, repeatMax })
  const known = peers.get(to)
  return known === undefined || known.state === 'alive' ? taken : [rumorAbout(core, known), ...taken]
}

/**
 * Chooses how to disseminate the changes that an input causes. A full member list is not passed on, because other
 * members already know it.
 */
export function disseminationOf(input: Input): Dissemination {
  if (input.type === 'rumorReceived') return 'piggyback'
  const isFullState =
    input.type === 'receive' && input.message.type === 'sync' && input.message.parts === undefined
  return isFullState || input.type === 'join' ? 'none' : 'gossip'
}

export function disseminate(core: Core, rumor: Rumor, how: Dissemination = core.dissemination): void {
  if (how === 'none') core.rumors.forget(rumor.member.id)
  else core.rumors.add(rumor, how === 'gossip')
}

/** Runs one gossip round: sends the queued rumours to a few random neighbours. */
export function gossipRound(core: Core): void {
  for (const { id } of core.peers.pickNear(core.options.gossipFanout, isRunning)) {
    const rumors = rumorsFor(core, id)
    if (rumors.length > 0) core.out.send(id, { type: 'gossip', rumors })
  }
}

/**
 * Builds the rumour that this node sends about a member. This node is the author if its own probe of the member failed.
 */
export function rumorAbout(core: Core, member: Member): Rumor {
  const suspicion = core.suspicions.get(member.id)
  if (suspicion === undefined || member.state === 'alive') return { member, by: member.id }
  if (!suspicion.accusers.includes(core.self.id)) return { member, by: suspicion.by }
  const isRefused = suspicion.refused.includes(core.self.id)
  return { member, by: core.self.id, ...(isRefused ? { isRefused } : {}) }
}
