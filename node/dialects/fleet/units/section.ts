/** The lines of one section of a unit. As with systemd, a line without a value removes those before it. Pure. */

import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { assertAtMost, UNIT_LIMITS } from './limits.ts'
import { type UnitName, withSpecifiers } from './names.ts'
import { splitLine } from './split-line.ts'

const SPANS: readonly (readonly [ms: number, ...names: string[]])[] = [
  [0.001, 'us', 'usec'],
  [1, 'ms', 'msec'],
  [1_000, 's', 'sec', 'secs', 'second', 'seconds'],
  [60_000, 'm', 'min', 'mins', 'minute', 'minutes'],
  [3_600_000, 'h', 'hr', 'hrs', 'hour', 'hours'],
  [86_400_000, 'd', 'day', 'days'],
  [604_800_000, 'w', 'week', 'weeks'],
  [2_629_800_000, 'M', 'month', 'months'],
  [31_557_600_000, 'y', 'year', 'years'],
]
const SPAN_LENGTH_MAX = 100
const MS = new Map(SPANS.flatMap(([ms, ...names]) => names.map(name => [name, ms] as const)))

/** `5min 20s`, `90`, `1.5h`; null: it is none. `M` is a month, and `m` a minute. */
export const readSpan = (text: string): number | null => {
  if (text.length > SPAN_LENGTH_MAX) return null
  const parts = [...text.matchAll(/(\d+(?:\.\d+)?)\s*([a-z]*)\s*/gi)]
  if (text === '' || parts.map(([part]) => part).join('') !== text) return null
  const lengths = parts.map(([, count, word]) => {
    const unit = word || 's'
    return Number(count) * (MS.get(unit) ?? MS.get(unit.toLowerCase()) ?? Number.NaN)
  })
  const sum = lengths.reduce((total, length) => total + length, 0)
  return Number.isNaN(sum) ? null : sum
}

export class Section {
  readonly #lines: DocumentReader
  readonly #unit: UnitName | null

  /** `unit`: whose specifiers the lines have; null: they have none. */
  constructor(lines: DocumentReader, unit: UnitName | null) {
    this.#lines = lines
    this.#unit = unit
  }

  /** As they are written, for commands: those have specifiers of the node, too. */
  commands(name: string): readonly string[] {
    const values = this.#lines.texts(name)
    return values.slice(values.lastIndexOf('') + 1)
  }

  list(name: string): readonly string[] {
    const unit = this.#unit
    return this.commands(name).map(text => (unit === null ? text : withSpecifiers(text, unit)))
  }

  /** Of a list whose lines may have several items. */
  words(name: string): readonly string[] {
    const words = this.list(name).flatMap(line => {
      const split = splitLine(line)
      if (split.ok) return split.words
      throw invalid(`${name} ${split.message}`)
    })
    assertAtMost(words.length, UNIT_LIMITS.items, `items in ${name}`)
    return words
  }

  /** The last one counts. */
  text(name: string): string | null {
    return this.list(name).at(-1) ?? null
  }

  flag(name: string): boolean {
    const text = this.text(name)?.toLowerCase() ?? 'no'
    if (/^(?:1|yes|y|true|t|on)$/.test(text)) return true
    if (/^(?:0|no|n|false|f|off)$/.test(text)) return false
    throw invalid(`${name} must be yes or no, got "${text}"`)
  }

  /** Null: there is none. */
  ms(name: string): number | null {
    const text = this.text(name)
    if (text === null) return null
    const ms = readSpan(text)
    if (ms === null) throw invalid(`${name} must be a time such as 10s or "5min 20s", got "${text}"`)
    return Math.round(ms)
  }

  whole(name: string): number | null {
    const text = this.text(name)
    if (text === null) return null
    if (!/^\d{1,9}$/.test(text)) throw invalid(`${name} must be a whole number, got "${text}"`)
    return Number(text)
  }
}
