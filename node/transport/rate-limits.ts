/**
 * Token-bucket rate limits per member and protocol, so that a faulty or hostile member cannot starve the others. A
 * member that exceeds its limit is disconnected and banned, for longer each time. The limits are far above a healthy
 * member's traffic under load. RPCs are not counted, because their concurrency is limited instead.
 */
import { backoffMs } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import type { Channel, PeerId, Topic } from './transport.ts'

type Limit = { readonly perSecond: number; readonly burst: number }
type Budget = { readonly messages: Limit; readonly bytes: Limit }

const MIB = 1024 * 1024

/**
 * Each burst size covers the messages that queue up while this process stalls. That backlog is bounded: a sender closes
 * an unresponsive connection after some seconds, and queues 8 MiB at most.
 */
export const BUDGETS: Readonly<Record<Channel | Topic, Budget>> = {
  // Normal traffic is a few probes, acks and gossip rounds per second. The full view of 10,000 members takes 4 MiB.
  swim: { messages: { perSecond: 1_000, burst: 10_000 }, bytes: { perSecond: 8 * MIB, burst: 64 * MIB } },
  // Normal traffic is one message per batch of writes, and its ack. Entries and snapshots arrive as fast as the
  // connection allows.
  raft: {
    messages: { perSecond: 50_000, burst: 250_000 },
    bytes: { perSecond: 1_024 * MIB, burst: 4_096 * MIB },
  },
  // Normal traffic is one message per client write. A node has up to 4,096 in flight, and a round trip takes less than
  // a millisecond.
  propose: {
    messages: { perSecond: 100_000, burst: 500_000 },
    bytes: { perSecond: 1_024 * MIB, burst: 4_096 * MIB },
  },
  // Normal traffic is a rare update about the member itself. When thousands of nodes die at once, there is one message
  // about each.
  rumors: { messages: { perSecond: 100, burst: 10_000 }, bytes: { perSecond: MIB, burst: 64 * MIB } },
}

const BAN_MS_MIN = 1_000
const BAN_MS_MAX = 60_000
/** After this long without a violation, the ban duration resets to its minimum. */
const BAN_RESET_MS = 600_000

class TokenBucket {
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

type Account = { readonly messages: TokenBucket; readonly bytes: TokenBucket }
type Ban = { readonly untilMs: number; readonly repeats: number }

export class RateLimits {
  readonly #clock: Clock
  readonly #accounts = new Map<PeerId, Map<Channel | Topic, Account>>()
  readonly #bans = new Map<PeerId, Ban>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Charges one message. Returns false if the peer has exceeded its limit, in which case it is banned. */
  spend(peer: PeerId, kind: Channel | Topic, bytes: number): boolean {
    const nowMs = this.#clock.monotonicMs()
    const account = this.#accountOf(peer, kind, nowMs)
    const isFew = account.messages.take(1, nowMs)
    const isWithin = account.bytes.take(bytes, nowMs) && isFew
    if (!isWithin && !this.isBanned(peer)) this.#ban(peer, nowMs)
    return isWithin
  }

  isBanned(peer: PeerId): boolean {
    const ban = this.#bans.get(peer)
    return ban !== undefined && this.#clock.monotonicMs() < ban.untilMs
  }

  /** Deletes the buckets and bans of all peers that are not in `peers`. */
  keepOnly(peers: ReadonlySet<PeerId>): void {
    for (const byPeer of [this.#accounts, this.#bans])
      for (const peer of byPeer.keys()) if (!peers.has(peer)) byPeer.delete(peer)
  }

  #accountOf(peer: PeerId, kind: Channel | Topic, nowMs: number): Account {
    const ofPeer = this.#accounts.get(peer) ?? new Map<Channel | Topic, Account>()
    const known = ofPeer.get(kind)
    if (known !== undefined) return known
    const { messages, bytes } = BUDGETS[kind]
    const account = { messages: new TokenBucket(messages, nowMs), bytes: new TokenBucket(bytes, nowMs) }
    this.#accounts.set(peer, ofPeer.set(kind, account))
    return account
  }

  /** Bans the peer, and deletes its buckets so that it returns with a full burst. */
  #ban(peer: PeerId, nowMs: number): void {
    const previous = this.#bans.get(peer)
    const isNew = previous === undefined || nowMs - previous.untilMs > BAN_RESET_MS
    const repeats = isNew ? 0 : previous.repeats + 1
    this.#bans.set(peer, { untilMs: nowMs + backoffMs(BAN_MS_MIN, BAN_MS_MAX, repeats), repeats })
    this.#accounts.delete(peer)
  }
}
