/** The timeouts and limits of the gossip protocol, with presets that scale with the cluster size. */
import assert from 'node:assert'

export type Options = {
  /** SWIM's protocol period: at most one member is probed per interval. It bounds the time to detect a failure. */
  readonly probeIntervalMs: number
  /** How long a direct probe waits for an ack before indirect probes start. */
  readonly probeTimeoutMs: number
  /** The deadline of a whole probe, including indirect probes. It may exceed the interval, because probes overlap. */
  readonly probeDeadlineMs: number
  /** How many members ("helpers") are requested to probe a target indirectly. */
  readonly indirectProbes: number
  /** The worst local health score. Timeouts grow up to `1 + awarenessMax` times (Lifeguard §IV.A). */
  readonly awarenessMax: number
  /** The minimum suspicion timeout, which gives the member time to refute. */
  readonly suspicionMinMs: number
  /** The suspicion timeout without any confirmation. */
  readonly suspicionMaxMs: number
  /** The suspicion timeout for a member whose host refuses connections. Such a member is very unlikely to refute. */
  readonly refusedSuspicionMs: number
  /** The number of independent confirmations that reduces the suspicion timeout to its minimum. */
  readonly confirmationsWanted: number
  /** While rumours are queued, they are sent to `gossipFanout` random neighbours per interval. */
  readonly gossipIntervalMs: number
  readonly gossipFanout: number
  /** Each node retransmits a rumour `retransmitFactor × log10(n + 1)` times. */
  readonly retransmitFactor: number
  /** The maximum estimated size of the rumours piggybacked on one message. */
  readonly piggybackBytesMax: number
  /** The interval of anti-entropy syncs with a random live neighbour. */
  readonly syncIntervalMs: number
  /** The interval of syncs with a random dead member, which merge the two sides of a healed partition. */
  readonly reconnectIntervalMs: number
  /** How long a new member that has not sent anything yet is exempt from probes. */
  readonly joinGraceMs: number
  /** For this long after joining, a member is assumed to be busy starting, and gets more time to refute. */
  readonly startGraceMs: number
  /** A timer that fires at least this late indicates that this process stalled. */
  readonly stallMs: number
}

/**
 * The preset for machines on one network. An unresponsive member is declared dead after about 1.2 to 2 s, or after 0.1
 * s if its host refuses connections.
 */
export function lan(size: number): Options {
  /** Orders of magnitude by which the cluster exceeds ten members. */
  const decades = Math.max(0, Math.log10(Math.max(1, size) / 10))
  // Rumours need few hops over pub/sub, so the time to refute grows slowly with the size.
  const suspicionMinMs = Math.round(750 * (1 + decades / 8))
  return {
    probeIntervalMs: 250,
    // Equal to the interval, so that one wakeup starts a probe and checks the previous one.
    probeTimeoutMs: 250,
    probeDeadlineMs: 450,
    // Every suspicion reaches all members, so larger clusters need a lower false positive rate per node.
    indirectProbes: 5 + Math.round(decades),
    awarenessMax: 4,
    suspicionMinMs,
    suspicionMaxMs: 3 * suspicionMinMs,
    refusedSuspicionMs: 50,
    confirmationsWanted: 2,
    gossipIntervalMs: 100,
    gossipFanout: 3,
    retransmitFactor: 4,
    piggybackBytesMax: 2_048,
    syncIntervalMs: Math.round(10_000 * (1 + Math.max(0, Math.log2(Math.max(1, size) / 32)))),
    // At most eight attempts per second cluster-wide. Each opens a connection, which costs as much as a hundred probes.
    reconnectIntervalMs: 2_000 * Math.max(1, size / 16),
    joinGraceMs: 10_000,
    startGraceMs: 5_000,
    stallMs: 150,
  }
}

/**
 * The preset for several nodes on one machine: as fast as `lan`, but timeouts can grow further when the CPU is busy.
 */
export function local(size: number): Options {
  const base = lan(size)
  return { ...base, awarenessMax: 6, suspicionMaxMs: 4 * base.suspicionMinMs, syncIntervalMs: 5_000 }
}

/** Throws an AssertionError for invalid options, because an invalid preset is a bug. */
export function checkOptions(options: Options): void {
  for (const [name, value] of Object.entries(options))
    assert(Number.isFinite(value) && value >= 0, `${name} is a number, not negative`)
  assert(options.probeTimeoutMs < options.probeDeadlineMs, 'helpers have some time to probe')
  assert(options.suspicionMinMs <= options.suspicionMaxMs, 'confirmations shorten a suspicion')
  assert(
    options.gossipIntervalMs > 0 && options.reconnectIntervalMs > 0 && options.syncIntervalMs > 0,
    'intervals are positive',
  )
}
