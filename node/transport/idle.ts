/**
 * Closes idle connections to non-persistent peers. Both ends measure the idle time, so that neither mistakes the close
 * for a crash.
 */
import type { Clock } from '../async/clock.ts'
import type { PeerId } from './transport.ts'

/**
 * The idle timeout. It is longer than a user's pauses at a terminal, so that the next command needs no new handshake.
 */
export const IDLE_MS_MAX = 60_000
/**
 * A close after this much idle time is expected. The margin to IDLE_MS_MAX covers the difference between the two ends'
 * measurements.
 */
export const RESTING_MS = 30_000
const CHECK_MS = 10_000

type PeerConnection = { readonly peer: PeerId; readonly callCount: number }

export type IdleOptions<Connection extends PeerConnection> = {
  readonly clock: Clock
  readonly connections: () => Iterable<Connection>
  readonly close: (connection: Connection) => void
}

export class IdleConnections<Connection extends PeerConnection> {
  readonly #options: IdleOptions<Connection>
  readonly #usedMs = new Map<PeerId, number>()
  /** The persistent peers. If null, all peers are persistent and no idle check runs. */
  #persistent: ReadonlySet<PeerId> | null = null
  #sinceMs = 0
  #cancel: (() => void) | null = null

  constructor(options: IdleOptions<Connection>) {
    this.#options = options
  }

  keep(peers: ReadonlySet<PeerId> | null): void {
    this.#persistent = peers
    if (peers === null) return this.stop()
    if (this.#cancel !== null) return
    this.#sinceMs = this.#options.clock.monotonicMs()
    this.#schedule()
  }

  stop(): void {
    this.#cancel?.()
    this.#cancel = null
    this.#usedMs.clear()
  }

  isKept(peer: PeerId): boolean {
    return this.#persistent === null || this.#persistent.has(peer)
  }

  /** Resets the idle time. Called for a new connection, and for each message sent or received. */
  used(peer: PeerId): void {
    if (this.#cancel !== null) this.#usedMs.set(peer, this.#options.clock.monotonicMs())
  }

  /** Whether a close of this connection is expected, and therefore no sign that the peer has died. */
  isResting(connection: PeerConnection): boolean {
    return this.#cancel !== null && this.#idleMs(connection) >= RESTING_MS
  }

  /** Returns 0 for a persistent peer, and while a call is running. */
  #idleMs({ peer, callCount }: PeerConnection): number {
    if (this.isKept(peer) || callCount > 0) return 0
    return this.#options.clock.monotonicMs() - (this.#usedMs.get(peer) ?? this.#sinceMs)
  }

  #schedule(): void {
    this.#cancel = this.#options.clock.after(CHECK_MS, () => {
      this.#check()
      this.#schedule()
    })
  }

  #check(): void {
    const connections = [...this.#options.connections()]
    const connected = new Set(connections.map(({ peer }) => peer))
    for (const peer of this.#usedMs.keys()) if (!connected.has(peer)) this.#usedMs.delete(peer)
    for (const connection of connections) {
      // The idle time begins when the last call ends.
      if (connection.callCount > 0) this.used(connection.peer)
      else if (this.#idleMs(connection) >= IDLE_MS_MAX) this.#options.close(connection)
    }
  }
}
