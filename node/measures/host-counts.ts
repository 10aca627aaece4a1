/** Counts events by host address for a minute, in limited memory. */
import type { Clock } from '../async/clock.ts'

const WINDOW_MS = 60_000
/** With more hosts, all counts start again at 0. */
const HOSTS_MAX = 10_000

type Window = { readonly startedAtMs: number; count: number }

export class HostCounts {
  readonly #clock: Clock
  readonly #windows = new Map<string, Window>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Adds one, and returns the count. */
  add(host: string): number {
    if (this.#windows.size >= HOSTS_MAX) this.#windows.clear()
    const window = this.#fresh(host) ?? { startedAtMs: this.#clock.monotonicMs(), count: 0 }
    window.count += 1
    this.#windows.set(host, window)
    return window.count
  }

  of(host: string): number {
    return this.#fresh(host)?.count ?? 0
  }

  #fresh(host: string): Window | null {
    const window = this.#windows.get(host)
    if (window === undefined || this.#clock.monotonicMs() - window.startedAtMs >= WINDOW_MS) return null
    return window
  }
}
