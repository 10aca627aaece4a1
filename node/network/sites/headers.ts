/** Reads and rewrites the HTTP headers that the reverse proxy passes between clients and pods. Pure. */

/** Hop-by-hop headers (RFC 9110, section 7.6.1; RFC 7540, section 3.2.1). */
export const HOP_BY_HOP: ReadonlySet<string> = new Set([
  'connection',
  'http2-settings',
  'keep-alive',
  'proxy-connection',
  'te',
  'transfer-encoding',
  'upgrade',
])

/**
 * The headers in which HAProxy passes its client's address and scheme. They are trusted only on the Unix sockets that
 * HAProxy connects to.
 */
export const PEER_HEADER = 'x-tutti-peer'
export const SCHEME_HEADER = 'x-tutti-scheme'

/**
 * Forwarding headers, which describe the client to the pod. Values that the client sent are dropped, because they could
 * be forged.
 */
const FORWARDING: ReadonlySet<string> = new Set([
  'forwarded',
  'x-forwarded-for',
  'x-forwarded-host',
  'x-forwarded-port',
  'x-forwarded-prefix',
  'x-forwarded-proto',
  'x-real-ip',
  PEER_HEADER,
  SCHEME_HEADER,
])

export type Origin = {
  readonly address: string
  /** The host exactly as the client sent it. */
  readonly host: string
  readonly scheme: 'http' | 'https'
  /** The prefix that was stripped from the path, or null. */
  readonly prefix: string | null
  /** Set if the request came through a trusted proxy. */
  readonly isRelayed?: true
}

/** Alternating header names and values, as in Node's `rawHeaders`. */
type Flat = string[]

const isNamed = (written: string, name: string): boolean =>
  written.length === name.length && written.toLowerCase() === name

/**
 * Returns a header's first value, or undefined. Avoids `request.headers`, for which Node builds a map of all headers,
 * which is costly under load.
 */
export const valueIn = (flat: readonly string[], name: string): string | undefined => {
  for (let at = 0; at < flat.length; at += 2) if (isNamed(flat[at]!, name)) return flat[at + 1]
  return undefined
}

export const valuesIn = (flat: readonly string[], name: string): readonly string[] =>
  flat.filter((_, at) => at % 2 === 1 && isNamed(flat[at - 1]!, name))

/** The lowercased elements of a comma-separated list, across all headers with this name (RFC 9110, section 5.6.1). */
export const listIn = (flat: readonly string[], name: string): readonly string[] =>
  valuesIn(flat, name)
    .flatMap(value => value.toLowerCase().split(','))
    .map(element => element.trim())
    .filter(element => element !== '')

/** Normalises underscores in a lowercase header name, because CGI, PHP and WSGI treat `X_Real_IP` as `X-Real-IP`. */
export const withDashes = (name: string): string => (name.includes('_') ? name.replaceAll('_', '-') : name)

/** Removes a header in place, whatever its case and whether it is spelt with dashes or underscores. */
export const removeHeader = (flat: Flat, name: string): void => {
  const removed = withDashes(name.toLowerCase())
  for (let at = flat.length - 2; at >= 0; at -= 2)
    if (flat[at]!.length === name.length && withDashes(flat[at]!.toLowerCase()) === removed)
      flat.splice(at, 2)
}

export const setHeader = (flat: Flat, name: string, value: string): void => {
  removeHeader(flat, name)
  flat.push(name, value)
}

const NO_OPTIONS: ReadonlySet<string> = new Set()

/** The headers that `Connection` declares to be hop-by-hop. */
const connectionOptionsIn = (flat: readonly string[]): ReadonlySet<string> => {
  for (let at = 0; at < flat.length; at += 2)
    if (isNamed(flat[at]!, 'connection') && flat[at + 1] !== 'keep-alive')
      return new Set(listIn(flat, 'connection'))
  return NO_OPTIONS
}

/** Whether a client's header or trailer is forwarded to the pod. `name` must be lowercase. */
const isForwarded = (name: string): boolean =>
  name !== 'host' &&
  name !== 'expect' &&
  !name.startsWith(':') &&
  !HOP_BY_HOP.has(name) &&
  !FORWARDING.has(withDashes(name))

/** Builds the headers of the request to the pod. */
export const requestHeaders = (from: readonly string[], { address, host, scheme, prefix }: Origin): Flat => {
  const hopByHop = connectionOptionsIn(from)
  const to: Flat = ['host', host]
  let cookieAt: number | null = null
  for (let at = 0; at < from.length; at += 2) {
    const name = from[at]!.toLowerCase()
    // Some servers send trailers only to clients that request them (RFC 9110, section 10.1.4).
    if (name === 'te' && /\btrailers\b/i.test(from[at + 1]!)) to.push('te', 'trailers')
    if (!isForwarded(name) || hopByHop.has(name)) continue
    // HTTP/2 clients split the cookies over several fields, and HTTP/1.1 servers expect one (RFC 9113, section 8.2.3).
    if (name === 'cookie' && cookieAt !== null) {
      to[cookieAt] += `; ${from[at + 1]}`
      continue
    }
    to.push(from[at]!, from[at + 1]!)
    if (name === 'cookie') cookieAt = to.length - 1
  }
  to.push(
    'x-forwarded-for',
    address,
    'x-forwarded-host',
    host,
    'x-forwarded-proto',
    scheme,
    'x-real-ip',
    address,
  )
  if (prefix !== null) to.push('x-forwarded-prefix', prefix)
  return to
}

/** Returns the headers whose lowercased name passes the predicate. */
export const filterHeaders = (flat: readonly string[], predicate: (name: string) => boolean): Flat =>
  flat.filter((_, at) => predicate(flat[at - (at % 2)]!.toLowerCase()))

/** Selects the request trailers that are forwarded to the pod. */
export const requestTrailers = (from: readonly string[]): Flat =>
  filterHeaders(from, name => isForwarded(name) && name !== 'content-length')

/** Selects the response headers or trailers that are forwarded to the client. */
export const responseHeaders = (from: readonly (string | Buffer)[]): Flat => {
  const strings = from.map(part => (typeof part === 'string' ? part : part.toString('latin1')))
  const hopByHop = connectionOptionsIn(strings)
  const to: Flat = []
  for (let at = 0; at < strings.length; at += 2) {
    const name = strings[at]!.toLowerCase()
    if (!HOP_BY_HOP.has(name) && !hopByHop.has(name)) to.push(strings[at]!, strings[at + 1]!)
  }
  return to
}

/** Converts a header object to a flat list, without HTTP/2 pseudo-headers. */
export const flatten = (headers: Readonly<Record<string, string | string[] | undefined>>): Flat =>
  Object.entries(headers).flatMap(([name, values = []]) =>
    name.startsWith(':') ? [] : [values].flat().flatMap(value => [name, value]),
  )

/** Groups values by header name, because Node's HTTP/2 API does not accept a flat list. */
export const grouped = (flat: readonly string[]): Record<string, string | string[]> => {
  const all: Record<string, string | string[]> = Object.create(null)
  for (let at = 0; at < flat.length; at += 2) {
    const name = flat[at]!.toLowerCase()
    const value = flat[at + 1]!
    const known = all[name]
    if (known === undefined) all[name] = value
    else if (typeof known === 'string') all[name] = [known, value]
    else known.push(value)
  }
  return all
}

/** A registered name or an IP literal, with an optional port (RFC 3986, section 3.2). HTTP forbids userinfo. */
const AUTHORITY = /^(?:[\w.~-]*|\[[\da-f:.]+\])(?::\d*)?$/i
const ABSOLUTE_FORM = /^https?:\/\/([^/?#]+)/i

/**
 * Returns the host and port of a request. An absolute target overrides `Host` (RFC 9112, section 3.2.2). Returns null
 * if the request is invalid: it has two `Host` headers (section 3.2), one that differs from `:authority` (RFC 9113,
 * section 8.3.1), or a malformed one.
 */
export const findAuthority = (flat: readonly string[], target: string): string | null => {
  let host: string | undefined
  let authority: string | undefined
  for (let at = 0; at < flat.length; at += 2)
    if (flat[at] === ':authority') authority = flat[at + 1]
    else if (isNamed(flat[at]!, 'host')) {
      if (host !== undefined) return null
      host = flat[at + 1]
    }
  if (host !== undefined && authority !== undefined && !isNamed(host, authority.toLowerCase())) return null
  const isPath = target.startsWith('/') || target === '*'
  const found = isPath ? (authority ?? host ?? '') : ABSOLUTE_FORM.exec(target)?.[1]
  return found !== undefined && AUTHORITY.test(found) ? found : null
}
