/** IP addresses and CIDR ranges, and the client's address behind trusted proxies. Pure. */
import { isIP } from 'node:net'
import ipaddr from 'ipaddr.js'
import { listIn, type Origin } from '../headers.ts'

type Address = ipaddr.IPv4 | ipaddr.IPv6
type Range = readonly [Address, number]

/** Real requests pass a few proxies. */
const HOPS_MAX = 16
/** The length of the prefix `::ffff:0:0`. */
const MAPPED_BITS = 96

/** An IPv4-mapped address becomes IPv4. Null: the text is no address in standard notation. */
export const parseAddress = (text: string): Address | null =>
  isIP(text) !== 0 && ipaddr.isValid(text) ? ipaddr.process(text) : null

/** Null: the text is neither an address nor a range. */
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

  /** `texts` have been validated. */
  constructor(texts: readonly string[]) {
    this.#ranges = texts.map(text => parseRange(text)!)
  }

  has(address: Address | null): boolean {
    return this.#ranges.some(
      ([first, bits]) => first.kind() === address?.kind() && address.match(first, bits),
    )
  }
}

/** One subscriber usually has a whole /64 of IPv6 addresses (RFC 6177), so limits count it as one client. */
export const clientKeyOf = (text: string): string => {
  const address = parseAddress(text)
  return address instanceof ipaddr.IPv6 ? address.parts.slice(0, 4).join(':') : text
}

/** Some load balancers add the client's port. */
const withoutPort = (hop: string): string =>
  /^\[(.*)\](?::\d+)?$/.exec(hop)?.[1] ?? hop.replace(/^([\d.]+):\d+$/, '$1')

/**
 * Each proxy appends its peer to `X-Forwarded-For`, so the client is the last entry that is no trusted proxy. The client may have written all
 * entries before that one. A malformed entry yields the address `unknown`, which no IP filter admits.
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
