/**
 * Summarises repeated warnings. The first occurrence is written at once. Its repeats within the next minute become one
 * record, with their number in `times` and the highest value of each duration.
 *
 * A repeat has the same message and the same fields, except for durations (numbers whose name ends in `Ms`). So a
 * summary never hides which node, pod or error a warning is about. Other levels pass through.
 */
import { LEVELS, type LogRecord } from './log-format.ts'

export const SUMMARY_INTERVAL_MS = 60_000
/** With `KEY_CHARACTERS_MAX`, this bounds memory. Warnings beyond either limit are written without summary. */
export const TRACKED_MAX = 256
const KEY_CHARACTERS_MAX = 2_048

/** Runs `action` once after `delayMs`. The returned function cancels it. */
export type After = (delayMs: number, action: () => void) => () => void

type Tally = { summary: LogRecord | null; readonly cancel: () => void }

const isDuration = ([key, value]: readonly [string, unknown]): boolean =>
  key.endsWith('Ms') && typeof value === 'number'

const timesOf = (record: LogRecord | null): number =>
  record === null ? 0 : typeof record.times === 'number' ? record.times : 1

/** The summary has the time of the last repeat. */
const addRepeat = (summary: LogRecord | null, repeat: LogRecord): LogRecord => {
  const highest = Object.entries(repeat)
    .filter(isDuration)
    .map(([key, value]) => [key, Math.max(Number(value), Number(summary?.[key] ?? value))])
  return { ...repeat, ...Object.fromEntries(highest), times: timesOf(summary) + timesOf(repeat) }
}

export class RepeatedWarnings {
  readonly #write: (record: LogRecord) => void
  readonly #after: After
  readonly #tallies = new Map<string, Tally>()

  constructor(write: (record: LogRecord) => void, after: After) {
    this.#write = write
    this.#after = after
  }

  add(record: LogRecord): void {
    if (record.level === LEVELS.warn) {
      const key = JSON.stringify(
        Object.entries(record).filter(field => field[0] !== 'time' && !isDuration(field)),
      )
      const tally = this.#tallies.get(key)
      if (tally !== undefined) {
        tally.summary = addRepeat(tally.summary, record)
        return
      }
      if (this.#tallies.size < TRACKED_MAX && key.length <= KEY_CHARACTERS_MAX) this.#track(key)
    }
    this.#write(record)
  }

  /** Writes the pending summaries, and cancels all timers. */
  flush(): void {
    for (const { summary, cancel } of this.#tallies.values()) {
      cancel()
      if (summary !== null) this.#write(summary)
    }
    this.#tallies.clear()
  }

  #track(key: string): void {
    const cancel = this.#after(SUMMARY_INTERVAL_MS, () => {
      const summary = this.#tallies.get(key)?.summary ?? null
      if (summary === null) return void this.#tallies.delete(key)
      this.#write(summary)
      this.#track(key)
    })
    this.#tallies.set(key, { summary: null, cancel })
  }
}
