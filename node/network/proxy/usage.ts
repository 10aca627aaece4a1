/** Tells the cluster which workloads have connections, so that they wake and stay awake. */
import type { Clock } from '../../async/clock.ts'

export type Sleeper = { readonly name: string; readonly afterMs: number }

type Entry = {
  open: number
  /** There were connections since the cluster was told. */
  isNews: boolean
  toldAtMs: number
  cancel: () => void
}

/** How often the cluster is told, as a part of the time without connections after which a workload sleeps. */
const PART = 4
/** Asked for again when nothing has come of it: the cluster may have had no leader. */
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
      entry.isNews = true
      return
    }
    const first = { open: 1, isNews: false, toldAtMs: 0, cancel: () => undefined }
    this.#entries.set(sleeper.name, first)
    this.#tell(sleeper, first)
  }

  end(sleeper: Sleeper | null): void {
    const entry = sleeper === null ? undefined : this.#entries.get(sleeper.name)
    if (entry === undefined) return
    entry.open--
    entry.isNews = true
  }

  /** A connection finds no pod. */
  wake(sleeper: Sleeper | null): void {
    const entry = sleeper === null ? undefined : this.#entries.get(sleeper.name)
    if (sleeper === null || entry === undefined) return
    if (this.#clock.monotonicMs() - entry.toldAtMs >= AGAIN_MS) this.#tell(sleeper, entry)
  }

  stop(): void {
    for (const { cancel } of this.#entries.values()) cancel()
    this.#entries.clear()
  }

  #tell(sleeper: Sleeper, entry: Entry): void {
    entry.cancel()
    entry.isNews = false
    entry.toldAtMs = this.#clock.monotonicMs()
    entry.cancel = this.#clock.after(sleeper.afterMs / PART, () => {
      if (entry.open > 0 || entry.isNews) this.#tell(sleeper, entry)
      else this.#entries.delete(sleeper.name)
    })
    this.#use(sleeper.name)
  }
}
