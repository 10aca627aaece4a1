/**
 * Finds connections that broke without a close: a cable was unplugged, a machine vanished, or TCP retries at growing intervals
 * after a partition. A peer that does not react to a message gets a ping, and loses the connection without an answer. Idle
 * connections get none: in a cluster of fifty nodes, regular pings would double the cost of an idle node. Shorter limits make
 * busy clusters lose healthy connections.
 */
import type { Clock } from '../async/clock.ts'
import type { PeerId } from './transport.ts'

/** Since the first message without a reaction. */
export const SILENT_MS_MAX = 2_000
/**
 * A message sent this soon after one of the peer is a reply, and needs no reaction. Without this rule each ack of a neighbour's
 * probe would cause a ping in clusters that probe less often than every `SILENT_MS_MAX`.
 */
export const ANSWERING_MS_MAX = 100
/** For the answer to a ping. */
export const ANSWER_MS_MAX = 3_000
/** A timer that is this late means that this process stalled. The answer may still be unread. */
const STANDSTILL_MS = 150

export type KeepAliveOptions = {
  readonly clock: Clock
  /** Rejects when there is no answer within `ANSWER_MS_MAX`. */
  readonly ping: (peer: PeerId) => Promise<unknown>
  readonly disconnect: (peer: PeerId) => void
}

export class KeepAlive {
  readonly #options: KeepAliveOptions
  /** Peers that have not reacted, with the time of the first unanswered message on the monotonic clock; oldest first. */
  readonly #unanswered = new Map<PeerId, { readonly sinceMs: number; isPinged: boolean }>()
  /** When the last message of a peer came. Only recent times matter. */
  readonly #receivedMs = new Map<PeerId, number>()
  /** Runs only while a reaction is due: an idle process should not wake up for it. */
  #cancel: (() => void) | null = null

  constructor(options: KeepAliveOptions) {
    this.#options = options
  }

  stop(): void {
    this.#unanswered.clear()
    this.#receivedMs.clear()
    this.#plan()
  }

  sent(peer: PeerId): void {
    if (this.#unanswered.has(peer)) return
    const nowMs = this.#options.clock.monotonicMs()
    if (nowMs - (this.#receivedMs.get(peer) ?? Number.NEGATIVE_INFINITY) < ANSWERING_MS_MAX) return
    this.#unanswered.set(peer, { sinceMs: nowMs, isPinged: false })
    this.#plan()
  }

  received(peer: PeerId): void {
    this.#receivedMs.set(peer, this.#options.clock.monotonicMs())
    if (this.#unanswered.delete(peer)) this.#plan()
  }

  /** The connection has closed. */
  gone(peer: PeerId): void {
    this.#receivedMs.delete(peer)
    if (this.#unanswered.delete(peer)) this.#plan()
  }

  /** One timer, for the oldest peer without a ping. The next check covers the younger ones. */
  #plan(): void {
    const { clock } = this.#options
    const oldest = this.#unanswered.values().find(entry => !entry.isPinged)
    if (oldest === undefined) {
      this.#cancel?.()
      this.#cancel = null
    } else
      this.#cancel ??= clock.after(Math.max(1, oldest.sinceMs + SILENT_MS_MAX - clock.monotonicMs()), () => {
        this.#cancel = null
        this.#check()
        this.#plan()
      })
  }

  #check(): void {
    const { clock, ping, disconnect } = this.#options
    for (const [peer, entry] of this.#unanswered) {
      if (entry.isPinged || clock.monotonicMs() - entry.sinceMs < SILENT_MS_MAX) continue
      entry.isPinged = true
      const pingedMs = clock.monotonicMs()
      const isUnanswered = (): boolean => this.#unanswered.get(peer) === entry
      ping(peer).then(
        () => isUnanswered() && this.received(peer),
        () => {
          if (!isUnanswered()) return
          if (clock.monotonicMs() - pingedMs <= ANSWER_MS_MAX + STANDSTILL_MS) return disconnect(peer)
          entry.isPinged = false
          this.#plan()
        },
      )
    }
  }
}
