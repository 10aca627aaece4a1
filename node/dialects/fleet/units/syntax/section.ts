/**
 * Typed access to the directives in one section of a unit. As in systemd, an empty value resets the directive. Pure.
 */

import type { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { invalid } from '../../../../diagnostics/errors.ts'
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

/**
 * Parses a time span such as `5min 20s`, `90` or `1.5h` into milliseconds. Null if it is invalid. `M` is a month, and
 * `m` a minute.
 */
const readSpan = (text: string): number | null => {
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

/** Parses one value of the directive `name` as a time span. Throws E_INVALID. */
export const parseSpanMs = (name: string, text: string): number => {
  const ms = readSpan(text)
  if (ms === null) throw invalid(`${name} must be a time such as 10s or "5min 20s", got "${text}"`)
  return Math.round(ms)
}

export class Section {
  readonly #lines: DocumentReader
  readonly #unit: UnitName | null

  /** `unit` is the name for expanding specifiers. Null disables the expansion. */
  constructor(lines: DocumentReader, unit: UnitName | null) {
    this.#lines = lines
    this.#unit = unit
  }

  /**
   * The values with their specifiers unexpanded. Commands need these, because they may also have specifiers that only
   * the node can resolve.
   */
  commands(name: string): readonly string[] {
    const values = this.#lines.texts(name)
    return values.slice(values.lastIndexOf('') + 1)
  }

  list(name: string): readonly string[] {
    const unit = this.#unit
    return this.commands(name).map(text => (unit === null ? text : withSpecifiers(text, unit)))
  }

  /** The items of a list directive, which may have several items on each line. */
  words(name: string): readonly string[] {
    const words = this.list(name).flatMap(line => {
      const split = splitLine(line)
      if (split.ok) return split.words
      throw invalid(`${name} ${split.message}`)
    })
    assertAtMost(words.length, UNIT_LIMITS.items, `items in ${name}`)
    return words
  }

  /** The last value, which takes precedence. Null if the directive is not set. */
  text(name: string): string | null {
    return this.list(name).at(-1) ?? null
  }

  flag(name: string): boolean {
    const text = this.text(name)?.toLowerCase() ?? 'no'
    if (/^(?:1|yes|y|true|t|on)$/.test(text)) return true
    if (/^(?:0|no|n|false|f|off)$/.test(text)) return false
    throw invalid(`${name} must be yes or no, got "${text}"`)
  }

  /** A time span in milliseconds. Null if the directive is not set. */
  ms(name: string): number | null {
    const text = this.text(name)
    return text === null ? null : parseSpanMs(name, text)
  }

  integer(name: string): number | null {
    const text = this.text(name)
    if (text === null) return null
    if (!/^\d{1,9}$/.test(text)) throw invalid(`${name} must be an integer, got "${text}"`)
    return Number(text)
  }
}
