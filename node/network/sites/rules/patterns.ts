/** RE2 patterns, which match in linear time. JavaScript's own expressions could take exponential time for a tenant's pattern. */
import { type Matcher, RE2JS } from 're2js'
import type { Budget } from '../budget.ts'
import { Refusal } from '../refusal.ts'

const LENGTH_MAX = 1_024
const INSTRUCTIONS_MAX = 2_000
/** RE2 allows nested counts up to this product, and expands them before the program's size is known. */
const REPEATS_MAX = 1_000
const EXPANSION_MAX = 100_000
/** As the headers of a request. */
const RESULT_LENGTH_MAX = 32 * 1024

/** `$$`, `${name}` and `$name`, as in Go's `regexp.Expand`. */
const REFERENCE = /\$(?:(\$)|\{(\w+)\}|(\w+))/g

/** Null: the pattern can be used. */
export const findPatternProblem = (source: string): string | null => {
  if (source.length > LENGTH_MAX) return `it has more than ${LENGTH_MAX} characters`
  // Folding the case of Unicode ranges is slow.
  if (/[^ -~]|\\x\{/.test(source)) return 'it has characters outside ASCII, which URLs percent-encode'
  const counts = [...source.matchAll(/\{(?:\d+,)?(\d+),?\}/g)].map(([, count]) => Math.max(1, Number(count)))
  const repeats = counts.reduce((product, count) => Math.min(REPEATS_MAX, product * count), 1)
  try {
    const isSmall = source.length * repeats <= EXPANSION_MAX && new Pattern(source).size <= INSTRUCTIONS_MAX
    return isSmall ? null : 'it is too complex; use smaller repeat counts'
  } catch (thrown) {
    return (thrown as Error).message
  }
}

export class Pattern {
  readonly size: number
  readonly #program: RE2JS

  /** Throws for invalid syntax. */
  constructor(source: string, { ignoresCase = false } = {}) {
    const flags = RE2JS.DISABLE_UNICODE_GROUPS | (ignoresCase ? RE2JS.CASE_INSENSITIVE : 0)
    this.#program = RE2JS.compile(source, flags)
    this.size = this.#program.programSize()
  }

  /** Not by `RE2JS.test`, which caches up to 8 MiB of DFA states for each pattern. */
  test(text: string, budget: Budget): boolean {
    return this.findFirst(text, budget) !== null
  }

  /** The text of the first match, or null. */
  findFirst(text: string, budget: Budget): string | null {
    budget.spend(this.size * text.length)
    const matcher = this.#program.matcher(text)
    return matcher.find() ? matcher.group() : null
  }

  /** As Go's `ReplaceAllString`. */
  replaceAll(text: string, template: string, budget: Budget): string {
    const matcher = this.#program.matcher(text)
    let result = ''
    let end = -1
    for (;;) {
      const from = Math.max(0, end)
      budget.spend(this.size * (text.length - from + 1))
      if (!matcher.find()) return result + text.slice(from)
      // An empty match right after another match does not count.
      if (matcher.end() === end) continue
      budget.spend(template.length)
      result += text.slice(from, matcher.start()) + this.#expand(template, matcher, budget)
      if (result.length > RESULT_LENGTH_MAX) throw new Refusal(414, 'The rewritten URL is too long.')
      end = matcher.end()
    }
  }

  /** A group that does not exist is empty. */
  #expand(template: string, matcher: Matcher, budget: Budget): string {
    const named = this.#program.namedGroups()
    return template.replace(REFERENCE, (_, dollar?: string, braced?: string, bare?: string) => {
      if (dollar !== undefined) return dollar
      const name = braced ?? bare ?? ''
      const group = /^\d+$/.test(name) ? Number(name) : Object.hasOwn(named, name) ? named[name]! : -1
      const text = group >= 0 && group <= matcher.groupCount() ? (matcher.group(group) ?? '') : ''
      budget.spend(text.length)
      return text
    })
  }
}
