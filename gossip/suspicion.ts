/**
 * SWIM's suspicion mechanism with Lifeguard's dynamic timeout (§IV.B). A suspect that does not refute in time is
 * declared dead. An accuser is a member that reports first-hand that its probe of the suspect failed.
 */
import type { Core, Suspicion } from './core.ts'
import { disseminate, rumorAbout, scalePeerTimeout, scaleTimeout } from './core.ts'
import type { Timer } from './effects.ts'
import type { Member, NodeId } from './member.ts'
import type { Rumor } from './message.ts'

/** The number of accusers required to declare a member dead, unless this node's own probe failed. */
const ACCUSERS_MIN = 2

/** Further accusers are ignored and not gossiped, because all members may detect a failure at once. */
const ACCUSERS_MAX = 4

/** The average number of members that publish a refused connection within `refusedSuspicionMs`. */
const REFUSALS_PUBLISHED = 4

/** The average number of a suspect's neighbours that probe it to confirm the suspicion. */
const PROBERS_MEAN = 4

/** The suspicion timeout falls logarithmically from `maxMs` to `minMs` as confirmations arrive. */
export function suspicionTimeoutMs(span: {
  readonly minMs: number
  readonly maxMs: number
  readonly expected: number
  readonly confirmations: number
}): number {
  if (span.expected <= 0) return span.minMs
  const share = Math.log(span.confirmations + 1) / Math.log(span.expected + 1)
  return Math.max(span.minMs, span.maxMs - (span.maxMs - span.minMs) * share)
}

/**
 * `accuser` is set if the sender's own probe failed. `isRefused` is true if the member's host refused the connection.
 */
export type Accusation = {
  readonly claim: Member
  readonly by: NodeId
  readonly accuser: NodeId | null
  readonly isRefused: boolean
  readonly outcome: 'dead' | 'left'
}

/** Starts a suspicion, or confirms an existing one. The caller has checked that the claim is not outdated. */
export function suspect(core: Core, accusation: Accusation): void {
  const { claim } = accusation
  const known = core.peers.get(claim.id)
  const existing = core.suspicions.get(claim.id)
  if (known?.state === 'suspect' && existing?.incarnation === claim.incarnation) {
    confirm(core, known, existing, accusation)
  } else {
    begin(core, accusation)
  }
}

function begin(core: Core, { claim, by, accuser, isRefused, outcome }: Accusation): void {
  const member: Member = { ...claim, state: 'suspect' }
  const others = core.peers.aliveCount - (core.peers.get(claim.id)?.state === 'alive' ? 1 : 0)
  const suspicion: Suspicion = {
    incarnation: claim.incarnation,
    sinceMs: core.nowMs,
    expected: Math.min(core.options.confirmationsWanted, others),
    isSettling: core.peers.hasArrivedSince(claim.id, core.nowMs - core.options.startGraceMs),
    by,
    accusers: accuser === null ? [] : [accuser],
    refused: accuser !== null && isRefused ? [accuser] : [],
    outcome,
    token: 0,
    hasGrace: false,
  }
  core.suspicions.set(claim.id, suspicion)
  core.peers.set(member)
  core.out.report({ type: 'member-suspect', member, confirmedBy: [...suspicion.accusers] })
  spread(core, member, accuser)
  startDeadline(core, member, core.nowMs + timeoutMs(core, suspicion))
  // If this node is the accuser, no further probe is needed here. Other neighbours see a closed connection on their
  // own.
  if (accuser !== core.self.id) maybeProbe(core, claim.id, isRefused ? ACCUSERS_MIN : PROBERS_MEAN)
}

function confirm(core: Core, member: Member, suspicion: Suspicion, accusation: Accusation): void {
  if (accusation.outcome === 'left') suspicion.outcome = 'left'
  const { accuser } = accusation
  const { accusers, refused } = suspicion
  if (accuser === null) return
  const isRefusal = accusation.isRefused && !refused.includes(accuser)
  const isNew = !accusers.includes(accuser)
  if (!isNew && !isRefusal) return
  // This node's own accusation always counts. Others count only up to ACCUSERS_MAX.
  if (isNew && accusers.length >= ACCUSERS_MAX && accuser !== core.self.id) return
  if (isRefusal) refused.push(accuser)
  if (isNew) accusers.push(accuser)
  core.out.report({ type: 'suspicion-confirmed', member, confirmedBy: [...accusers] })
  if (accusers.length <= ACCUSERS_MAX) spread(core, member, accuser)
  startDeadline(core, member, suspicion.sinceMs + timeoutMs(core, suspicion))
}

/** Records further accusers of a member that is already dead, because the Raft leader counts them. */
export function addConfirmation(core: Core, { member, by }: Rumor, from: NodeId | null): void {
  const known = core.peers.get(member.id)
  const suspicion = core.suspicions.get(member.id)
  if (from === null || by !== from || from === member.id || known?.state !== 'dead') return
  if (member.state !== 'suspect' && member.state !== 'dead') return
  if (suspicion?.incarnation !== member.incarnation || suspicion.accusers.includes(from)) return
  if (suspicion.accusers.length >= ACCUSERS_MAX) return
  suspicion.accusers.push(from)
  core.out.report({ type: 'suspicion-confirmed', member: known, confirmedBy: [...suspicion.accusers] })
}

/** Handles a suspicion's deadline. Does nothing if the timer is stale or the member has refuted. */
export function endSuspicion(
  core: Core,
  timer: Timer & { type: 'suspicion-deadline' },
  isLate: boolean,
): void {
  const suspicion = core.suspicions.get(timer.id)
  const known = core.peers.get(timer.id)
  if (suspicion?.token !== timer.token || known?.state !== 'suspect') return
  if (isLate && !suspicion.hasGrace) {
    // This node stalled, so a refutation may still be unread in its socket buffers.
    const { refusedSuspicionMs, suspicionMinMs } = core.options
    suspicion.hasGrace = true
    return startDeadline(
      core,
      known,
      core.nowMs + (isDown(core, suspicion) ? refusedSuspicionMs : suspicionMinMs),
    )
  }
  const graceMs = extensionMs(core, known.id, suspicion)
  if (graceMs === 0) return declare(core, known, suspicion)
  core.probeSoon.add(timer.id)
  startDeadline(core, known, core.nowMs + graceMs)
}

/**
 * Returns how long to extend a suspicion because the member still sends messages or has too few accusers, or 0 to end
 * it.
 */
function extensionMs(core: Core, id: NodeId, suspicion: Suspicion): number {
  const { suspicionMinMs, probeDeadlineMs } = core.options
  const { accusers, sinceMs } = suspicion
  const silentMs = core.peers.silentMs(id, core.nowMs)
  // A member that still sends to this node will learn of the suspicion and refute it. After a refused connection, only
  // messages since the suspicion began count, and only briefly, because they may have been in flight. The result is
  // rounded up, because the clock may not advance by a fraction of a millisecond.
  const requiredMs = isDown(core, suspicion) ? Math.min(core.nowMs - sinceMs, suspicionMinMs) : suspicionMinMs
  if (silentMs < requiredMs) return Math.ceil(Math.max(1, suspicionMinMs - silentMs))
  // A single accuser may be the faulty one. Without a second accuser, this node probes the member first.
  const isConfirmed = accusers.includes(core.self.id) || accusers.length >= ACCUSERS_MIN
  return isConfirmed ? 0 : Math.ceil(scaleTimeout(core, probeDeadlineMs)) + 1
}

/**
 * Whether the suspect's host has refused connections from two members, or from this node if no other member can
 * confirm.
 */
const isDown = (core: Core, { refused, expected }: Suspicion): boolean =>
  refused.length >= ACCUSERS_MIN || (expected === 0 && refused.includes(core.self.id))

function declare(core: Core, known: Member, suspicion: Suspicion): void {
  const member: Member = { ...known, state: suspicion.outcome }
  if (!core.peers.isFullMesh) core.falseSuspicions.noteDeath(core.nowMs)
  core.peers.set(member)
  if (member.state === 'left') core.out.report({ type: 'member-left', member })
  else core.out.report({ type: 'member-dead', member, confirmedBy: [...suspicion.accusers] })
  // Each node declares the death on its own. If there was only one accuser, the other nodes need this rumour as a
  // confirmation.
  if (suspicion.accusers.length > 1) disseminate(core, rumorAbout(core, member), 'piggyback')
  else spread(core, member, core.self.id)
}

/** Gossips a suspicion or death. It also goes to pub/sub only if this node observed the failure itself. */
function spread(core: Core, member: Member, accuser: NodeId | null): void {
  const rumor = rumorAbout(core, member)
  if (accuser === core.self.id && rumor.by === core.self.id) {
    if (rumor.isRefused === true) publishRefusalSoon(core, member)
    else core.out.publish(rumor)
  }
  disseminate(core, rumor)
}

/**
 * All neighbours detect a process exit at the same moment, but a few publications suffice. So each neighbour waits for
 * a random delay, which grows with the number of neighbours.
 */
function publishRefusalSoon(core: Core, { id, incarnation }: Member): void {
  const delayMsMax =
    core.options.refusedSuspicionMs * Math.max(1, core.peers.neighbours.size / REFUSALS_PUBLISHED)
  const dueMs = core.nowMs + core.random() * delayMsMax
  core.out.startTimer({ type: 'publish-refusal', id, incarnation, dueMs }, core.nowMs)
}

/** Publishes the refused connection, unless enough other members have already done so. */
export function publishConnectionRefused(core: Core, timer: Timer & { type: 'publish-refusal' }): void {
  const suspicion = core.suspicions.get(timer.id)
  const known = core.peers.get(timer.id)
  if (suspicion?.incarnation !== timer.incarnation || known === undefined) return
  const others = suspicion.refused.filter(id => id !== core.self.id)
  if (others.length < ACCUSERS_MIN) core.out.publish(rumorAbout(core, known))
}

function startDeadline(core: Core, member: Member, dueMs: number): void {
  const suspicion = core.suspicions.get(member.id)
  if (suspicion === undefined) return
  suspicion.token = core.nextNumber++
  core.out.startTimer(
    {
      type: 'suspicion-deadline',
      id: member.id,
      incarnation: member.incarnation,
      token: suspicion.token,
      // A confirmation can move the deadline into the past. Clamp it, so that the timer does not look like a stall.
      dueMs: Math.max(dueMs, core.nowMs),
    },
    core.nowMs,
  )
}

function timeoutMs(core: Core, suspicion: Suspicion): number {
  const { suspicionMinMs, suspicionMaxMs, refusedSuspicionMs } = core.options
  const { expected, accusers, isSettling } = suspicion
  if (isDown(core, suspicion)) return refusedSuspicionMs
  if (isSettling) return scaleTimeout(core, suspicionMaxMs)
  const durationMs = suspicionTimeoutMs({
    minMs: suspicionMinMs,
    maxMs: suspicionMaxMs,
    expected,
    confirmations: Math.max(0, accusers.length - 1),
  })
  // With enough other accusers, this node's local health is irrelevant.
  const others = accusers.filter(id => id !== core.self.id).length
  return others > expected ? scalePeerTimeout(core, durationMs) : scaleTimeout(core, durationMs)
}

/**
 * Probes a peer whose connection has closed. In a large cluster every member may have been connected to the peer, so
 * only a few probe it.
 */
export function onDisconnect(core: Core, id: NodeId): void {
  if (!core.peers.isRunning(id)) return
  if (core.peers.isFullMesh) return void core.probeSoon.add(id)
  core.falseSuspicions.noteDeath(core.nowMs)
  maybeProbe(core, id, PROBERS_MEAN)
}

/** Probes a member with a probability chosen so that about `probers` of its neighbours do, in a cluster of any size. */
function maybeProbe(core: Core, id: NodeId, probers: number): void {
  const { neighbours, isFullMesh } = core.peers
  if (!neighbours.has(id)) return
  // Assumes that the member has as many neighbours as this node. In a full mesh, the member itself is not counted.
  const others = isFullMesh ? neighbours.size - 1 : neighbours.size
  if (core.random() * others < probers) core.probeSoon.add(id)
}
