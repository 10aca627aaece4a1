/**
 * The site rules that depend only on the request: IP filters, redirects, rewrites, headers, HSTS, CORS and body limits.
 */
import type { HeaderValues, SiteRule } from '../../../../scheduler/index.ts'
import { listIn, removeHeader, setHeader, valueIn } from '../headers.ts'
import { TOO_LARGE } from '../passage.ts'
import { redirectReply, textReply } from '../responses.ts'
import { pathOf } from '../table.ts'
import { Pattern } from './patterns.ts'
import { parseAddress, Ranges } from './ranges.ts'
import { isFraming, type Step, toHeaderText, toUrlText } from './visit.ts'

export type RuleOf<Type extends SiteRule['type']> = Extract<SiteRule, { readonly type: Type }>

export const compileIpFilter = ({ allow, deny = [] }: RuleOf<'ip-filter'>): Step => {
  const [allowed, denied] = [allow && new Ranges(allow), new Ranges(deny)]
  return ({ origin }) => {
    const address = parseAddress(origin.address)
    const isAdmitted = address !== null && !denied.has(address) && allowed?.has(address) !== false
    return isAdmitted ? null : textReply(403, 'This site does not allow your IP address.')
  }
}

const METHOD_KEEPING: Readonly<Record<number, number>> = { 301: 308, 302: 307 }

export const compileRedirect = (rule: RuleOf<'redirect'>): Step => {
  const pattern = rule.pattern === undefined ? null : new Pattern(rule.pattern)
  const to = toUrlText(rule.to)
  return ({ request, origin, url, budget }) => {
    const current = `${origin.scheme}://${origin.host}${url}`
    const location = pattern?.replaceAll(current, to, budget) ?? to
    if (location === current) return null
    const keepsMethod = rule.keepsMethod === true && request.method !== 'GET'
    return redirectReply((keepsMethod && METHOD_KEEPING[rule.status]) || rule.status, location)
  }
}

const DOT_SEGMENT = /[/\\](?:\.|%2e){2}(?:[/\\;]|%2f|%5c|$)/i

export const compileRewrite = (rule: RuleOf<'rewrite'>): Step => {
  const [pattern, to] = [new Pattern(rule.pattern), toUrlText(rule.to)]
  return visit => {
    const path = pathOf(visit.url)
    const query = visit.url.slice(path.length)
    const replaced = pattern.replaceAll(path, to, visit.budget)
    if (replaced === path) return null
    const result = replaced.startsWith('/') ? replaced : `/${replaced}`
    // Prevents path traversal: rewriting `^/files(.*)` to `/public/$1` would let `/files../key` escape its directory.
    if (DOT_SEGMENT.test(pathOf(result))) return textReply(400, 'The path has a dot segment.')
    if (rule.forwardsPrefix)
      setHeader(visit.headers, 'x-forwarded-prefix', pattern.findFirst(path, visit.budget) ?? '')
    visit.url = result + (result.includes('?') ? query.replace('?', '&') : query)
    return null
  }
}

const compileHeaderEdit = (values: HeaderValues = {}): ((headers: string[]) => void) => {
  const edits = Object.entries(values)
    .filter(([name, value]) => !isFraming(name) && (value !== '' || name.toLowerCase() !== 'host'))
    .map(([name, value]) => [name, toHeaderText(value)] as const)
  return headers => {
    for (const [name, value] of edits)
      if (value === '') removeHeader(headers, name)
      else setHeader(headers, name, value)
  }
}

export const compileHeaders = ({ request, response }: RuleOf<'headers'>): Step => {
  const [editRequest, editResponse] = [compileHeaderEdit(request), compileHeaderEdit(response)]
  return ({ headers, responseEdits }) => {
    editRequest(headers)
    responseEdits.push(editResponse)
    return null
  }
}

export const compileHsts = ({ maxAgeSeconds, includesSubdomains, isPreloaded }: RuleOf<'hsts'>): Step => {
  const value = `max-age=${Math.floor(maxAgeSeconds)}${includesSubdomains ? '; includeSubDomains' : ''}${isPreloaded ? '; preload' : ''}`
  const edit = compileHeaderEdit({ 'strict-transport-security': value })
  return ({ origin, responseEdits }) => {
    // HSTS must be sent only over HTTPS (RFC 6797, section 7.2).
    if (origin.scheme === 'https') responseEdits.push(edit)
    return null
  }
}

/** Adds a name to `Vary`, so that caches know that the response depends on that request header. */
export const addVary = (headers: string[], name: string): void => {
  const listed = listIn(headers, 'vary')
  if (!listed.includes('*') && !listed.includes(name.toLowerCase())) headers.push('vary', name)
}

const withoutEmpty = (values: HeaderValues): HeaderValues =>
  Object.fromEntries(Object.entries(values).filter(([, value]) => value !== ''))

export const compileCors = (rule: RuleOf<'cors'>): Step => {
  const credentials = { 'access-control-allow-credentials': rule.allowsCredentials ? 'true' : '' }
  const editPreflight = compileHeaderEdit({
    ...credentials,
    'access-control-allow-methods': rule.methods?.join() ?? '',
    'access-control-allow-headers': rule.headers?.join() ?? '',
    'access-control-max-age': `${rule.maxAgeSeconds ?? ''}`,
  })
  const editOthers = compileHeaderEdit(
    withoutEmpty({ ...credentials, 'access-control-expose-headers': rule.exposedHeaders?.join() ?? '' }),
  )
  return ({ request: { method, rawHeaders }, responseEdits }) => {
    const origin = valueIn(rawHeaders, 'origin')
    const allowed = rule.origins.find(one => one === '*' || one === origin)
    const isPreflight =
      method === 'OPTIONS' && !!origin && !!valueIn(rawHeaders, 'access-control-request-method')
    responseEdits.push(isPreflight ? editPreflight : editOthers, headers => {
      if (allowed !== undefined) setHeader(headers, 'access-control-allow-origin', allowed)
      if (rule.origins[0] !== '*') addVary(headers, 'Origin')
    })
    return isPreflight ? { status: 200, headers: [], body: '' } : null
  }
}

/** Checks `Content-Length`. A body without one is counted while it is streamed to the pod. */
export const compileBodyLimit =
  ({ bytesMax }: RuleOf<'body-limit'>): Step =>
  visit => {
    visit.bodyBytesMax = Math.min(visit.bodyBytesMax, bytesMax)
    const length = Number(valueIn(visit.request.rawHeaders, 'content-length') ?? 0)
    return length > bytesMax ? textReply(413, TOO_LARGE) : null
  }
