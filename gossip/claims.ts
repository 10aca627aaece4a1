/**
 * Merges claims (statements about a member's state and incarnation) from other nodes into this node's member list. A
 * single claim never marks a running member as dead: "dead", and "left" from a third party, only start a suspicion.
 * This node declares the member dead itself if the member does not refute the suspicion in time.
 */
import type { Core } from './core.ts'
import { disseminate, rumorAbout } from './core.ts'
import {
  compareClaims,
  contentOf,
  INCARNATION_LEAP_MAX,
  INCARNATION_MAX,
  isRunning,
  type Member,
  type NodeId,
} from './member.ts'
import type { Rumor } from './message.ts'
import { type Accusation, addConfirmation, suspect } from './suspicion.ts'

/**
 * Maximum number of members that this node notifies directly when it leaves. The rest learn of it by gossip and
 * pub/sub.
 */
const LEAVE_RECIPIENTS_MAX = 64

/**
 * Merges one claim. `from` is the authenticated sender, or null if the claim came with a `join` input, for example from
 * disk.
 */
export function mergeRumor(core: Core, rumor: Rumor, from: NodeId | null): void {
  const claim = rumor.member
  if (claim.id === core.self.id) return mergeClaimAboutSelf(core, claim, from)
  const known = core.peers.get(claim.id)
  if (known === undefined) return reportUnconfirmed(core, claim, from)
  addConfirmation(core, rumor, from)
  if (compareClaims(claim, known) < 0) return correctSender(core, known, rumor, from)

  const isFirstHand = from === claim.id && rumor.by === claim.id
  if (from !== claim.id && claim.incarnation > known.incarnation + INCARNATION_LEAP_MAX) return
  switch (claim.state) {
    case 'alive':
      return acceptAlive(core, claim, known)
    case 'left':
      if (isFirstHand) return acceptDeadOrLeft(core, claim, known)
      if (!isRunning(known)) return acceptDeadOrLeft(core, claimAgainst(known, claim), known)
      return suspect(core, { ...toAccusation(known, rumor, from), accuser: null, outcome: 'left' })
    case 'dead':
      if (!isRunning(known)) return acceptDeadOrLeft(core, claimAgainst(known, claim), known)
      return suspect(core, toAccusation(known, rumor, from))
    case 'suspect':
      return suspect(core, toAccusation(known, rumor, from))
  }
}

/**
 * Keeps the known addresses and metadata if the incarnation is unchanged, so that an accuser can change only the state.
 */
const claimAgainst = (known: Member, claim: Member): Member =>
  claim.incarnation === known.incarnation ? { ...known, state: claim.state } : claim

/**
 * Reports a claim about a node that is not in the roster. The claim must come from another member, not from that node.
 */
function reportUnconfirmed(core: Core, unconfirmed: Member, from: NodeId | null): void {
  if (from === null || from === unconfirmed.id || !isRunning(unconfirmed)) return
  core.out.report({ type: 'unconfirmed-member', unconfirmed, by: from })
}

/** Builds an accusation from a rumour. The author counts as an accuser only if it sent the rumour itself. */
const toAccusation = (known: Member, { member, by, isRefused }: Rumor, from: NodeId | null): Accusation => ({
  claim: claimAgainst(known, member),
  by,
  accuser: from !== null && by === from && from !== member.id ? from : null,
  isRefused: isRefused === true,
  outcome: 'dead',
})

function acceptAlive(core: Core, claim: Member, known: Member): void {
  if (compareClaims(claim, known) === 0) return
  if (known.state === 'suspect')
    core.falseSuspicions.note(claim.id, core.suspicions.get(claim.id)?.accusers ?? [], core.nowMs)
  core.suspicions.delete(claim.id)
  core.peers.set(claim)
  if (!isRunning(known)) core.peers.noteArrival(claim.id, core.nowMs)
  disseminate(core, { member: claim, by: claim.id })
  if (known.state === 'alive') core.out.report({ type: 'member-changed', member: claim })
  else core.out.report({ type: 'member-alive', member: claim, before: known.state })
}

function acceptDeadOrLeft(core: Core, claim: Member, known: Member): void {
  if (compareClaims(claim, known) === 0) return
  if (claim.state === 'left') core.suspicions.delete(claim.id)
  core.peers.set(claim)
  disseminate(core, rumorAbout(core, claim))
  if (claim.state === 'left' && known.state !== 'left')
    core.out.report({ type: 'member-left', member: claim })
}

/**
 * Replies to an outdated claim with the current one. A member that announces an old incarnation, or that this node
 * considers dead, needs the current claim in order to refute it. A member that still spreads a refuted suspicion has
 * missed the refutation, and would declare a healthy member dead.
 */
function correctSender(core: Core, known: Member, rumor: Rumor, from: NodeId | null): void {
  if (from === null) return
  const isSubject = from === known.id && rumor.by === known.id
  // A pub/sub rumour reaches all members, so replying to it would flood the sender.
  const isMisled =
    known.state === 'alive' && rumor.member.state === 'suspect' && core.dissemination === 'gossip'
  if (isSubject || isMisled) core.out.send(from, { type: 'gossip', rumors: [rumorAbout(core, known)] })
}

function mergeClaimAboutSelf(core: Core, claim: Member, from: NodeId | null): void {
  const { self } = core
  if (self.state === 'left' || from === self.id) return
  const order = compareClaims(claim, self)
  if (order === 0) return
  if (claim.incarnation < self.incarnation) {
    // The claim is outdated, but its sender should know that this node is alive.
    if (claim.state !== 'alive' && from !== null) sendSelf(core, from)
    return
  }
  if (claim.incarnation + 1 >= INCARNATION_MAX) return
  core.self = { ...self, incarnation: claim.incarnation + 1 }
  // Having to refute suggests that this node is slow (Lifeguard §IV.A), unless the claim predates its restart.
  if (claim.state !== 'alive' && claim.incarnation === self.incarnation) core.awareness.worsen()
  core.out.report({
    type: 'self-refuted',
    claim: claim.state,
    from: from ?? self.id,
    incarnation: core.self.incarnation,
  })
  announceSelf(core)
  if (from !== null) sendSelf(core, from)
}

/** Changes this node's addresses or metadata. Raises the incarnation only if the content has changed. */
export function updateSelf(core: Core, self: Member): void {
  if (contentOf(self) === contentOf(core.self)) return
  core.self = { ...self, incarnation: self.incarnation + 1 }
  core.out.report({ type: 'member-changed', member: core.self })
  announceSelf(core)
}

/** Broadcasts this node's own state to all members. */
export function announceSelf(core: Core): void {
  const rumor: Rumor = { member: core.self, by: core.self.id }
  disseminate(core, rumor, 'gossip')
  core.out.publish(rumor)
}

/**
 * Announces a graceful leave. Only a first-hand leave takes effect without a suspicion, so some members get it
 * directly.
 */
export function announceLeave(core: Core): void {
  core.self = { ...core.self, state: 'left' }
  announceSelf(core)
  for (const { id } of core.peers.pickNear(LEAVE_RECIPIENTS_MAX, isRunning)) sendSelf(core, id)
  core.out.report({ type: 'member-left', member: core.self })
}

function sendSelf(core: Core, to: NodeId): void {
  core.out.send(to, { type: 'gossip', rumors: [{ member: core.self, by: core.self.id }] })
}
