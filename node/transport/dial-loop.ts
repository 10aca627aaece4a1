/**
 * Decides when to dial which peer; libp2p has no dialler. The peer with the lower id dials at once, the other one after a head
 * start, so a pair rarely dials twice. After a loss both dial at once, because a refusal shows that the process is dead. In large
 * clusters gossip chooses who checks a peer, and the others dial later.
 */

import { FULL_MESH_MAX } from '../../gossip/index.ts'
import { backoffMs } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import type { PeerId } from './transport.ts'

/** The lower id's head start. Then the higher id dials too: it may be the only one with an address. */
export const HEAD_START_MS = 1_000
const BACKOFF_MS_MIN = 100
const BACKOFF_MS_MAX = 2_000
/** The random delay of a dial that is due at once. */
const PROMPT_MS_MAX = 20
/**
 * The random delay per member in clusters without a full mesh. When a node dies, its neighbours need new ones, and when it was a
 * voter, all members connect to the next voter. A handshake costs far more than a message, and many at once make healthy members
 * answer late. No message waits for this delay: a peer with something to send dials at once.
 */
const SPREAD_MS_PER_PEER = 200
/** A node with fewer connections has just joined, and dials without this delay. */
const SETTLED_MIN = 4
/** The loss of a connection that lasted this long resets the back-off. */
const STEADY_MS = 2_000

/**
 * Crossing dials meet within this time: it is longer than a dial may take. When a peer dials despite an older connection, it has
 * lost that one.
 */
export const CROSSING_MS = 5_000

/** Dials at once. A handshake costs milliseconds of CPU, and a hundred at once would time out. */
export const DIALS_MAX = 6
/**
 * A dial without an answer for this long no longer counts: it waits for a dead machine and costs no CPU. Dials to live peers must
 * not queue behind it.
 */
export const DIAL_COUNTS_MS = 500

export type DialOutcome = 'connected' | 'refused' | 'failed'

type Target = {
  attempts: number
  /** Whether the peer is persistent. Others are dialled only for a message. */
  isKept: boolean
  isDialing: boolean
  /** Milliseconds on the monotonic clock; null while there is no connection. */
  connectedAtMs: number | null
  lastDialMs: number
  /** For other peers: after a failure only a call dials before this time. */
  restUntilMs: number
  cancel: (() => void) | null
}

export type DialLoopOptions = {
  readonly self: PeerId
  readonly clock: Clock
  /** 0 ≤ x < 1. */
  readonly random: () => number
  /** Starts one attempt at all known addresses. Its end is reported with `finished`. */
  readonly dial: (peer: PeerId) => void
}

export class DialLoop {
  readonly #options: DialLoopOptions
  readonly #targets = new Map<PeerId, Target>()
  /** Due, but waiting because DIALS_MAX run. */
  readonly #due = new Set<PeerId>()
  /** Dials that count towards DIALS_MAX, with the function that cancels their timer. */
  readonly #handshakes = new Map<Target, () => void>()

  constructor(options: DialLoopOptions) {
    this.#options = options
  }

  /** Sets the peers to dial: admitted, with an address. Others are deleted. `kept`: the persistent ones; null: all. */
  want(peers: ReadonlySet<PeerId>, kept: ReadonlySet<PeerId> | null): void {
    for (const [peer, target] of this.#targets) {
      if (peers.has(peer)) continue
      target.cancel?.()
      this.#targets.delete(peer)
      this.#due.delete(peer)
      this.#release(target)
    }
    for (const peer of peers) this.#add(peer, kept === null || kept.has(peer))
  }

  isDialing(peer: PeerId): boolean {
    return this.#targets.get(peer)?.isDialing === true
  }

  /** Whether a dial may still be answered, so that one from the peer would cross it. */
  isHandshaking(peer: PeerId): boolean {
    const target = this.#targets.get(peer)
    return target !== undefined && this.#handshakes.has(target)
  }

  connected(peer: PeerId): void {
    const target = this.#targets.get(peer)
    if (target === undefined) return
    target.cancel?.()
    target.cancel = null
    this.#due.delete(peer)
    target.connectedAtMs ??= this.#options.clock.monotonicMs()
  }

  /** The connection has closed. Dials again at once, unless it was short. `expected`: dials only a persistent peer. */
  lost(peer: PeerId, how: 'broken' | 'expected'): void {
    const target = this.#targets.get(peer)
    if (target === undefined || target.connectedAtMs === null) return
    const lastedMs = this.#options.clock.monotonicMs() - target.connectedAtMs
    target.connectedAtMs = null
    if (lastedMs >= STEADY_MS) target.attempts = 0
    const isFirst = target.attempts === 0
    if (!target.isKept && (how === 'expected' || !isFirst)) return
    this.#plan(peer, target, isFirst ? this.#firstDialMs() : this.#backoffMs(target))
  }

  /** A call needs the peer: dials without the back-off, but never twice within its minimum. */
  nudge(peer: PeerId, delayMs = 0): void {
    const target = this.#targets.get(peer)
    if (target === undefined || target.connectedAtMs !== null || target.isDialing) return
    const sinceMs = this.#options.clock.monotonicMs() - target.lastDialMs
    this.#plan(peer, target, Math.max(delayMs, BACKOFF_MS_MIN - sinceMs))
  }

  /** A message waits: ends the head start, but not a back-off. True when a dial runs or is about to start. */
  hurry(peer: PeerId): boolean {
    const target = this.#targets.get(peer)
    if (target === undefined) return false
    if (target.isDialing) return true
    if (target.connectedAtMs !== null) return false
    const isResting = target.isKept
      ? target.attempts > 0
      : this.#options.clock.monotonicMs() < target.restUntilMs
    if (isResting) return false
    this.nudge(peer)
    return true
  }

  /** There is a new address: resets the back-off. */
  refresh(peer: PeerId): void {
    const target = this.#targets.get(peer)
    if (target === undefined) return
    target.attempts = 0
    target.restUntilMs = Number.NEGATIVE_INFINITY
    if (!target.isKept) return
    const spreadMs = this.#spreadMs()
    // Otherwise a member that returns to a large cluster would get all dials in its first second. A dial that is planned already
    // stays: a message may wait for it.
    if (spreadMs === 0 || target.cancel === null) this.nudge(peer, this.#options.random() * spreadMs)
  }

  finished(peer: PeerId, outcome: DialOutcome): void {
    const target = this.#targets.get(peer)
    if (target === undefined) return
    this.#release(target)
    if (outcome === 'connected' || target.connectedAtMs !== null) return
    target.attempts += 1
    const waitMs = this.#backoffMs(target)
    if (target.isKept) this.#plan(peer, target, waitMs)
    else target.restUntilMs = this.#options.clock.monotonicMs() + waitMs
  }

  stop(): void {
    for (const target of this.#targets.values()) target.cancel?.()
    for (const cancel of this.#handshakes.values()) cancel()
    this.#handshakes.clear()
    this.#targets.clear()
    this.#due.clear()
  }

  #release(target: Target): void {
    target.isDialing = false
    this.#makeRoom(target)
  }

  #makeRoom(target: Target): void {
    this.#handshakes.get(target)?.()
    if (!this.#handshakes.delete(target)) return
    for (const peer of [...this.#due]) {
      if (this.#handshakes.size >= DIALS_MAX) return
      this.#due.delete(peer)
      this.#start(peer)
    }
  }

  #start(peer: PeerId): void {
    const target = this.#targets.get(peer)
    if (target === undefined || target.connectedAtMs !== null || target.isDialing) return
    if (this.#handshakes.size >= DIALS_MAX) {
      this.#due.add(peer)
      return
    }
    const { clock, dial } = this.#options
    this.#handshakes.set(
      target,
      clock.after(DIAL_COUNTS_MS, () => this.#makeRoom(target)),
    )
    target.isDialing = true
    target.lastDialMs = clock.monotonicMs()
    dial(peer)
  }

  #add(peer: PeerId, isKept: boolean): void {
    const known = this.#targets.get(peer)
    if (known?.isKept === isKept) return
    const target: Target = known ?? {
      attempts: 0,
      isKept,
      isDialing: false,
      connectedAtMs: null,
      lastDialMs: Number.NEGATIVE_INFINITY,
      restUntilMs: Number.NEGATIVE_INFINITY,
      cancel: null,
    }
    this.#targets.set(peer, target)
    target.isKept = isKept
    if (!isKept || target.connectedAtMs !== null || target.isDialing || target.cancel !== null) return
    const { self, random } = this.#options
    const headStartMs = HEAD_START_MS * (1 + random() / 2)
    this.#plan(peer, target, self < peer ? this.#firstDialMs() : this.#spreadMs() + headStartMs)
  }

  #firstDialMs(): number {
    return this.#options.random() * Math.max(PROMPT_MS_MAX, this.#spreadMs())
  }

  /** 0 in a small cluster, and for a new member. */
  #spreadMs(): number {
    if (this.#targets.size < FULL_MESH_MAX) return 0
    const connected = this.#targets.values().filter(({ connectedAtMs }) => connectedAtMs !== null)
    // Counts no further than needed.
    const isSettled = [...connected.take(SETTLED_MIN)].length === SETTLED_MIN
    return isSettled ? SPREAD_MS_PER_PEER * this.#targets.size : 0
  }

  /** 100 ms, doubled up to 2 s, with a random quarter more or less, so that members do not dial at the same time. */
  #backoffMs(target: Target): number {
    const plainMs = backoffMs(BACKOFF_MS_MIN, BACKOFF_MS_MAX, Math.max(target.attempts - 1, 0))
    return plainMs * (0.75 + this.#options.random() / 2)
  }

  #plan(peer: PeerId, target: Target, delayMs: number): void {
    target.cancel?.()
    target.cancel = this.#options.clock.after(delayMs, () => {
      target.cancel = null
      this.#start(peer)
    })
  }
}
