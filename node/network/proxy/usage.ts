/**
 * Reports connection activity to the cluster for scale to zero, so that a workload wakes on its first connection and
 * keeps running while it is used.
 */
import type { Clock } from '../../async/clock.ts'

/** A workload that is scaled to zero after `afterMs` without connections. */
export type Sleeper = { readonly name: string; readonly afterMs: number }

type Entry = {
  open: number
  /** Whether a connection has opened or closed since the last report. */
  hasActivity: boolean
  reportedAtMs: number
  cancel: () => void
}

/** The number of reports per idle timeout of the workload. */
const REPORTS_PER_TIMEOUT = 4
/** The interval at which a wake-up request is repeated while no pod appears. The cluster may have had no leader. */
export const AGAIN_MS = 2_000

export class Usage {
  readonly #clock: Clock
  readonly #use: (workload: string) => void
  readonly #entries = new Map<string, Entry>()

  constructor(clock: Clock, use: (workload: string) => void) {
    this.#clock = clock
    this.#use = use
  }

  begin(sleeper: Sleeper | null): void {
    if (sleeper === null) return
    const entry = this.#entries.get(sleeper.name)
    if (entry !== undefined) {
      entry.open++
      entry.hasActivity = true
      return
    }
    const first = { open: 1, hasActivity: false, reportedAtMs: 0, cancel: () => undefined }
    this.#entries.set(sleeper.name, first)
    this.#report(sleeper, first)
  }

  end(sleeper: Sleeper | null): void {
    const entry = sleeper === null ? undefined : this.#entries.get(sleeper.name)
    if (entry === undefined) return
    entry.open--
    entry.hasActivity = true
  }

  /** Requests a wake-up, at most once per retry interval. Called when a connection finds no pod. */
  wake(sleeper: Sleeper | null): void {
    const entry = sleeper === null ? undefined : this.#entries.get(sleeper.name)
    if (sleeper === null || entry === undefined) return
    if (this.#clock.monotonicMs() - entry.reportedAtMs >= AGAIN_MS) this.#report(sleeper, entry)
  }

  stop(): void {
    for (const { cancel } of this.#entries.values()) cancel()
    this.#entries.clear()
  }

  #report(sleeper: Sleeper, entry: Entry): void {
    entry.cancel()
    entry.hasActivity = false
    entry.reportedAtMs = this.#clock.monotonicMs()
    entry.cancel = this.#clock.after(sleeper.afterMs / REPORTS_PER_TIMEOUT, () => {
      if (entry.open > 0 || entry.hasActivity) this.#report(sleeper, entry)
      else this.#entries.delete(sleeper.name)
    })
    this.#use(sleeper.name)
  }
}
