/**
 * Parses and compares the hostnames, paths and lists in the settings of other reverse proxies. The input is untrusted,
 * so each function takes linear time.
 */
import type { Site } from '../../model/site.ts'
import type { SettingsReview } from '../../validate/settings.ts'

export type LabelSite = Site & {
  /** Why the route denies requests, as a sentence. Absent if the route is served. */
  readonly problem?: string
  /**
   * The problem involves no access restriction, so another route for the same requests takes precedence over this
   * denial.
   */
  readonly yields?: true
}

/** The sites (HTTP routes) that the labels of one proxy define, with warnings and rejections. */
export type LabelReading = SettingsReview & {
  readonly sites: readonly LabelSite[]
  /** A rejection that cannot be attributed to one route, so that every route of the workload's labels denies requests. Absent: none. */
  readonly problem?: string
}

/** Uses a loop, because a regular expression such as `/\/+$/` would take quadratic time. */
const trimEnd = (text: string, character: string): string => {
  let end = text.length
  while (text[end - 1] === character) end--
  return text.slice(0, end)
}

export const trimSlashes = (path: string): string => trimEnd(path, '/')

export const normalizeHost = (host: string): string => trimEnd(host.toLowerCase(), '.')

export const splitList = (text = ''): readonly string[] => text.split(/[\s,]+/).filter(word => word !== '')

/**
 * Returns a key for a site's host and path. If two sites have the same key, one shadows the other. A string prefix and
 * a path segment prefix get the same key.
 */
export const routeKeyOf = ({
  host,
  path = '/',
  isExact,
  pathPattern = '',
}: Pick<Site, 'host' | 'path' | 'isExact' | 'pathPattern'>): string =>
  `${host} ${path} ${isExact === true} ${pathPattern}`

type PathMatcher = Pick<Site, 'path' | 'isExact'>

/** Whether `outer` matches every path that `inner` matches. */
export const coversPath = (outer: PathMatcher, inner: PathMatcher): boolean =>
  outer.isExact
    ? inner.isExact === true && outer.path === inner.path
    : (inner.path ?? '').startsWith(outer.path ?? '')

/** Returns the literal prefix with which every match of an anchored regular expression begins. */
export const literalPrefixOf = (pattern: string): string => {
  if (hasTopLevelAlternative(pattern)) return ''
  const end = pattern.search(/[.()[\]{}*+?|^$\\]/)
  if (end < 0) return pattern
  // These quantifiers make the character before them optional.
  return pattern.slice(0, '*?{'.includes(pattern[end]!) ? Math.max(0, end - 1) : end)
}

const hasTopLevelAlternative = (pattern: string): boolean => {
  // Be conservative, because escapes and character classes may contain parentheses that do not group.
  if (/[\\[]/.test(pattern)) return pattern.includes('|')
  let depth = 0
  for (const character of pattern) {
    if (character === '(') depth++
    else if (character === ')') depth--
    else if (character === '|' && depth <= 0) return true
  }
  return false
}

/** Matches the false values of Go's `strconv.ParseBool`, which these proxies use. */
export const isFalse = (value: string | undefined): boolean => /^(?:false|f|0)$/i.test(value ?? '')
