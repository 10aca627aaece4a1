/** Limits for non-members. They may connect, because a joining node is one, but only few at a time, briefly and not often. */
import type { Clock } from '../async/clock.ts'
import { HostCounts } from '../measures/host-counts.ts'

/** Non-members connected at once, from all addresses. */
export const GUESTS_MAX = 64
/** Connections of non-members per address and minute. Many nodes may start behind one address. */
export const GUEST_ATTEMPTS_PER_MINUTE = 120
/** Closes a non-member's connection without a join call. */
export const GUEST_IDLE_MS_MAX = 10_000
/** A join waits for a commit. After this time it has failed. */
export const GUEST_JOIN_MS_MAX = 60_000
/** A join needs two small requests. */
export const GUEST_BYTES_MAX = 256 * 1024
export const GUEST_FRAME_BYTES_MAX = 16 * 1024
export const GUEST_STREAMS_MAX = 8

export class GuestLimits {
  readonly #attempts: HostCounts
  #present = 0

  constructor(clock: Clock) {
    this.#attempts = new HostCounts(clock)
  }

  /** Counts one attempt from this host. False: too many attempts, or too many connections. */
  mayEnter(host: string): boolean {
    return this.#attempts.add(host) <= GUEST_ATTEMPTS_PER_MINUTE && this.#present < GUESTS_MAX
  }

  /** The host has used up its attempts of this minute: refuse it before the handshake. */
  isFlooding(host: string): boolean {
    return this.#attempts.of(host) >= GUEST_ATTEMPTS_PER_MINUTE
  }

  entered(): void {
    this.#present += 1
  }

  left(): void {
    this.#present -= 1
  }
}
