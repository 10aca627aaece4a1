/**
 * Merges the claims of other members into the own view. No claim alone ends a member: "dead", and "left" from a third party, only
 * start a suspicion. This node itself declares the death, if the member does not refute in time.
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

/** Members that are told directly when this node leaves. The others learn it from them and by pub/sub. */
const LEAVE_RECIPIENTS_MAX = 64

/** `from` is the authenticated sender; null: the claim is from the disk. */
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
      return believeAlive(core, claim, known)
    case 'left':
      if (isFirstHand) return believeEnd(core, claim, known)
      if (!isRunning(known)) return believeEnd(core, claimAgainst(known, claim), known)
      return suspect(core, { ...accusation(known, rumor, from), accuser: null, outcome: 'left' })
    case 'dead':
      if (!isRunning(known)) return believeEnd(core, claimAgainst(known, claim), known)
      return suspect(core, accusation(known, rumor, from))
    case 'suspect':
      return suspect(core, accusation(known, rumor, from))
  }
}

/** An accuser cannot change the addresses of a known incarnation. */
const claimAgainst = (known: Member, claim: Member): Member =>
  claim.incarnation === known.incarnation ? { ...known, state: claim.state } : claim

/** Only a member may report another node, not the node itself. */
function reportUnconfirmed(core: Core, unconfirmed: Member, from: NodeId | null): void {
  if (from === null || from === unconfirmed.id || !isRunning(unconfirmed)) return
  core.out.report({ type: 'unconfirmed-member', unconfirmed, by: from })
}

/** The accuser only counts if it is the sender. */
const accusation = (known: Member, { member, by, isRefused }: Rumor, from: NodeId | null): Accusation => ({
  claim: claimAgainst(known, member),
  by,
  accuser: from !== null && by === from && from !== member.id ? from : null,
  isRefused: isRefused === true,
  outcome: 'dead',
})

function believeAlive(core: Core, claim: Member, known: Member): void {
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

function believeEnd(core: Core, claim: Member, known: Member): void {
  if (compareClaims(claim, known) === 0) return
  if (claim.state === 'left') core.suspicions.delete(claim.id)
  core.peers.set(claim)
  disseminate(core, rumorAbout(core, claim))
  if (claim.state === 'left' && known.state !== 'left')
    core.out.report({ type: 'member-left', member: claim })
}

/**
 * Answers outdated claims. A subject with an older incarnation, or one that counts as dead here, must know that to refute it. A member
 * that still passes on a refuted suspicion has missed the refutation, and would declare a healthy member dead.
 */
function correctSender(core: Core, known: Member, rumor: Rumor, from: NodeId | null): void {
  if (from === null) return
  const isSubject = from === known.id && rumor.by === known.id
  // A published rumour reaches all members, and not all of them should answer.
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
  // A refutation shows that this node is slow (Lifeguard §IV.A), unless the claim is about a previous run.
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

/** Sends this node's own claim to all members. */
export function announceSelf(core: Core): void {
  const rumor: Rumor = { member: core.self, by: core.self.id }
  disseminate(core, rumor, 'gossip')
  core.out.publish(rumor)
}

/** A claim from the subject itself needs no confirmation, so some members get it directly. */
export function announceLeave(core: Core): void {
  core.self = { ...core.self, state: 'left' }
  announceSelf(core)
  for (const { id } of core.peers.pickNear(LEAVE_RECIPIENTS_MAX, isRunning)) sendSelf(core, id)
  core.out.report({ type: 'member-left', member: core.self })
}

function sendSelf(core: Core, to: NodeId): void {
  core.out.send(to, { type: 'gossip', rumors: [{ member: core.self, by: core.self.id }] })
}
