/**
 * The output stage of the daemon's log: summarises repeated warnings, formats each record, and keeps log lines out of
 * the banner when both go to a terminal.
 */
import { formatRecord, type LogFormat, type LogRecord } from './log-format.ts'
import { type After, RepeatedWarnings } from './repeated-warnings.ts'

/** The longest delay of a line during startup. A node that waits for its disk or its peers must be able to say so. */
export const STARTUP_HOLD_MS = 3_000
/** More lines than this are written even if they interrupt the banner. */
export const HELD_LINES_MAX = 1_000

type Options = {
  readonly format: LogFormat
  readonly write: (text: string) => void
  readonly after: After
  readonly summarizes: boolean
  /** Whether a banner will be written to the same terminal. */
  readonly awaitsBanner: boolean
}

export class LogOutput {
  readonly #options: Options
  readonly #repeats: RepeatedWarnings
  #phase: 'startup' | 'banner' | 'running'
  #held: string[] = []
  #cancelHold: (() => void) | null = null

  constructor(options: Options) {
    this.#options = options
    this.#phase = options.awaitsBanner ? 'startup' : 'running'
    this.#repeats = new RepeatedWarnings(record => this.#emit(record), options.after)
  }

  add(record: LogRecord): void {
    if (this.#options.summarizes) this.#repeats.add(record)
    else this.#emit(record)
  }

  /** Holds back the log until `writeBanner` has finished. */
  async withBanner(writeBanner: () => Promise<void>): Promise<void> {
    if (this.#phase === 'startup') this.#phase = 'banner'
    this.#cancelHold?.()
    try {
      await writeBanner()
    } finally {
      this.#phase = 'running'
      this.#release()
    }
  }

  /** Writes everything that is pending. Call it before the process exits. */
  flush(): void {
    this.#phase = 'running'
    this.#release()
    this.#repeats.flush()
  }

  #emit(record: LogRecord): void {
    this.#held.push(formatRecord(record, this.#options.format))
    if (this.#phase === 'running' || this.#held.length >= HELD_LINES_MAX) this.#release()
    else if (this.#phase === 'startup')
      this.#cancelHold ??= this.#options.after(STARTUP_HOLD_MS, () => this.#release())
  }

  #release(): void {
    this.#cancelHold?.()
    this.#cancelHold = null
    for (const line of this.#held.splice(0)) this.#options.write(line)
  }
}
