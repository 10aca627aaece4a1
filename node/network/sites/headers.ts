/** Headers between clients and pods. Pure. */

/** They are about one connection only (RFC 9110, section 7.6.1). */
const OF_CONNECTION: ReadonlySet<string> = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'te',
  'transfer-encoding',
  'upgrade',
])

/** What tells pods of the client. Nobody knows who wrote those that a client sends itself. */
const OF_PROXY: ReadonlySet<string> = new Set([
  'forwarded',
  'x-forwarded-for',
  'x-forwarded-host',
  'x-forwarded-port',
  'x-forwarded-prefix',
  'x-forwarded-proto',
  'x-real-ip',
])

export type Origin = {
  readonly address: string
  /** As the client wrote it. */
  readonly host: string
  readonly scheme: 'http' | 'https'
  /** What was cut off from the path. Null: nothing. */
  readonly prefix: string | null
}

/** Names and values in turn, as Node gives and takes them. */
type Flat = string[]

/** The first value, or undefined. Node makes a map of all headers for whoever asks it for one, which costs a busy node much. */
export const valueIn = (flat: readonly string[], name: string): string | undefined => {
  for (let at = 0; at < flat.length; at += 2)
    if (flat[at]!.length === name.length && flat[at]!.toLowerCase() === name) return flat[at + 1]
  return undefined
}

const namedIn = (flat: readonly string[], name: string): ReadonlySet<string> => {
  const value = valueIn(flat, name)
  if (value === undefined || value === 'keep-alive') return NOTHING
  const words = value.toLowerCase().split(',')
  return new Set(words.map(word => word.trim()))
}
const NOTHING: ReadonlySet<string> = new Set()

/** For the pod. */
export const requestHeaders = (from: readonly string[], { address, host, scheme, prefix }: Origin): Flat => {
  const ofConnection = namedIn(from, 'connection')
  const to: Flat = ['host', host]
  let cookieAt: number | null = null
  for (let at = 0; at < from.length; at += 2) {
    const name = from[at]!.toLowerCase()
    if (name === 'host' || name === 'expect' || name.startsWith(':')) continue
    if (OF_CONNECTION.has(name) || OF_PROXY.has(name) || ofConnection.has(name)) continue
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

/** For the client. */
export const responseHeaders = (from: readonly (string | Buffer)[]): Flat => {
  const texts = from.map(part => (typeof part === 'string' ? part : part.toString('latin1')))
  const ofConnection = namedIn(texts, 'connection')
  const to: Flat = []
  for (let at = 0; at < texts.length; at += 2) {
    const name = texts[at]!.toLowerCase()
    if (!OF_CONNECTION.has(name) && !ofConnection.has(name)) to.push(texts[at]!, texts[at + 1]!)
  }
  return to
}
