/**
 * Decides when to dial which peer, since libp2p's own reconnection is off. The peer with the lower id dials at once and
 * the other after a delay, so a pair rarely dials twice. After a disconnect both dial at once, because a refused
 * connection shows that the peer's process is dead. In large clusters gossip selects the nodes that probe a peer, and
 * the others dial later.
 */

import { FULL_MESH_MAX } from '../../gossip/index.ts'
import { backoffMs } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import type { PeerId } from './transport.ts'

/**
 * The lower id's head start. After it the higher id dials too, because it may be the only one that knows an address.
 */
export const HEAD_START_MS = 1_000
const BACKOFF_MS_MIN = 100
const BACKOFF_MS_MAX = 2_000
/** The maximum jitter of an immediate dial. */
const JITTER_MS_MAX = 20
/**
 * The jitter per member in clusters without a full mesh, to avoid a thundering herd. When a node dies, its neighbours
 * need new ones, and if it was a voter, all members connect to its replacement. A handshake costs far more than a
 * message, and many at once make healthy members respond late. This jitter delays no message: a node with something to
 * send dials at once.
 */
const SPREAD_MS_PER_PEER = 200
/** A node with fewer connections than this has just joined, and dials without that jitter. */
const SETTLED_MIN = 4
/** The backoff resets after a connection has lasted this long. */
const STEADY_MS = 2_000

/**
 * The window in which two nodes' dials count as simultaneous (crossing). It exceeds the dial timeout. A peer that dials
 * despite an older connection must have lost that connection.
 */
export const CROSSING_MS = 5_000

/** The most concurrent dials. A handshake costs milliseconds of CPU, and a hundred at once would time out. */
export const DIALS_MAX = 6
/**
 * A dial without a response for this long stops counting towards DIALS_MAX: it is waiting for a dead machine and costs
 * no CPU. Dials to live peers must not queue behind it.
 */
export const DIAL_COUNTS_MS = 500

export type DialOutcome = 'connected' | 'refused' | 'failed'

type Target = {
  attempts: number
  /** A persistent peer is always kept connected. Other peers are dialled only on demand. */
  isPersistent: boolean
  isDialing: boolean
  /** When the connection opened, on the monotonic clock. Null while there is no connection. */
  connectedAtMs: number | null
  lastDialMs: number
  /**
   * The end of a non-persistent peer's backoff. Before this time an RPC triggers a dial, but a one-way message does
   * not.
   */
  backoffUntilMs: number
  cancel: (() => void) | null
}

export type DialLoopOptions = {
  readonly self: PeerId
  readonly clock: Clock
  /** Returns a number in [0, 1). */
  readonly random: () => number
  /** Starts one attempt over all known addresses. The caller reports its outcome with `finished`. */
  readonly dial: (peer: PeerId) => void
}

export class DialLoop {
  readonly #options: DialLoopOptions
  readonly #targets = new Map<PeerId, Target>()
  /** Peers that are due but queued, because DIALS_MAX dials are running. */
  readonly #due = new Set<PeerId>()
  /** Dials that count towards DIALS_MAX, with the function that cancels their timer. */
  readonly #handshakes = new Map<Target, () => void>()

  constructor(options: DialLoopOptions) {
    this.#options = options
  }

  /**
   * Sets the peers that may be dialled (admitted, with an address) and drops all others. `persistent` is the subset to
   * keep connected, or null for all.
   */
  want(peers: ReadonlySet<PeerId>, persistent: ReadonlySet<PeerId> | null): void {
    for (const [peer, target] of this.#targets) {
      if (peers.has(peer)) continue
      target.cancel?.()
      this.#targets.delete(peer)
      this.#due.delete(peer)
      this.#release(target)
    }
    for (const peer of peers) this.#add(peer, persistent === null || persistent.has(peer))
  }

  isDialing(peer: PeerId): boolean {
    return this.#targets.get(peer)?.isDialing === true
  }

  /** Whether a dial may still get a response, so that an inbound dial from the peer would be simultaneous with it. */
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

  /**
   * Handles a closed connection. Redials at once, or with backoff after a failed attempt. After an `expected` close,
   * only a persistent peer is redialled.
   */
  lost(peer: PeerId, how: 'broken' | 'expected'): void {
    const target = this.#targets.get(peer)
    if (target === undefined || target.connectedAtMs === null) return
    const lastedMs = this.#options.clock.monotonicMs() - target.connectedAtMs
    target.connectedAtMs = null
    if (lastedMs >= STEADY_MS) target.attempts = 0
    const isFirst = target.attempts === 0
    if (!target.isPersistent && (how === 'expected' || !isFirst)) return
    this.#schedule(peer, target, isFirst ? this.#firstDialMs() : this.#backoffMs(target))
  }

  /** Dials for an RPC. Ignores the backoff, but never dials twice within BACKOFF_MS_MIN. */
  nudge(peer: PeerId, delayMs = 0): void {
    const target = this.#targets.get(peer)
    if (target === undefined || target.connectedAtMs !== null || target.isDialing) return
    const sinceMs = this.#options.clock.monotonicMs() - target.lastDialMs
    this.#schedule(peer, target, Math.max(delayMs, BACKOFF_MS_MIN - sinceMs))
  }

  /**
   * Dials for a one-way message. Skips the head start, but respects the backoff. Returns true if a dial is running or
   * about to start.
   */
  hurry(peer: PeerId): boolean {
    const target = this.#targets.get(peer)
    if (target === undefined) return false
    if (target.isDialing) return true
    if (target.connectedAtMs !== null) return false
    const isBackingOff = target.isPersistent
      ? target.attempts > 0
      : this.#options.clock.monotonicMs() < target.backoffUntilMs
    if (isBackingOff) return false
    this.nudge(peer)
    return true
  }

  /** Resets the backoff, because the peer has a new address. */
  refresh(peer: PeerId): void {
    const target = this.#targets.get(peer)
    if (target === undefined) return
    target.attempts = 0
    target.backoffUntilMs = Number.NEGATIVE_INFINITY
    if (!target.isPersistent) return
    const spreadMs = this.#spreadMs()
    // The jitter keeps a member that returns to a large cluster from receiving all dials in its first second. An
    // already scheduled dial is not postponed, because a message may be waiting for it.
    if (spreadMs === 0 || target.cancel === null) this.nudge(peer, this.#options.random() * spreadMs)
  }

  finished(peer: PeerId, outcome: DialOutcome): void {
    const target = this.#targets.get(peer)
    if (target === undefined) return
    this.#release(target)
    if (outcome === 'connected' || target.connectedAtMs !== null) return
    target.attempts += 1
    const waitMs = this.#backoffMs(target)
    if (target.isPersistent) this.#schedule(peer, target, waitMs)
    else target.backoffUntilMs = this.#options.clock.monotonicMs() + waitMs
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
    this.#freeSlot(target)
  }

  #freeSlot(target: Target): void {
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
      clock.after(DIAL_COUNTS_MS, () => this.#freeSlot(target)),
    )
    target.isDialing = true
    target.lastDialMs = clock.monotonicMs()
    dial(peer)
  }

  #add(peer: PeerId, isPersistent: boolean): void {
    const known = this.#targets.get(peer)
    if (known?.isPersistent === isPersistent) return
    const target: Target = known ?? {
      attempts: 0,
      isPersistent,
      isDialing: false,
      connectedAtMs: null,
      lastDialMs: Number.NEGATIVE_INFINITY,
      backoffUntilMs: Number.NEGATIVE_INFINITY,
      cancel: null,
    }
    this.#targets.set(peer, target)
    target.isPersistent = isPersistent
    if (!isPersistent || target.connectedAtMs !== null || target.isDialing || target.cancel !== null) return
    const { self, random } = this.#options
    const headStartMs = HEAD_START_MS * (1 + random() / 2)
    this.#schedule(peer, target, self < peer ? this.#firstDialMs() : this.#spreadMs() + headStartMs)
  }

  #firstDialMs(): number {
    return this.#options.random() * Math.max(JITTER_MS_MAX, this.#spreadMs())
  }

  /** Returns the jitter range. It is 0 in a small cluster, and on a new member. */
  #spreadMs(): number {
    if (this.#targets.size < FULL_MESH_MAX) return 0
    const connected = this.#targets.values().filter(({ connectedAtMs }) => connectedAtMs !== null)
    // The iterator is lazy, so this stops after SETTLED_MIN connections.
    const isSettled = [...connected.take(SETTLED_MIN)].length === SETTLED_MIN
    return isSettled ? SPREAD_MS_PER_PEER * this.#targets.size : 0
  }

  /** Exponential backoff from 100 ms to 2 s, with ±25 % jitter so that members do not dial in step. */
  #backoffMs(target: Target): number {
    const plainMs = backoffMs(BACKOFF_MS_MIN, BACKOFF_MS_MAX, Math.max(target.attempts - 1, 0))
    return plainMs * (0.75 + this.#options.random() / 2)
  }

  #schedule(peer: PeerId, target: Target, delayMs: number): void {
    target.cancel?.()
    target.cancel = this.#options.clock.after(delayMs, () => {
      target.cancel = null
      this.#start(peer)
    })
  }
}
