/** Reacts to peers that violate the protocol or their rate limit. Warnings are throttled, so that a peer cannot flood the log. */
import type { Clock } from '../async/clock.ts'
import type { Log } from '../diagnostics/log.ts'
import { ThrottledWarnings } from '../diagnostics/throttled-warnings.ts'
import type { Links } from './links.ts'
import type { RateLimits } from './rate-limits.ts'
import type { Channel, PeerId, Topic } from './transport.ts'

type ViolationsDeps = {
  readonly clock: Clock
  readonly log: Log
  readonly limits: RateLimits
  readonly links: Links
}

export class Violations {
  malformedCount = 0
  readonly #deps: ViolationsDeps
  readonly #warnings: ThrottledWarnings

  constructor(deps: ViolationsDeps) {
    this.#deps = deps
    this.#warnings = new ThrottledWarnings(deps.log)
  }

  onMalformed = (from: PeerId, reason: string): void => {
    this.malformedCount += 1
    this.#deps.log.debug('a peer violated the protocol', { from, reason })
    this.#warn('a peer violated the protocol', from)
  }

  onNonMember = (from: PeerId): void => this.#warn('a non-member tried a members-only protocol', from)

  /** Charges a message to the member's rate limit. Above the limit, closes the connection and returns false. */
  charge = (from: PeerId, kind: Channel | Topic, bytes: number): boolean => {
    if (this.#deps.limits.spend(from, kind, bytes)) return true
    this.#warn('a member is above its rate limit and temporarily disconnected', from)
    this.#deps.links.member(from)?.connection.abort(new Error('above the rate limit'))
    return false
  }

  #warn(message: string, peer: PeerId): void {
    this.#warnings.note(message, { peer, nowMs: this.#deps.clock.monotonicMs() })
  }
}
