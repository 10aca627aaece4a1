/** Compares the clock with those of a few peers, once a minute. */
import type { Clock } from '../async/clock.ts'
import type { PeerApi } from './peer-api.ts'

export type ClockWatch = {
  /** How far the own clock is ahead of the peers' clocks; null: unknown. */
  skewMs(): number | null
  stop(): void
}

export type ClockWatchOptions = {
  readonly peers: Pick<PeerApi, 'wallMs'>
  /** Peers with a persistent connection. No connection is opened or kept for this. */
  readonly connected: () => ReadonlySet<string>
  readonly clock: Clock
  readonly random: () => number
}

const FIRST_MS = 2_000
const ROUND_MS = 60_000
const ASKED_MAX = 5
const ANSWER_MS = 2_000

export const watchClocks = ({ peers, connected, clock, random }: ClockWatchOptions): ClockWatch => {
  const offsets = new ClockOffsets()
  let isOver = false

  const ask = async (peer: string): Promise<void> => {
    const deadline = new AbortController()
    const cancel = clock.after(ANSWER_MS, () => deadline.abort())
    const [sentAtMs, startedMs] = [clock.wallMs(), clock.monotonicMs()]
    try {
      const theirsMs = await peers.wallMs({ id: peer, name: peer }, deadline.signal)
      const monotonicMs = clock.monotonicMs()
      const tookMs = monotonicMs - startedMs
      offsets.note(peer, { sentAtMs, gotAtMs: clock.wallMs(), theirsMs, tookMs, monotonicMs })
    } catch {
      // Other parts notice peers that do not answer.
    } finally {
      cancel()
    }
  }

  const round = (): void => {
    if (isOver) return
    const present = connected()
    offsets.keepOnly(present)
    const asked = [...present].map(peer => ({ peer, order: random() }))
    asked.sort((left, right) => left.order - right.order)
    for (const { peer } of asked.slice(0, ASKED_MAX)) void ask(peer)
    clock.after(ROUND_MS, round)
  }
  clock.after(FIRST_MS, round)
  return {
    skewMs: () => offsets.skewMs(clock.monotonicMs()),
    stop() {
      isOver = true
    },
  }
}

/** One request and its answer. */
type ClockSample = {
  /** By the own wall clock. */
  readonly sentAtMs: number
  readonly gotAtMs: number
  /** The peer's wall clock in between. */
  readonly theirsMs: number
  /** By the own monotonic clock. */
  readonly tookMs: number
  readonly monotonicMs: number
}

type Sample = { readonly aheadMs: number; readonly tookMs: number; readonly atMs: number }

/** Clocks drift and are set, so older samples are worthless. */
const KEPT_MS = 300_000
const SAMPLES_MAX = 8
/** A larger difference between wall and monotonic time means that the wall clock was set. */
const STEP_MS = 100

/**
 * Estimates how far this clock is from the peers' clocks. An answer is accurate to half of its round-trip time, so the fastest answer of each
 * peer counts. The result is the median over all peers, which tolerates one wrong clock.
 */
export class ClockOffsets {
  readonly #peers = new Map<string, Sample[]>()
  /** Wall minus monotonic time, as of the last sample. */
  #epochMs: number | null = null

  note(peer: string, { sentAtMs, gotAtMs, theirsMs, tookMs, monotonicMs }: ClockSample): void {
    // The own clock was set during the request, so no sample is valid.
    if (Math.abs(gotAtMs - sentAtMs - tookMs) > STEP_MS) return this.#peers.clear()
    const epochMs = gotAtMs - monotonicMs
    if (this.#epochMs !== null && Math.abs(epochMs - this.#epochMs) > STEP_MS) this.#peers.clear()
    this.#epochMs = epochMs
    const sample: Sample = { aheadMs: theirsMs - (sentAtMs + gotAtMs) / 2, tookMs, atMs: monotonicMs }
    const kept = this.#fresh(peer, monotonicMs)
    const best = quickest(kept)
    // The difference exceeds both errors, so the peer's clock was set.
    const isSet =
      best !== null && Math.abs(best.aheadMs - sample.aheadMs) > (best.tookMs + tookMs) / 2 + STEP_MS
    this.#peers.set(peer, [...(isSet ? [] : kept.slice(1 - SAMPLES_MAX)), sample])
  }

  keepOnly(peers: ReadonlySet<string>): void {
    for (const peer of this.#peers.keys()) if (!peers.has(peer)) this.#peers.delete(peer)
  }

  /** How far the own clock is ahead of the peers' clocks; negative: behind. Null: there are no recent samples. */
  skewMs(nowMs: number): number | null {
    const offsets = [...this.#peers.keys()].flatMap(peer => quickest(this.#fresh(peer, nowMs)) ?? [])
    return offsets.length === 0 ? null : -median(offsets.map(({ aheadMs }) => aheadMs))
  }

  #fresh(peer: string, nowMs: number): readonly Sample[] {
    return (this.#peers.get(peer) ?? []).filter(({ atMs }) => nowMs - atMs < KEPT_MS)
  }
}

const quickest = (kept: readonly Sample[]): Sample | null =>
  kept.reduce<Sample | null>((best, one) => (best === null || one.tookMs <= best.tookMs ? one : best), null)

/** Of an even number of values, the middle one nearer to 0. */
export const median = (values: readonly number[]): number => {
  const sorted = values.toSorted((left, right) => left - right)
  const [low, high] = [sorted[(sorted.length - 1) >> 1] ?? 0, sorted[sorted.length >> 1] ?? 0]
  return Math.abs(low) <= Math.abs(high) ? low : high
}
