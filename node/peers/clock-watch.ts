/** Measures clock skew by comparing the wall clock with those of a few peers once a minute. */
import type { Clock } from '../async/clock.ts'
import { within } from './connectivity.ts'
import type { PeerApi } from './peer-api.ts'

export type ClockWatch = {
  /** How far the local clock is ahead of the peers' clocks, or null if unknown. */
  skewMs(): number | null
  stop(): void
}

export type ClockWatchOptions = {
  readonly peers: Pick<PeerApi, 'wallMs'>
  /** The peers with a persistent connection. No connection is opened or kept alive just to measure skew. */
  readonly connected: () => ReadonlySet<string>
  readonly clock: Clock
  readonly random: () => number
}

const FIRST_MS = 2_000
const ROUND_MS = 60_000
const PEERS_MAX = 5
const TIMEOUT_MS = 2_000

export const watchClocks = ({ peers, connected, clock, random }: ClockWatchOptions): ClockWatch => {
  const offsets = new ClockOffsets()
  let isStopped = false

  const measure = async (peer: string): Promise<void> => {
    const [sentAtMs, startedMs] = [clock.wallMs(), clock.monotonicMs()]
    try {
      const theirsMs = await within(clock, TIMEOUT_MS, signal =>
        peers.wallMs({ id: peer, name: peer }, signal),
      )
      const monotonicMs = clock.monotonicMs()
      const tookMs = monotonicMs - startedMs
      offsets.note(peer, { sentAtMs, gotAtMs: clock.wallMs(), theirsMs, tookMs, monotonicMs })
    } catch {
      // Detecting unresponsive peers is the job of other components.
    }
  }

  const round = (): void => {
    if (isStopped) return
    const current = connected()
    offsets.keepOnly(current)
    const shuffled = [...current].map(peer => ({ peer, order: random() }))
    shuffled.sort((left, right) => left.order - right.order)
    for (const { peer } of shuffled.slice(0, PEERS_MAX)) void measure(peer)
    clock.after(ROUND_MS, round)
  }
  clock.after(FIRST_MS, round)
  return {
    skewMs: () => offsets.skewMs(clock.monotonicMs()),
    stop() {
      isStopped = true
    },
  }
}

/** The timestamps of one request and its response. */
type ClockSample = {
  /** `sentAtMs` and `gotAtMs` are by the local wall clock. */
  readonly sentAtMs: number
  readonly gotAtMs: number
  /** The peer's wall clock when it handled the request. */
  readonly theirsMs: number
  /** The round-trip time, by the local monotonic clock. */
  readonly tookMs: number
  readonly monotonicMs: number
}

type Sample = { readonly aheadMs: number; readonly tookMs: number; readonly atMs: number }

/** Samples expire, because clocks drift and get stepped. */
const SAMPLE_TTL_MS = 300_000
const SAMPLES_MAX = 8
/** If wall time and monotonic time diverge by more than this, the wall clock was stepped. */
const STEP_MS = 100

/**
 * Estimates the offset between the local clock and the peers' clocks, as NTP does. A sample is accurate to half of its
 * round-trip time, so the fastest sample of each peer is used. The result is the median over all peers, which tolerates
 * one wrong clock.
 */
export class ClockOffsets {
  readonly #peers = new Map<string, Sample[]>()
  /** Wall time minus monotonic time, as of the last sample. */
  #epochMs: number | null = null

  note(peer: string, { sentAtMs, gotAtMs, theirsMs, tookMs, monotonicMs }: ClockSample): void {
    // The local clock was stepped during the request, which invalidates all samples.
    if (Math.abs(gotAtMs - sentAtMs - tookMs) > STEP_MS) return this.#peers.clear()
    const epochMs = gotAtMs - monotonicMs
    if (this.#epochMs !== null && Math.abs(epochMs - this.#epochMs) > STEP_MS) this.#peers.clear()
    this.#epochMs = epochMs
    const sample: Sample = { aheadMs: theirsMs - (sentAtMs + gotAtMs) / 2, tookMs, atMs: monotonicMs }
    const samples = this.#fresh(peer, monotonicMs)
    const best = quickest(samples)
    // If two samples differ by more than their error bounds, the peer's clock was stepped.
    const wasStepped =
      best !== null && Math.abs(best.aheadMs - sample.aheadMs) > (best.tookMs + tookMs) / 2 + STEP_MS
    this.#peers.set(peer, [...(wasStepped ? [] : samples.slice(1 - SAMPLES_MAX)), sample])
  }

  keepOnly(peers: ReadonlySet<string>): void {
    for (const peer of this.#peers.keys()) if (!peers.has(peer)) this.#peers.delete(peer)
  }

  /**
   * How far the local clock is ahead of the peers' clocks, negative if it is behind. Null if there are no recent
   * samples.
   */
  skewMs(nowMs: number): number | null {
    const offsets = [...this.#peers.keys()].flatMap(peer => quickest(this.#fresh(peer, nowMs)) ?? [])
    return offsets.length === 0 ? null : -median(offsets.map(({ aheadMs }) => aheadMs))
  }

  #fresh(peer: string, nowMs: number): readonly Sample[] {
    return (this.#peers.get(peer) ?? []).filter(({ atMs }) => nowMs - atMs < SAMPLE_TTL_MS)
  }
}

const quickest = (samples: readonly Sample[]): Sample | null =>
  samples.reduce<Sample | null>(
    (best, one) => (best === null || one.tookMs <= best.tookMs ? one : best),
    null,
  )

/** For an even number of values, returns the one of the two middle values that is closer to 0. */
export const median = (values: readonly number[]): number => {
  const sorted = values.toSorted((left, right) => left - right)
  const [low, high] = [sorted[(sorted.length - 1) >> 1] ?? 0, sorted[sorted.length >> 1] ?? 0]
  return Math.abs(low) <= Math.abs(high) ? low : high
}
