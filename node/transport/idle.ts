/**
 * Closes idle connections to peers that are not persistent. Both ends measure the idle time, so neither takes the close for a
 * crash.
 */
import type { Clock } from '../async/clock.ts'
import type { PeerId } from './transport.ts'

/** Longer than the pauses of a person at a terminal, so that the next command needs no new handshake. */
export const IDLE_MS_MAX = 60_000
/** After this idle time a close is expected. Both ends may measure it with some difference, far below this. */
export const RESTING_MS = 30_000
const CHECK_MS = 10_000

type Held = { readonly peer: PeerId; readonly callCount: number }

export type IdleOptions<Connection extends Held> = {
  readonly clock: Clock
  readonly connections: () => Iterable<Connection>
  readonly close: (connection: Connection) => void
}

export class IdleConnections<Connection extends Held> {
  readonly #options: IdleOptions<Connection>
  readonly #usedMs = new Map<PeerId, number>()
  /** Null: all connections are kept, and nothing is checked. */
  #kept: ReadonlySet<PeerId> | null = null
  #sinceMs = 0
  #cancel: (() => void) | null = null

  constructor(options: IdleOptions<Connection>) {
    this.#options = options
  }

  keep(peers: ReadonlySet<PeerId> | null): void {
    this.#kept = peers
    if (peers === null) return this.stop()
    if (this.#cancel !== null) return
    this.#sinceMs = this.#options.clock.monotonicMs()
    this.#plan()
  }

  stop(): void {
    this.#cancel?.()
    this.#cancel = null
    this.#usedMs.clear()
  }

  isKept(peer: PeerId): boolean {
    return this.#kept === null || this.#kept.has(peer)
  }

  /** The connection is new, or a message was sent or received. */
  used(peer: PeerId): void {
    if (this.#cancel !== null) this.#usedMs.set(peer, this.#options.clock.monotonicMs())
  }

  /** Whether the end of this connection is expected, and so no sign that the peer has died. */
  isResting(connection: Held): boolean {
    return this.#cancel !== null && this.#idleMs(connection) >= RESTING_MS
  }

  /** 0 while the peer is persistent, or a call runs. */
  #idleMs({ peer, callCount }: Held): number {
    if (this.isKept(peer) || callCount > 0) return 0
    return this.#options.clock.monotonicMs() - (this.#usedMs.get(peer) ?? this.#sinceMs)
  }

  #plan(): void {
    this.#cancel = this.#options.clock.after(CHECK_MS, () => {
      this.#check()
      this.#plan()
    })
  }

  #check(): void {
    const connections = [...this.#options.connections()]
    const present = new Set(connections.map(({ peer }) => peer))
    for (const peer of this.#usedMs.keys()) if (!present.has(peer)) this.#usedMs.delete(peer)
    for (const connection of connections) {
      // The idle time begins when the last call ends.
      if (connection.callCount > 0) this.used(connection.peer)
      else if (this.#idleMs(connection) >= IDLE_MS_MAX) this.#options.close(connection)
    }
  }
}
