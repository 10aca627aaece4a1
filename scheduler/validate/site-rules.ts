/**
 * Validates the syntax of site rules (reverse proxy middleware), as far as possible without libraries. Workload files
 * and label parsers use it, but `apply` does not. The proxy's own validator also compiles patterns and CIDR ranges. No
 * error message echoes a password, a hash or a header value.
 */
import type { BasicAuth, Cors, ForwardAuth, HeaderValues, SiteRule } from '../model/site.ts'
import { isWorkloadName } from '../names/namespace.ts'
import { isLoopback } from '../rules/network/ranges.ts'

/** The maximum number of rules per site. Every request passes through all of them. */
export const SITE_RULES_MAX = 50
export const SITE_PATTERN_LENGTH_MAX = 1_024
/** The maximum number of inline users. Larger lists belong in a secret. */
const USERS_MAX = 200
const RANGES_MAX = 1_000
/** The maximum length of a list of headers, methods or origins. */
const NAMES_MAX = 60
const URL_LENGTH_MAX = 2_048
/**
 * The maximum total length of the request headers or of the response headers. Content security policies can reach a few
 * kilobytes.
 */
const HEADERS_LENGTH_MAX = 16 * 1024
const VALUE_LENGTH_MAX = 8 * 1024
/** Caddy's default cost. Each increment doubles the time of a login, which takes about a second at this cost. */
const BCRYPT_COST_MAX = 14
const RATE_MAX = 1_000_000_000
const PERIOD_MS_MAX = 30 * 86_400_000
const REDIRECT_STATUSES: readonly number[] = [301, 302, 303, 307, 308]

/** An HTTP token (RFC 9110, §5.6.2). */
const TOKEN = /^[\w!#$%&'*+.^`|~-]{1,128}$/
const HEADER_VALUE = /^[\t\x20-\x7e]*$/
const VISIBLE = /^[\x21-\x7e]*$/
const RANGE = /^[\da-f:.]{2,45}(?:\/\d{1,3})?$/i
const USER_NAME = /^[^\p{Cc}:]{1,255}$/u
const BCRYPT = /^\$2[abxy]\$(\d\d)\$[./A-Za-z\d]{53}$/
const OTHER_HASH = /^(?:\$(?:apr1|1)\$[^$\s]{1,8}\$[./A-Za-z\d]{22}|\{SHA\}[+/A-Za-z\d]{27}=)$/
/** Headers that control message framing. Changing them could allow request smuggling. */
const RESERVED_HEADER =
  /^(?:connection|keep-alive|proxy-connection|content-length|transfer-encoding|te|trailer|upgrade|expect|http2-settings)$/i

type Problem = string | null

const quote = (text: string): string => JSON.stringify(text.slice(0, 80))

const findFirst = <Item>(items: readonly Item[], check: (item: Item, at: number) => Problem): Problem => {
  for (const [at, item] of items.entries()) {
    const problem = check(item, at)
    if (problem !== null) return problem
  }
  return null
}

const checkInteger = (what: string, value: number, min: number, max: number): Problem =>
  Number.isInteger(value) && value >= min && value <= max
    ? null
    : `${what} must be an integer from ${min} to ${max}`

/** Returns why the rule cannot be enforced, or null if it is valid. */
export const findSyntaxProblem = (rule: SiteRule): Problem => {
  switch (rule.type) {
    case 'basic-auth':
      return checkBasicAuth(rule)
    case 'forward-auth':
      return checkForwardAuth(rule)
    case 'ip-filter':
      if (rule.allow?.length === 0) return 'an allow list needs at least one address range'
      return findRangesProblem([...(rule.allow ?? []), ...(rule.deny ?? [])])
    case 'redirect':
      if (!REDIRECT_STATUSES.includes(rule.status))
        return `the status of a redirect must be one of ${REDIRECT_STATUSES.join(', ')}`
      return rule.to === '' && rule.pattern === undefined
        ? 'a redirect needs a target'
        : checkReplacement(rule)
    case 'rewrite':
      return checkReplacement(rule)
    case 'headers':
      return checkHeaders(rule.request) ?? checkHeaders(rule.response)
    case 'cors':
      return checkCors(rule)
    case 'hsts':
      return checkInteger('the max-age of HSTS', rule.maxAgeSeconds, 0, 2 ** 31 - 1)
    case 'compress':
      return null
    case 'rate-limit':
      return (
        checkInteger('the number of requests', rule.requests, 1, RATE_MAX) ??
        checkInteger('the burst', rule.burst, 1, RATE_MAX) ??
        checkInteger('the period in milliseconds', rule.periodMs, 1, PERIOD_MS_MAX)
      )
    case 'body-limit':
      return checkInteger('the body limit in bytes', rule.bytesMax, 1, 2 ** 50)
  }
}

const findRangesProblem = (ranges: readonly string[]): Problem =>
  ranges.length > RANGES_MAX
    ? `a list has at most ${RANGES_MAX} address ranges`
    : findFirst(ranges, range =>
        RANGE.test(range) ? null : `${quote(range)} is not a valid IP address or CIDR range`,
      )

const checkBasicAuth = ({ users = [], secret, realm = '', userHeader }: BasicAuth): Problem => {
  if (users.length === 0 && secret === undefined) return 'basic auth needs users or a secret'
  if (users.length > USERS_MAX) return `a rule has at most ${USERS_MAX} users; put more into a secret`
  if (secret !== undefined && (secret.name.includes('/') || !isWorkloadName(secret.name)))
    return "the secret must be the name of a secret in the site's own namespace"
  if (secret?.key !== undefined && !/^[\w.-]{1,253}$/.test(secret.key))
    return 'the key of a secret has up to 253 letters, digits and _ . -'
  if (realm.length > 256 || !HEADER_VALUE.test(realm) || /["\\]/.test(realm))
    return 'the realm has up to 256 ASCII characters, without quotes and backslashes'
  return findFirst(users, checkUser) ?? checkSetHeaders(userHeader === undefined ? [] : [userHeader])
}

const checkUser = (line: string, at: number): Problem => {
  const colon = line.indexOf(':')
  const hash = line.slice(colon + 1)
  const cost = BCRYPT.exec(hash)?.[1]
  if (!USER_NAME.test(line.slice(0, Math.max(0, colon))) || (cost === undefined && !OTHER_HASH.test(hash)))
    return `user ${at + 1} must be NAME:HASH with a bcrypt, MD5 or SHA-1 hash, not a plain-text password; create the line with "htpasswd -nB NAME", and write each $ as $$ in a Compose file`
  return cost === undefined
    ? null
    : checkInteger(`the bcrypt cost of user ${at + 1}`, Number(cost), 4, BCRYPT_COST_MAX)
}

const checkForwardAuth = ({
  url,
  signInUrl,
  requestHeaders = [],
  responseHeaders = [],
}: ForwardAuth): Problem =>
  checkUrl('the URL of forward auth', url) ??
  (isLoopback(new URL(url).hostname)
    ? "forward auth cannot call a node's loopback address; name the service"
    : null) ??
  (signInUrl === undefined ? null : checkUrl('the sign-in URL', signInUrl.replace(/^\//, 'http://site/'))) ??
  checkTokens('header', requestHeaders) ??
  checkSetHeaders(responseHeaders)

const checkUrl = (what: string, text: string): Problem => {
  const url = text.length <= URL_LENGTH_MAX && VISIBLE.test(text) ? URL.parse(text) : null
  if (url === null || !/^https?:\/\//i.test(text))
    return `${what} must begin with http:// or https://, and have up to ${URL_LENGTH_MAX} characters without spaces`
  return url.username === '' && url.password === '' ? null : `${what} must not contain credentials`
}

const checkReplacement = ({ pattern, to }: { readonly pattern?: string; readonly to: string }): Problem => {
  if (pattern === '' || (pattern?.length ?? 0) > SITE_PATTERN_LENGTH_MAX)
    return `a pattern has 1 to ${SITE_PATTERN_LENGTH_MAX} characters`
  // Limits the expansion, because each group reference may copy the whole URL.
  if (pattern !== undefined && to.split('$').length > 17)
    return 'a target has at most 16 references to groups'
  return to.length <= URL_LENGTH_MAX && VISIBLE.test(to)
    ? null
    : `a target has up to ${URL_LENGTH_MAX} ASCII characters; percent-encode spaces and others`
}

const checkTokens = (what: string, names: readonly string[]): Problem =>
  names.length > NAMES_MAX
    ? `a rule names at most ${NAMES_MAX} ${what}s`
    : findFirst(names, name => (TOKEN.test(name) ? null : `${quote(name)} is not the name of a ${what}`))

const checkSetHeaders = (names: readonly string[]): Problem =>
  checkTokens('header', names) ??
  findFirst(names, name => (RESERVED_HEADER.test(name) ? `only the proxy sets the header ${name}` : null))

const checkHeaders = (headers: HeaderValues = {}): Problem => {
  const entries = Object.entries(headers)
  if (entries.reduce((sum, [name, value]) => sum + name.length + value.length, 0) > HEADERS_LENGTH_MAX)
    return `the headers of a rule have at most ${HEADERS_LENGTH_MAX} characters`
  return (
    checkSetHeaders(Object.keys(headers)) ??
    findFirst(entries, ([name, value]) =>
      value.length <= VALUE_LENGTH_MAX && HEADER_VALUE.test(value)
        ? null
        : `the value of ${name} must be one line of up to ${VALUE_LENGTH_MAX} ASCII characters`,
    )
  )
}

const checkCors = ({
  origins,
  methods = [],
  headers = [],
  exposedHeaders = [],
  maxAgeSeconds = 0,
}: Cors): Problem => {
  if (origins.length === 0 || origins.length > NAMES_MAX || origins.join().length > VALUE_LENGTH_MAX)
    return `CORS needs 1 to ${NAMES_MAX} origins`
  return (
    findFirst(origins, origin =>
      /^(?:\*|[a-z][a-z\d+.-]{0,31}:\/\/[\w.:[\]-]{1,260})$/i.test(origin)
        ? null
        : `${quote(origin)} is not a valid origin, such as https://app.example.com or *`,
    ) ??
    checkTokens('method', methods) ??
    checkTokens('header', headers) ??
    checkTokens('header', exposedHeaders) ??
    checkInteger('the max-age of CORS', maxAgeSeconds, 0, 2 ** 31 - 1)
  )
}
