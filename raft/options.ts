// The timeouts and limits of the Raft core. Every queue and message has its limit here.
import assert from 'node:assert'

/** Times are in ticks, sizes in bytes. */
export type Options = {
  /**
   * A follower without a leader campaigns after a random time in [min, max]. It votes for no other node until `min`
   * after the last heartbeat. A leader without a quorum for `max` steps down.
   */
  readonly electionTicksMin: number
  readonly electionTicksMax: number
  /** The most that the stalls of overloaded nodes add to these timeouts (`stalls.ts`). */
  readonly stallTicksMax: number
  /**
   * The interval of a busy leader's heartbeats to voters. A pre-vote without a response is retried after one to two
   * intervals.
   */
  readonly heartbeatTicks: number
  /**
   * The interval of an idle leader's heartbeats, and of all heartbeats to learners. A leader is idle when all voters
   * respond and nothing was written for an election timeout. The interval must be shorter than the shortest election
   * timeout, for versions that ignore `quietTicks`.
   */
  readonly idleHeartbeatTicks: number
  /** The maximum size of the entries in one `append`. A single larger entry is still sent. */
  readonly appendBytesMax: number
  /** Limits of the in-flight window of each peer: messages and bytes of entries. */
  readonly inflightMessagesMax: number
  readonly inflightBytesMax: number
  /** The maximum size of one proposal. */
  readonly entryBytesMax: number
  /**
   * A leader rejects proposals with `busy` beyond this many uncommitted bytes. This bounds memory while there is no
   * quorum.
   */
  readonly uncommittedBytesMax: number
  /**
   * The maximum size of the entries returned in `Ready.apply` and not yet applied. A single larger entry is still
   * returned.
   */
  readonly applyBytesMax: number
  /**
   * The maximum size of one `installSnapshot` chunk. Each peer receives one chunk at a time, so throughput is this size
   * per round trip.
   */
  readonly snapshotChunkBytes: number
  /** The maximum size of the entries that compaction retains for peers that are still receiving an older snapshot. */
  readonly heldBytesMax: number
  /**
   * The leader replicates to all voters and this many learners directly. The other learners pull the committed log from
   * relays, at most `relayFanOut` from each.
   */
  readonly directLearnersMax: number
  readonly relayFanOut: number
  /**
   * The maximum number of pending reads on one node, including forwarded ones. Further reads are rejected with `busy`.
   */
  readonly readsPendingMax: number
}

/**
 * Defaults for ticks of `tickMs`: heartbeats every 100 ms, 400 ms when idle, and election timeouts of 500 to 1,000 ms.
 * Ticks of 10 to 50 ms are short enough that two nodes rarely campaign at the same tick.
 */
export const defaultOptions = (tickMs: number): Options => ({
  electionTicksMin: Math.ceil(500 / tickMs),
  electionTicksMax: Math.ceil(1000 / tickMs),
  stallTicksMax: Math.ceil(8000 / tickMs),
  heartbeatTicks: Math.ceil(100 / tickMs),
  idleHeartbeatTicks: Math.ceil(400 / tickMs),
  appendBytesMax: 256 * 1024,
  inflightMessagesMax: 64,
  inflightBytesMax: 4 * 1024 * 1024,
  entryBytesMax: 1024 * 1024,
  uncommittedBytesMax: 64 * 1024 * 1024,
  applyBytesMax: 1024 * 1024,
  snapshotChunkBytes: 256 * 1024,
  heldBytesMax: 128 * 1024 * 1024,
  directLearnersMax: 8,
  relayFanOut: 16,
  readsPendingMax: 10_000,
})

const MAY_BE_ZERO: ReadonlySet<string> = new Set(['directLearnersMax'] satisfies (keyof Options)[])

/** Asserts that the options are consistent. */
export const checkOptions = (options: Options): void => {
  for (const [name, value] of Object.entries(options))
    assert(
      Number.isSafeInteger(value) && (value > 0 || (value === 0 && MAY_BE_ZERO.has(name))),
      `option ${name} is a positive integer`,
    )
  assert(
    options.electionTicksMin > options.idleHeartbeatTicks &&
      options.idleHeartbeatTicks >= options.heartbeatTicks,
    'the election timeout exceeds the heartbeat interval, also when idle',
  )
  assert(options.electionTicksMax > options.electionTicksMin, 'electionTicksMax exceeds electionTicksMin')
}
