/** Headers between clients and pods. Pure. */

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

/** The address and scheme of HAProxy's client. They count only on the sockets that HAProxy connects to. */
export const PEER_HEADER = 'x-tutti-peer'
export const SCHEME_HEADER = 'x-tutti-scheme'

/** What tells pods of the client. Nobody knows who wrote those that a client sends itself. */
const OF_PROXY: ReadonlySet<string> = new Set([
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
  /** As the client wrote it. */
  readonly host: string
  readonly scheme: 'http' | 'https'
  /** What was cut off from the path. Null: nothing. */
  readonly prefix: string | null
  /** A trusted proxy has relayed the request. */
  readonly isRelayed?: true
}

/** Names and values in turn, as Node gives and takes them. */
type Flat = string[]

const isNamed = (written: string, name: string): boolean =>
  written.length === name.length && written.toLowerCase() === name

/** The first value, or undefined. Node makes a map of all headers for whoever asks it for one, which costs a busy node much. */
export const valueIn = (flat: readonly string[], name: string): string | undefined => {
  for (let at = 0; at < flat.length; at += 2) if (isNamed(flat[at]!, name)) return flat[at + 1]
  return undefined
}

export const valuesIn = (flat: readonly string[], name: string): readonly string[] =>
  flat.filter((_, at) => at % 2 === 1 && isNamed(flat[at - 1]!, name))

/** The elements of a comma-separated list in all fields of this name, in lower case (RFC 9110, section 5.6.1). */
export const listIn = (flat: readonly string[], name: string): readonly string[] =>
  valuesIn(flat, name)
    .flatMap(value => value.toLowerCase().split(','))
    .map(element => element.trim())
    .filter(element => element !== '')

/** CGI, PHP and WSGI read `X_Real_IP` as `X-Real-IP`. `name` is in lower case. */
export const withDashes = (name: string): string => (name.includes('_') ? name.replaceAll('_', '-') : name)

/** In place, with all spellings of the name. */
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

const NOTHING: ReadonlySet<string> = new Set()

/** The headers that `Connection` declares to be hop-by-hop. */
const connectionOptionsIn = (flat: readonly string[]): ReadonlySet<string> => {
  for (let at = 0; at < flat.length; at += 2)
    if (isNamed(flat[at]!, 'connection') && flat[at + 1] !== 'keep-alive')
      return new Set(listIn(flat, 'connection'))
  return NOTHING
}

/** Whether a pod gets a client's header or trailer. `name` is in lower case. */
const isForwarded = (name: string): boolean =>
  name !== 'host' &&
  name !== 'expect' &&
  !name.startsWith(':') &&
  !HOP_BY_HOP.has(name) &&
  !OF_PROXY.has(withDashes(name))

/** For the pod. */
export const requestHeaders = (from: readonly string[], { address, host, scheme, prefix }: Origin): Flat => {
  const ofConnection = connectionOptionsIn(from)
  const to: Flat = ['host', host]
  let cookieAt: number | null = null
  for (let at = 0; at < from.length; at += 2) {
    const name = from[at]!.toLowerCase()
    // Some servers send trailers only to clients that ask for them (RFC 9110, section 10.1.4).
    if (name === 'te' && /\btrailers\b/i.test(from[at + 1]!)) to.push('te', 'trailers')
    if (!isForwarded(name) || ofConnection.has(name)) continue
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

/** Keeps the fields whose name in lower case passes the test. */
export const filterHeaders = (flat: readonly string[], isKept: (name: string) => boolean): Flat =>
  flat.filter((_, at) => isKept(flat[at - (at % 2)]!.toLowerCase()))

/** For the pod. */
export const requestTrailers = (from: readonly string[]): Flat =>
  filterHeaders(from, name => isForwarded(name) && name !== 'content-length')

/** For the client. Also for trailers. */
export const responseHeaders = (from: readonly (string | Buffer)[]): Flat => {
  const texts = from.map(part => (typeof part === 'string' ? part : part.toString('latin1')))
  const ofConnection = connectionOptionsIn(texts)
  const to: Flat = []
  for (let at = 0; at < texts.length; at += 2) {
    const name = texts[at]!.toLowerCase()
    if (!HOP_BY_HOP.has(name) && !ofConnection.has(name)) to.push(texts[at]!, texts[at + 1]!)
  }
  return to
}

/** HTTP/2 takes no list of names and values. */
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

/** A registered name or an IP literal, and a port (RFC 3986, section 3.2). HTTP forbids user information. */
const AUTHORITY = /^(?:[\w.~-]*|\[[\da-f:.]+\])(?::\d*)?$/i
const ABSOLUTE_FORM = /^https?:\/\/([^/?#]+)/i

/**
 * The host and port that a request is for. An absolute target overrides `Host` (RFC 9112, section 3.2.2). Null: the request is invalid,
 * because it has two `Host` fields (section 3.2), one that differs from `:authority` (RFC 9113, section 8.3.1), or a malformed one.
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
