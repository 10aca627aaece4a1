/** Parses IP addresses and CIDR ranges, and determines the client's address behind trusted proxies. Pure. */
import { isIP } from 'node:net'
import ipaddr from 'ipaddr.js'
import { listIn, type Origin } from '../headers.ts'

type Address = ipaddr.IPv4 | ipaddr.IPv6
type Range = readonly [Address, number]

/** The number of `X-Forwarded-For` entries that are examined. Real requests pass only a few proxies. */
const HOPS_MAX = 16
/** The prefix length of IPv4-mapped addresses (`::ffff:0:0/96`). */
const MAPPED_BITS = 96

/** Converts an IPv4-mapped address to IPv4. Returns null unless the string is an address in standard notation. */
export const parseAddress = (text: string): Address | null =>
  isIP(text) !== 0 && ipaddr.isValid(text) ? ipaddr.process(text) : null

/** Returns null if the string is neither an IP address nor a CIDR range. */
export const parseRange = (text: string): Range | null => {
  const [, written = '', length] = /^([^/%]+)(?:\/(\d{1,3}))?$/.exec(text) ?? []
  const address = parseAddress(written)
  if (address === null) return null
  const bitsMax = address.kind() === 'ipv4' ? 32 : 128
  const isMapped = bitsMax === 32 && written.includes(':')
  const bits = length === undefined ? bitsMax : Number(length) - (isMapped ? MAPPED_BITS : 0)
  return bits >= 0 && bits <= bitsMax ? [address, bits] : null
}

export class Ranges {
  readonly #ranges: readonly Range[]

  /** `cidrs` must already be validated. */
  constructor(cidrs: readonly string[]) {
    this.#ranges = cidrs.map(text => parseRange(text)!)
  }

  has(address: Address | null): boolean {
    return this.#ranges.some(
      ([first, bits]) => first.kind() === address?.kind() && address.match(first, bits),
    )
  }
}

/**
 * The key that identifies a client for rate limits. An IPv6 /64 counts as one client, because a subscriber usually has
 * a whole /64 (RFC 6177).
 */
export const clientKeyOf = (text: string): string => {
  const address = parseAddress(text)
  return address instanceof ipaddr.IPv6 ? address.parts.slice(0, 4).join(':') : text
}

/** Some load balancers append the client's port. */
const withoutPort = (hop: string): string =>
  /^\[(.*)\](?::\d+)?$/.exec(hop)?.[1] ?? hop.replace(/^([\d.]+):\d+$/, '$1')

/**
 * Determines the real client. Each proxy appends its peer to `X-Forwarded-For`, so the client is the last entry that is
 * not a trusted proxy. Earlier entries may be forged. A malformed entry yields the address `unknown`, which no IP
 * filter admits.
 */
export const findClient = (trusted: Ranges, peer: Origin, headers: readonly string[]): Origin => {
  let address = parseAddress(peer.address)
  if (!trusted.has(address)) return peer
  const hops = listIn(headers, 'x-forwarded-for').slice(-HOPS_MAX)
  for (let at = hops.length - 1; at >= 0 && trusted.has(address); at--)
    address = parseAddress(withoutPort(hops[at]!))
  const [written] = listIn(headers, 'x-forwarded-proto')
  const scheme =
    written === undefined ? peer.scheme : written === 'https' || written === 'wss' ? 'https' : 'http'
  return { ...peer, address: address?.toString() ?? 'unknown', scheme, isRelayed: true }
}
