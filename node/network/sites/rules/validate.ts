/**
 * Validates the rules of a site. The API validates them before it stores them, and each node validates them again,
 * because the Raft log does not.
 */
import type { Site, SiteRule } from '../../../../scheduler/index.ts'
import { BCRYPT_COST_MAX, parseUser } from './htpasswd.ts'
import { findPatternProblem } from './patterns.ts'
import { parseRange } from './ranges.ts'

const RULES_MAX = 100
/** The limit over all rules of a site. Setting a header scans all other headers. */
const HEADERS_MAX = 200
const LIST_LENGTH_MAX = 1_000
const TEXT_LENGTH_MAX = 8_192
const REDIRECTS: readonly number[] = [301, 302, 303, 307, 308]
/** An HTTP token (RFC 9110, section 5.6.2). */
const TOKEN = /^[\w!#$%&'*+.^`|~-]{1,256}$/

type Problem = string | null

const quote = (text: string): string => JSON.stringify(text.slice(0, 80))

const findFirst = <Item>(items: readonly Item[] = [], check: (item: Item) => Problem): Problem => {
  if (items.length > LIST_LENGTH_MAX) return `a list has more than ${LIST_LENGTH_MAX} entries`
  for (const item of items) {
    const problem = check(item)
    if (problem !== null) return problem
  }
  return null
}

const checkRange = (text: string): Problem =>
  parseRange(text) === null ? `${quote(text)} is neither an IP address nor a CIDR range` : null

const checkName = (name: string | undefined): Problem =>
  name === undefined || TOKEN.test(name) ? null : `${quote(name)} is not a header name`

const checkText = (text = ''): Problem =>
  text.length <= TEXT_LENGTH_MAX && !/\p{Cc}/u.test(text.replaceAll('\t', ' '))
    ? null
    : `a value has a control character, or more than ${TEXT_LENGTH_MAX} characters`

const checkHeaders = (values: Readonly<Record<string, string>> = {}): Problem =>
  findFirst(Object.entries(values), ([name, value]) => checkName(name) ?? checkText(value))

const checkPattern = (source: string | undefined): Problem => {
  const problem = source === undefined ? null : findPatternProblem(source)
  return problem === null ? null : `the pattern ${quote(source ?? '')} cannot be used: ${problem}`
}

const checkNumber = (what: string, value: number, min: number): Problem =>
  Number.isFinite(value) && value >= min ? null : `${what} must be a number of at least ${min}`

/** The error never quotes the line, which may contain a password. */
const checkUser = (line: string): Problem =>
  parseUser(line) === null
    ? `a user must be NAME:HASH, with a bcrypt (cost 4 to ${BCRYPT_COST_MAX}), apr1 or SHA-1 hash, as from htpasswd -nB NAME`
    : null

const checkAuthUrl = (text: string): Problem => {
  const url = URL.parse(text)
  const isHttp = url?.protocol === 'http:' || url?.protocol === 'https:'
  return isHttp && url.username === '' && url.password === '' && url.port !== '0'
    ? null
    : 'the URL must begin with http:// or https://, and have no user name or password'
}

const checkRule = (rule: SiteRule): Problem => {
  switch (rule.type) {
    case 'basic-auth':
      return findFirst(rule.users, checkUser) ?? checkText(rule.realm) ?? checkName(rule.userHeader)
    case 'forward-auth':
      return (
        checkAuthUrl(rule.url) ??
        findFirst(rule.requestHeaders, checkName) ??
        findFirst(rule.responseHeaders, checkName) ??
        checkText(rule.signInUrl)
      )
    case 'ip-filter':
      return findFirst(rule.allow, checkRange) ?? findFirst(rule.deny, checkRange)
    case 'redirect':
      if (!REDIRECTS.includes(rule.status)) return `the status must be one of ${REDIRECTS.join(', ')}`
      return checkPattern(rule.pattern) ?? checkText(rule.to)
    case 'rewrite':
      return checkPattern(rule.pattern) ?? checkText(rule.to)
    case 'headers':
      return checkHeaders(rule.request) ?? checkHeaders(rule.response)
    case 'cors':
      return (
        findFirst([rule.origins, rule.methods, rule.headers, rule.exposedHeaders], list =>
          checkText(list?.join()),
        ) ?? checkNumber('the maximum age', rule.maxAgeSeconds ?? 0, -1)
      )
    case 'hsts':
      return checkNumber('the maximum age', rule.maxAgeSeconds, 0)
    case 'compress':
      return null
    case 'rate-limit':
      return (
        checkNumber('the number of requests', rule.requests, 1) ??
        checkNumber('the period in milliseconds', rule.periodMs, 1) ??
        checkNumber('the burst', rule.burst, 1)
      )
    case 'body-limit':
      return checkNumber('the size', rule.bytesMax, 0)
    default:
      return 'this version does not support the rule'
  }
}

/** Caches results by rule, because several routes of a workload may share a middleware. */
const problems = new WeakMap<SiteRule, Problem>()

const checkOnce = (rule: SiteRule): Problem => {
  const problem = problems.has(rule) ? (problems.get(rule) ?? null) : checkRule(rule)
  problems.set(rule, problem)
  return problem === null ? null : `${rule.type}: ${problem}`
}

const countHeaders = (rule: SiteRule): number => {
  if (rule.type === 'forward-auth') return rule.responseHeaders?.length ?? 0
  return rule.type === 'headers'
    ? Object.keys(rule.request ?? {}).length + Object.keys(rule.response ?? {}).length
    : 0
}

/** Returns the first error as a clause, or null if the rules are valid. A site with an error denies all requests. */
export const findRuleProblem = (site: Pick<Site, 'pathPattern' | 'trustedProxies' | 'rules'>): Problem => {
  if ((site.rules?.length ?? 0) > RULES_MAX) return `it has more than ${RULES_MAX} rules`
  try {
    const headerCount = (site.rules ?? []).reduce((sum, rule) => sum + countHeaders(rule), 0)
    if (headerCount > HEADERS_MAX) return `its rules set more than ${HEADERS_MAX} headers`
    return (
      checkPattern(site.pathPattern) ??
      findFirst(site.trustedProxies, checkRange) ??
      findFirst(site.rules, checkOnce)
    )
  } catch {
    // A stored field does not have the type that the model declares.
    return 'a rule is malformed'
  }
}
