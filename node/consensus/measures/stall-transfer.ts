/** Decides when a stalled leader transfers leadership, and to which voter. If all voters are slow, it does not help. */
import type { PeerStatus, Status } from '../../../raft/index.ts'
import type { PeerId } from '../consensus.ts'
import type { RaftSettings } from '../raft-protocol.ts'
import { STALL_WINDOW_MS } from './stall-history.ts'

export type Transfer = { readonly to: PeerId; readonly stalled: 'disk' | 'loop' }

/** After its process stalled, the leader waits this many heartbeats to learn whether the voters stalled too. */
const SURVEY_HEARTBEATS = 2

export class StallTransfer {
  readonly #settings: RaftSettings
  /** When the leader's process continued. Null unless a decision is pending. */
  #continuedMs: number | null = null
  /** When this node last got leadership by a transfer. */
  #receivedMs = Number.NEGATIVE_INFINITY

  constructor(settings: RaftSettings) {
    this.#settings = settings
  }

  /** Whether a decision is pending, which needs every tick. */
  get isPending(): boolean {
    return this.#continuedMs !== null
  }

  received(nowMs: number): void {
    this.#receivedMs = nowMs
  }

  /** Returns the transfer to start at this tick, if any. `stalled` is what is stalled now. */
  ticked(nowMs: number, stalled: Transfer['stalled'] | null, status: Status): Transfer | null {
    if (status.role !== 'leader' || status.transferTarget !== null) {
      this.#continuedMs = null
      return null
    }
    if (stalled === 'disk') return findTransfer(status, 'disk', () => true)
    // If the previous transfer has not helped, all machines are probably overloaded.
    if (stalled === 'loop' && nowMs - this.#receivedMs >= STALL_WINDOW_MS) this.#continuedMs = nowMs
    const { tickMs, core } = this.#settings
    const surveyTicks = SURVEY_HEARTBEATS * core.heartbeatTicks
    if (this.#continuedMs === null || nowMs - this.#continuedMs < surveyTicks * tickMs) return null
    this.#continuedMs = null
    return findTransfer(status, 'loop', peer => peer.stallTicks === 0 && peer.ticksSinceHeard <= surveyTicks)
  }
}

/**
 * Finds the most up-to-date healthy voter that could take over at once. It must have persisted more entries than this
 * node, or the whole log.
 */
const findTransfer = (
  status: Status,
  stalled: Transfer['stalled'],
  isSuitable: (peer: PeerStatus) => boolean,
): Transfer | null => {
  const [best] = status.peers
    .filter(peer => status.configuration.voters.includes(peer.id) && isSuitable(peer))
    .filter(peer => !peer.isReluctant && peer.isRecentlyActive)
    .filter(peer => peer.match > status.persistedIndex || peer.match === status.lastIndex)
    .sort((left, right) => right.match - left.match)
  return best === undefined ? null : { to: best.id, stalled }
}
