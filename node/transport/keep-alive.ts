/**
 * Detects half-open connections: a cable was unplugged, a machine died, or TCP is in retransmission backoff after a
 * partition. A peer that sends nothing after receiving a message is pinged, and disconnected if the ping times out.
 * Idle connections are not pinged: in a cluster of fifty nodes, periodic pings would double an idle node's cost.
 * Shorter timeouts make busy clusters drop healthy connections.
 */
import type { Clock } from '../async/clock.ts'
import type { PeerId } from './transport.ts'

/** A peer is pinged this long after the first message that it has not responded to. */
export const SILENT_MS_MAX = 2_000
/**
 * A message sent this soon after one from the peer counts as a reply, and expects no response. Otherwise each ack of a
 * neighbour's probe would cause a ping in clusters that probe less often than every `SILENT_MS_MAX`.
 */
export const REPLY_WINDOW_MS = 100
export const PING_TIMEOUT_MS = 3_000
/**
 * A ping timeout that fires this late means that this process stalled. The response may still be unread, so the peer is
 * pinged again.
 */
const STALL_MS = 150

export type KeepAliveOptions = {
  readonly clock: Clock
  /** Rejects if there is no response within `PING_TIMEOUT_MS`. */
  readonly ping: (peer: PeerId) => Promise<unknown>
  readonly disconnect: (peer: PeerId) => void
}

export class KeepAlive {
  readonly #options: KeepAliveOptions
  /** Peers that have not responded, with the monotonic time of the first unanswered message, oldest first. */
  readonly #unanswered = new Map<PeerId, { readonly sinceMs: number; isPinged: boolean }>()
  /** When each peer's last message arrived. Only recent times matter. */
  readonly #receivedMs = new Map<PeerId, number>()
  /** Cancels the timer. It runs only while a response is outstanding, so that an idle process is not woken. */
  #cancel: (() => void) | null = null

  constructor(options: KeepAliveOptions) {
    this.#options = options
  }

  stop(): void {
    this.#unanswered.clear()
    this.#receivedMs.clear()
    this.#schedule()
  }

  sent(peer: PeerId): void {
    if (this.#unanswered.has(peer)) return
    const nowMs = this.#options.clock.monotonicMs()
    if (nowMs - (this.#receivedMs.get(peer) ?? Number.NEGATIVE_INFINITY) < REPLY_WINDOW_MS) return
    this.#unanswered.set(peer, { sinceMs: nowMs, isPinged: false })
    this.#schedule()
  }

  received(peer: PeerId): void {
    this.#receivedMs.set(peer, this.#options.clock.monotonicMs())
    if (this.#unanswered.delete(peer)) this.#schedule()
  }

  /** Forgets a peer whose connection has closed. */
  gone(peer: PeerId): void {
    this.#receivedMs.delete(peer)
    if (this.#unanswered.delete(peer)) this.#schedule()
  }

  /** Schedules one timer, for the oldest peer that has not been pinged. Later checks cover the other peers. */
  #schedule(): void {
    const { clock } = this.#options
    const oldest = this.#unanswered.values().find(entry => !entry.isPinged)
    if (oldest === undefined) {
      this.#cancel?.()
      this.#cancel = null
    } else
      this.#cancel ??= clock.after(Math.max(1, oldest.sinceMs + SILENT_MS_MAX - clock.monotonicMs()), () => {
        this.#cancel = null
        this.#check()
        this.#schedule()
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
          if (clock.monotonicMs() - pingedMs <= PING_TIMEOUT_MS + STALL_MS) return disconnect(peer)
          entry.isPinged = false
          this.#schedule()
        },
      )
    }
  }
}
