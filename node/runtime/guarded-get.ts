/**
 * HTTP requests that a node makes to a URL that a user has chosen, with a guard against server-side request forgery (SSRF). The guard runs
 * inside the connection's own DNS lookup, so the address that was checked is the one that is dialled, whatever the name resolves to later.
 */
import type { LookupAddress } from 'node:dns'
import { lookup } from 'node:dns/promises'
import { get, type IncomingMessage } from 'node:http'
import { get as getTls } from 'node:https'
import { BlockList, isIP, type LookupFunction } from 'node:net'
import { isLoopback } from '../../scheduler/index.ts'
import { isLinkLocal } from './link-local.ts'

/** Returns the reason why connections to an IP address are denied, or null if they are allowed. */
export type AddressGuard = (address: string) => string | null

const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIP(address) === 6 ? 'ipv6' : 'ipv4')

/** A rule for an IPv4 range also matches its IPv4-mapped IPv6 addresses. */
const matcherFor = (ranges: readonly string[]): ((address: string) => boolean) => {
  const list = new BlockList()
  for (const range of ranges) {
    const [first = '', length = ''] = range.split('/')
    list.addSubnet(first, Number(length), familyOf(first))
  }
  return address => list.check(address, familyOf(address))
}

/** Linux routes the unspecified addresses to loopback. `::/96` has `::`, `::1` and the IPv4-compatible addresses. */
const isOwnMachine = matcherFor(['127.0.0.0/8', '0.0.0.0/8', '::/96'])

/** Cloud metadata services outside the link-local ranges: AWS and Google by IPv6, Alibaba, Azure's WireServer, and link-local by NAT64. */
const isMetadata = matcherFor([
  'fd00:ec2::/32',
  'fd20:ce::254/128',
  '100.100.100.200/32',
  '168.63.129.16/32',
  '64:ff9b::a9fe:0/112',
])

/** The guard for users who may access the node itself. */
export const denyLinkLocal: AddressGuard = address =>
  isLinkLocal(address) ? 'it has a link-local address' : null

/**
 * The guard for all other users. Network policies admit traffic from nodes, so a request to `clusterRanges` would
 * bypass them.
 */
export const denyNodeLocal = (clusterRanges: readonly string[] = []): AddressGuard => {
  const isInCluster = matcherFor(clusterRanges)
  return address => {
    if (isOwnMachine(address)) return 'it has a loopback address, which needs the permission host-mounts'
    if (isMetadata(address)) return 'it has the address of a cloud metadata service'
    if (isInCluster(address))
      return 'it has the address of a pod or service, which needs the permission host-mounts'
    return denyLinkLocal(address)
  }
}

/**
 * Allows loopback only if the URL names it literally, where the API can check it. A DNS name may not resolve to
 * loopback.
 */
export const guardBySpelling = ({ hostname }: URL): AddressGuard =>
  isLoopback(hostname) ? denyLinkLocal : denyNodeLocal()

export type GuardedOptions = {
  readonly guard: AddressGuard
  /** Also aborts the response body. */
  readonly signal: AbortSignal
  readonly headers?: Readonly<Record<string, string>>
  /** Accepts any TLS certificate. By default, certificates are verified. */
  readonly skipsTlsVerification?: true
  /** Defaults to the system's resolver. */
  readonly resolve?: (host: string) => Promise<readonly LookupAddress[]>
}

const resolveBySystem = (host: string): Promise<LookupAddress[]> => lookup(host, { all: true })

/** One GET, which follows no redirect. Rejects with the guard's reason if any address of the host is denied. */
export const guardedGet = async (url: URL, options: GuardedOptions): Promise<IncomingMessage> => {
  const { guard, signal, headers, resolve = resolveBySystem } = options
  if (!/^https?:$/.test(url.protocol)) throw new Error(`it leads to ${url.protocol}`)
  const check = (address: string): void => {
    const why = guard(address.replace(/%.*/, ''))
    if (why !== null) throw new Error(why)
  }
  // Node dials a literal address without a lookup. `URL` has normalised spellings such as `0x7f.1`.
  const literal = url.hostname.replace(/^\[|\]$/g, '')
  if (isIP(literal) !== 0) check(literal)
  const resolveChecked = async (host: string): Promise<LookupAddress[]> => {
    const found = [...(await resolve(host))]
    if (found.length === 0) throw new Error(`${host} has no address`)
    for (const { address } of found) check(address)
    return found
  }
  const checkedLookup: LookupFunction = (host, { all }, done) => {
    resolveChecked(host).then(
      found => (all ? done(null, found) : done(null, found[0]!.address, found[0]!.family)),
      error => done(error, []),
    )
  }
  return new Promise((settle, reject) => {
    // A pooled connection would have passed the guard of another request.
    const how = {
      agent: false,
      lookup: checkedLookup,
      signal,
      ...(options.skipsTlsVerification && { rejectUnauthorized: false }),
    }
    const all = { 'user-agent': 'tutti', accept: '*/*', ...headers }
    ;(url.protocol === 'https:' ? getTls : get)(url, { ...how, headers: all }, settle).on('error', reject)
  })
}

/** Whether the status is 2xx. */
export const isSuccess = ({ statusCode = 0 }: IncomingMessage): boolean =>
  statusCode >= 200 && statusCode < 300

/** Reads the body as a string. Returns null, without reading the rest, if the body exceeds `bytesMax`. */
export const readText = async (response: IncomingMessage, bytesMax: number): Promise<string | null> => {
  const chunks: Buffer[] = []
  let length = 0
  for await (const chunk of response as AsyncIterable<Buffer>) {
    length += chunk.length
    if (length > bytesMax) return null
    chunks.push(chunk)
  }
  return Buffer.concat(chunks).toString()
}

const REDIRECTS_MAX = 5

/** Follows redirects, each through the guard. `headers` go to the first origin only. */
export const guardedFetch = async (url: URL, options: GuardedOptions): Promise<IncomingMessage> => {
  let next = url
  for (let count = 0; count <= REDIRECTS_MAX; count++) {
    const response = await guardedGet(
      next,
      next.origin === url.origin ? options : { ...options, headers: {} },
    )
    const { statusCode = 0, headers } = response
    if (statusCode < 300 || statusCode >= 400 || headers.location === undefined) return response
    response.destroy()
    next = new URL(headers.location, next)
  }
  throw new Error(`it redirects more than ${REDIRECTS_MAX} times`)
}
