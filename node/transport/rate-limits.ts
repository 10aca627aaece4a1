/**
 * Limits what one member may send, per protocol, so that a broken or hostile one cannot block the others. A member above its
 * limit is disconnected, longer each time. The limits are far above the traffic of a healthy member under load. Calls are not
 * counted, because the number of calls at once is limited.
 */
import { backoffMs } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import type { Channel, PeerId, Topic } from './transport.ts'

type Limit = { readonly perSecond: number; readonly burst: number }
type Budget = { readonly messages: Limit; readonly bytes: Limit }

const MIB = 1024 * 1024

/**
 * A burst covers the messages that queue up while this process stalls. A connection without answers closes after some seconds,
 * and a sender queues 8 MiB at most.
 */
export const BUDGETS: Readonly<Record<Channel | Topic, Budget>> = {
  // A few probes, acks and rounds of gossip a second. The full view of 10,000 members has 4 MiB.
  swim: { messages: { perSecond: 1_000, burst: 10_000 }, bytes: { perSecond: 8 * MIB, burst: 64 * MIB } },
  // One message for each batch of writes, and its ack. Entries and snapshots come as fast as the connection allows.
  raft: {
    messages: { perSecond: 50_000, burst: 250_000 },
    bytes: { perSecond: 1_024 * MIB, burst: 4_096 * MIB },
  },
  // One message for each write of a client. A node has up to 4,096 in flight, and a round trip takes less than a millisecond.
  propose: {
    messages: { perSecond: 100_000, burst: 500_000 },
    bytes: { perSecond: 1_024 * MIB, burst: 4_096 * MIB },
  },
  // A rare change of the member itself. When thousands of nodes die at once, a message about each.
  rumors: { messages: { perSecond: 100, burst: 10_000 }, bytes: { perSecond: MIB, burst: 64 * MIB } },
}

const BAR_MS_MIN = 1_000
const BAR_MS_MAX = 60_000
/** After this time within the limits, the bar starts again at its minimum. */
const FORGIVEN_MS = 600_000

class Bucket {
  readonly #limit: Limit
  #left: number
  #atMs: number

  constructor(limit: Limit, nowMs: number) {
    this.#limit = limit
    this.#left = limit.burst
    this.#atMs = nowMs
  }

  take(amount: number, nowMs: number): boolean {
    const { perSecond, burst } = this.#limit
    this.#left = Math.min(burst, this.#left + ((nowMs - this.#atMs) * perSecond) / 1_000) - amount
    this.#atMs = nowMs
    return this.#left >= 0
  }
}

type Account = { readonly messages: Bucket; readonly bytes: Bucket }
type Bar = { readonly untilMs: number; readonly repeats: number }

export class RateLimits {
  readonly #clock: Clock
  readonly #accounts = new Map<PeerId, Map<Channel | Topic, Account>>()
  readonly #bars = new Map<PeerId, Bar>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** False: the peer is above its limit, and barred from now on. */
  spend(peer: PeerId, kind: Channel | Topic, bytes: number): boolean {
    const nowMs = this.#clock.monotonicMs()
    const account = this.#accountOf(peer, kind, nowMs)
    const isFew = account.messages.take(1, nowMs)
    const isWithin = account.bytes.take(bytes, nowMs) && isFew
    if (!isWithin && !this.isBarred(peer)) this.#bar(peer, nowMs)
    return isWithin
  }

  isBarred(peer: PeerId): boolean {
    const bar = this.#bars.get(peer)
    return bar !== undefined && this.#clock.monotonicMs() < bar.untilMs
  }

  /** Deletes the accounts of former members. */
  keepOnly(peers: ReadonlySet<PeerId>): void {
    for (const kept of [this.#accounts, this.#bars])
      for (const peer of kept.keys()) if (!peers.has(peer)) kept.delete(peer)
  }

  #accountOf(peer: PeerId, kind: Channel | Topic, nowMs: number): Account {
    const ofPeer = this.#accounts.get(peer) ?? new Map<Channel | Topic, Account>()
    const known = ofPeer.get(kind)
    if (known !== undefined) return known
    const { messages, bytes } = BUDGETS[kind]
    const account = { messages: new Bucket(messages, nowMs), bytes: new Bucket(bytes, nowMs) }
    this.#accounts.set(peer, ofPeer.set(kind, account))
    return account
  }

  /** Deletes the account: the peer returns with a full burst. */
  #bar(peer: PeerId, nowMs: number): void {
    const former = this.#bars.get(peer)
    const isNew = former === undefined || nowMs - former.untilMs > FORGIVEN_MS
    const repeats = isNew ? 0 : former.repeats + 1
    this.#bars.set(peer, { untilMs: nowMs + backoffMs(BAR_MS_MIN, BAR_MS_MAX, repeats), repeats })
    this.#accounts.delete(peer)
  }
}
