/**
 * Connection limits for non-members. They must be able to connect in order to join, but their number, duration and rate
 * are limited.
 */
import type { Clock } from '../async/clock.ts'
import { HostCounts } from '../measures/host-counts.ts'

/** The most concurrent non-member connections, over all addresses. */
export const NON_MEMBERS_MAX = 64
/** The most non-member connections per address and minute. Many nodes may start behind one NAT address. */
export const JOIN_DIALS_PER_MINUTE = 120
/** A non-member's connection without a running join call is closed at this age. */
export const JOIN_IDLE_MS_MAX = 10_000
/** A non-member's connection is closed at this age even during a join call, which waits for a Raft commit. */
export const JOIN_MS_MAX = 60_000
/** The most bytes that a non-member may send. A join needs only two small requests. */
export const JOIN_BYTES_MAX = 256 * 1024
export const JOIN_FRAME_BYTES_MAX = 16 * 1024
export const JOIN_STREAMS_MAX = 8

export class NonMemberLimits {
  readonly #attempts: HostCounts
  #openCount = 0

  constructor(clock: Clock) {
    this.#attempts = new HostCounts(clock)
  }

  /** Counts one attempt from this host. Returns false if there are too many attempts or connections. */
  mayEnter(host: string): boolean {
    return this.#attempts.add(host) <= JOIN_DIALS_PER_MINUTE && this.#openCount < NON_MEMBERS_MAX
  }

  /** Whether the host has exhausted this minute's attempts, and should be rejected before the handshake. */
  isFlooding(host: string): boolean {
    return this.#attempts.of(host) >= JOIN_DIALS_PER_MINUTE
  }

  entered(): void {
    this.#openCount += 1
  }

  left(): void {
    this.#openCount -= 1
  }
}
