/**
 * Decides whether this node should lead. A leader with a stalled disk or process may still send heartbeats, but cannot
 * commit (etcd issues 15247, 7617). It should transfer leadership, and not lead again at once.
 */
import { SlidingMax } from '../../measures/sliding-max.ts'
import type { Unfit, WriteTimes } from '../consensus.ts'

export type FitnessPolicy = {
  /** A disk write or a gap between heartbeats that is longer than this counts as a stall. */
  readonly stallMs: number
  /** How long a node avoids leadership after a stall. */
  readonly reluctantMs: number
  /**
   * The startup grace period, during which the daemon is still loading code. Event loop stalls in this period are
   * ignored unless the node leads.
   */
  readonly startingMs: number
}

/** The number of recent writes in the median. It is small, so that the median follows changes in disk latency. */
const MEDIAN_SAMPLES = 32
/** The sliding window for the slowest write. */
const WINDOW_MS = 30_000

export const describeStall = (stalled: 'disk' | 'loop'): string =>
  stalled === 'disk'
    ? 'a disk write has taken more than half an election timeout'
    : 'the process stalled for more than half an election timeout'

export class Fitness {
  readonly #policy: FitnessPolicy
  /** The start of the oldest write in progress. */
  #writingSinceMs: number | null = null
  #lastMs: number | null = null
  #firstTickMs: number | null = null
  /** Durations of the last writes, oldest first. */
  readonly #tookMs: number[] = []
  /** The cached median of `#tookMs`, which is read far more often than it changes. */
  #medianMs = 0
  readonly #worstMs = new SlidingMax(WINDOW_MS)
  #stalled: 'disk' | 'loop' | null = null
  #reluctantUntilMs = 0

  constructor(policy: FitnessPolicy) {
    this.#policy = policy
  }

  /** Records that a write was submitted to the disk. */
  writing(nowMs: number): void {
    this.#writingSinceMs ??= nowMs
  }

  /** Records that the write submitted at `sinceMs` is durable. `isIdle` is true if no other write is in progress. */
  written(sinceMs: number, nowMs: number, isIdle: boolean): void {
    const tookMs = nowMs - sinceMs
    this.#tookMs.push(tookMs)
    if (this.#tookMs.length > MEDIAN_SAMPLES) this.#tookMs.shift()
    const sorted = [...this.#tookMs].sort((left, right) => left - right)
    this.#medianMs = sorted[Math.floor(sorted.length / 2)] ?? 0
    this.#lastMs = tookMs
    this.#worstMs.note(nowMs, tookMs)
    this.#writingSinceMs = isIdle ? null : nowMs
  }

  /** Forgets the write in progress. */
  forgetWrites(): void {
    this.#writingSinceMs = null
  }

  /**
   * Checks for a stall on each tick, and returns what is stalled, or null. `silentMs` is how long this node would have
   * sent no heartbeat if it were the leader. A write may take `overloadMs` longer, because an overloaded machine also
   * delays the thread that writes.
   */
  ticked(nowMs: number, silentMs: number, isLeading = false, overloadMs = 0): 'disk' | 'loop' | null {
    const { stallMs, reluctantMs } = this.#policy
    this.#firstTickMs ??= nowMs
    // An event loop stall takes precedence, because a stalled process cannot measure disk latency.
    const stalled =
      silentMs > stallMs ? 'loop' : this.#writingMs(nowMs) > stallMs + overloadMs ? 'disk' : null
    if (stalled === 'loop' && !isLeading && this.isStarting(nowMs)) return null
    if (stalled !== null) {
      this.#stalled = stalled
      this.#reluctantUntilMs = nowMs + reluctantMs
    }
    return stalled
  }

  /** Whether the startup grace period is still running. */
  isStarting(nowMs: number): boolean {
    return nowMs - (this.#firstTickMs ?? nowMs) < this.#policy.startingMs
  }

  unfit(nowMs: number, isDrained: boolean): Unfit | null {
    if (isDrained) return 'drained'
    return nowMs < this.#reluctantUntilMs ? this.#stalled : null
  }

  times(nowMs: number): WriteTimes | null {
    if (this.#lastMs === null) return null
    const worstMs = Math.max(this.#worstMs.at(nowMs), this.#writingMs(nowMs))
    // The write in progress replaces the median if it has already taken longer.
    return { lastMs: this.#lastMs, usualMs: Math.max(this.#medianMs, this.#writingMs(nowMs)), worstMs }
  }

  #writingMs(nowMs: number): number {
    return this.#writingSinceMs === null ? 0 : nowMs - this.#writingSinceMs
  }
}
