/**
 * Regular expressions for site rules. They use RE2, which matches in linear time. JavaScript's engine could take
 * exponential time on a tenant's pattern (ReDoS).
 */
import { type Matcher, RE2JS } from 're2js'
import type { Budget } from '../budget.ts'
import { HttpError } from '../responses.ts'

const LENGTH_MAX = 1_024
const INSTRUCTIONS_MAX = 2_000
/** RE2 allows nested repeat counts up to this product, and expands them before the compiled size can be checked. */
const REPEATS_MAX = 1_000
const EXPANSION_MAX = 100_000
/** The length limit of a replacement's result, the same as the limit for request headers. */
const RESULT_LENGTH_MAX = 32 * 1024

/** Matches `$$`, `${name}` and `$name` in a template, as in Go's `regexp.Expand`. */
const REFERENCE = /\$(?:(\$)|\{(\w+)\}|(\w+))/g

/** Returns why the pattern is invalid or too expensive, or null if it can be used. */
export const findPatternProblem = (source: string): string | null => {
  if (source.length > LENGTH_MAX) return `it has more than ${LENGTH_MAX} characters`
  // Case folding of Unicode ranges is slow.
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

  /** Avoids `RE2JS.test`, which caches up to 8 MiB of DFA states per pattern. */
  test(text: string, budget: Budget): boolean {
    return this.findFirst(text, budget) !== null
  }

  /** Returns the first match, or null. */
  findFirst(text: string, budget: Budget): string | null {
    budget.spend(this.size * text.length)
    const matcher = this.#program.matcher(text)
    return matcher.find() ? matcher.group() : null
  }

  /** Behaves like Go's `ReplaceAllString`. */
  replaceAll(text: string, template: string, budget: Budget): string {
    const matcher = this.#program.matcher(text)
    let result = ''
    let end = -1
    for (;;) {
      const from = Math.max(0, end)
      budget.spend(this.size * (text.length - from + 1))
      if (!matcher.find()) return result + text.slice(from)
      // An empty match directly after another match is skipped.
      if (matcher.end() === end) continue
      budget.spend(template.length)
      result += text.slice(from, matcher.start()) + this.#expand(template, matcher, budget)
      if (result.length > RESULT_LENGTH_MAX) throw new HttpError(414, 'The rewritten URL is too long.')
      end = matcher.end()
    }
  }

  /** Expands the group references in a template. A group that does not exist expands to an empty string. */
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
