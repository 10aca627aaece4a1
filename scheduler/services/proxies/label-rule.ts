/**
 * Parses the rule of a Traefik router, such as ``Host(`a.org`) && PathPrefix(`/api`)``, into a list of host and path
 * matchers. Takes linear time in the rule's length.
 */
import type { Site } from '../../model/site.ts'
import { coversPath, literalPrefixOf, normalizeHost } from './matchers.ts'
import { stringPrefixOf } from './site-rules.ts'

/** A host and path matcher. An absent field matches everything. */
export type Matcher = Partial<Pick<Site, 'host' | 'path' | 'isExact' | 'isStringPrefix' | 'pathPattern'>>

export type Rule = {
  /**
   * A request matches the rule if it matches any of these matchers. If `problem` is set, they match a superset of the
   * rule's requests.
   */
  readonly places: readonly Matcher[]
  /** Why Tutti cannot evaluate the rule. Null if the matchers are exact. */
  readonly problem: string | null
}

/** Enough for `MATCHERS_MAX` long hostnames. */
const RULE_LENGTH_MAX = 16 * 1024
const MATCHERS_MAX = 50
/** Limits the nesting of parentheses and negations, because the parser is recursive. */
const DEPTH_MAX = 16
const QUOTED_LENGTH_MAX = 80

/**
 * Safe from catastrophic backtracking: the alternatives do not overlap, and the parser stops at the first invalid
 * token.
 */
const TOKEN = /\s*(\w+|`[^`]*`|"[^"]*"|'[^']*'|&&|\|\||[(),!])/y
const QUOTES = '`"\''
const ANYWHERE: readonly Matcher[] = [{}]

class RuleError extends Error {}

export const parseRule = (text: string): Rule => {
  try {
    if (text.length > RULE_LENGTH_MAX)
      throw new RuleError(`the rule is longer than ${RULE_LENGTH_MAX} characters`)
    return new RuleParser(text).parse()
  } catch (thrown) {
    if (!(thrown instanceof RuleError)) throw thrown
    return { places: findHosts(text), problem: thrown.message }
  }
}

/** Extracts the hosts from a malformed rule. Adds a matcher for all hosts if the rule names none or too many. */
const findHosts = (text: string): readonly Matcher[] => {
  const calls = text.matchAll(/\bHost\s{0,8}\(([^()]*)/gi)
  const names = [...calls].flatMap(([, values = '']) => values.split(/[\s,`"']+/))
  const hosts = [...new Set(names.map(normalizeHost))].filter(host => host !== '')
  const places = hosts.slice(0, MATCHERS_MAX).map(host => ({ host }))
  return hosts.length === 0 || hosts.length > MATCHERS_MAX ? [...places, {}] : places
}

/** Recursive descent: `||` binds less tightly than `&&`. */
class RuleParser {
  readonly #text: string
  readonly #tokens: string[] = []
  #at = 0
  #problem: string | null = null

  constructor(text: string) {
    this.#text = text.trim()
    TOKEN.lastIndex = 0
    while (TOKEN.lastIndex < this.#text.length) {
      const token = TOKEN.exec(this.#text)?.[1]
      if (token === undefined) throw this.#malformed()
      this.#tokens.push(token)
    }
  }

  parse(): Rule {
    const places = this.#parseOr(0)
    if (this.#at < this.#tokens.length) throw this.#malformed()
    return { places, problem: this.#problem }
  }

  #parseOr(depth: number): readonly Matcher[] {
    let places = this.#parseAnd(depth)
    while (this.#take('||')) places = limited([...places, ...this.#parseAnd(depth)])
    return places
  }

  #parseAnd(depth: number): readonly Matcher[] {
    let places = this.#parseTerm(depth)
    while (this.#take('&&')) {
      const others = this.#parseTerm(depth)
      places = limited(places.flatMap(place => others.flatMap(other => this.#intersect(place, other))))
      if (places.length === 0) throw new RuleError('two parts of the rule exclude each other')
    }
    return places
  }

  #parseTerm(depth: number): readonly Matcher[] {
    if (depth > DEPTH_MAX) throw new RuleError(`the rule is nested deeper than ${DEPTH_MAX} levels`)
    if (this.#take('!')) {
      this.#noteUnsupported('!')
      this.#parseTerm(depth + 1)
      return ANYWHERE
    }
    if (this.#take('(')) {
      const inner = this.#parseOr(depth + 1)
      if (!this.#take(')')) throw new RuleError('the rule has an unclosed parenthesis')
      return inner
    }
    const name = this.#tokens[this.#at++]
    if (name === undefined) throw new RuleError('the rule is not complete')
    return limited(this.#parseArguments().map(value => this.#match(name, value)))
  }

  #parseArguments(): readonly string[] {
    if (!this.#take('(')) throw this.#malformed()
    const values: string[] = []
    do {
      const token = this.#tokens[this.#at++]
      if (token === undefined || !QUOTES.includes(token[0]!)) throw this.#malformed()
      values.push(token.slice(1, -1))
      this.#take(',')
    } while (!this.#take(')'))
    return values
  }

  #match(name: string, value: string): Matcher {
    const matcher = name.toLowerCase()
    if (matcher === 'host') return { host: normalizeHost(value) }
    if (matcher === 'pathregexp')
      return {
        ...stringPrefixOf(value.startsWith('^/') ? literalPrefixOf(value.slice(1)) : ''),
        ...(value === '' ? {} : { pathPattern: value }),
      }
    const isPath = matcher === 'path' || matcher === 'pathprefix'
    // Traefik 2 has patterns in paths: `/users/{id:[0-9]+}`.
    if (isPath && !value.includes('{'))
      return matcher === 'path' ? { path: value, isExact: true } : stringPrefixOf(value)
    this.#noteUnsupported(isPath ? `a pattern in ${name}` : name)
    return isPath ? stringPrefixOf(value.slice(0, value.indexOf('{'))) : {}
  }

  /** Returns a matcher for the requests that match both arguments, or an empty list if no request does. */
  #intersect(a: Matcher, b: Matcher): readonly Matcher[] {
    if (a.host !== undefined && b.host !== undefined && a.host !== b.host) return []
    if (a.pathPattern !== undefined && b.pathPattern !== undefined)
      this.#noteUnsupported('two patterns for one path')
    const narrow = coversPath(a, b) ? b : coversPath(b, a) ? a : null
    if (narrow === null) return []
    const { path: _path, isExact: _isExact, isStringPrefix: _isStringPrefix, ...wide } = narrow === a ? b : a
    return [{ ...wide, ...narrow }]
  }

  #take(token: string): boolean {
    if (this.#tokens[this.#at] !== token) return false
    this.#at++
    return true
  }

  #noteUnsupported(what: string): void {
    this.#problem ??= `the rule has ${what.slice(0, QUOTED_LENGTH_MAX)}, which Tutti does not support`
  }

  #malformed(): RuleError {
    return new RuleError(`the rule ${this.#text.slice(0, QUOTED_LENGTH_MAX)} is malformed`)
  }
}

const limited = (places: readonly Matcher[]): readonly Matcher[] => {
  if (places.length > MATCHERS_MAX)
    throw new RuleError(`the rule has more than ${MATCHERS_MAX} hosts and paths`)
  return places
}
