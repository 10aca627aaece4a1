/** IPv4 CIDR arithmetic for the cluster network: the pod subnet of each node, and the addresses of services. */
import type { ClusterNetwork } from '../../model/network.ts'

export const NETWORK_DEFAULT: ClusterNetwork = { pods: '10.80.0.0/14', services: '10.84.0.0/16' }

/**
 * Each node gets one /24 of the pod CIDR, chosen by the node's number. Number 0 is never assigned, so the first /24
 * stays unused.
 */
const SUBNET_SIZE = 256
/** The first addresses of the service CIDR are reserved for the cluster itself. */
const OWN_SERVICES = 256
/**
 * The offset of the API's address in the service CIDR. In-cluster Kubernetes clients expect the API at the first
 * address.
 */
const API = 1
/** The offset of the fallback DNS address in the service CIDR (see `otherDnsOf`). */
const OTHER_DNS = 53
const PART = /^(?:0|[1-9]\d{0,2})$/

export type Range = { readonly first: number; readonly size: number }

/**
 * Parses an IPv4 address into an integer, or NaN if it is invalid. Leading zeros are invalid, because some programs
 * read them as octal.
 */
export const numberOfAddress = (address: string): number => {
  const parts = address.split('.')
  if (parts.length !== 4 || !parts.every(part => PART.test(part) && Number(part) < 256)) return Number.NaN
  return parts.reduce((sum, part) => sum * 256 + Number(part), 0)
}

/**
 * Whether a host is a loopback address. The result decides where TLS may be omitted, so every hostname except
 * `localhost` counts as remote. Cluster members with loopback addresses run on one machine.
 */
export const isLoopback = (host: string): boolean => {
  const address = host.toLowerCase().replace(/^\[(.*)\]$/, '$1')
  if (address === 'localhost' || address === '::1') return true
  // URL parsers normalize an IPv4-mapped IPv6 address to this hexadecimal form.
  if (/^::ffff:7f[\da-f]{2}:[\da-f]{1,4}$/.test(address)) return true
  return Math.floor(numberOfAddress(address.replace(/^::ffff:/, '')) / 2 ** 24) === 127
}

export const addressOfNumber = (number: number): string =>
  [24, 16, 8, 0].map(bits => Math.floor(number / 2 ** bits) % 256).join('.')

/** Parses a CIDR such as `10.80.0.0/14`. Returns null if it is invalid or has host bits set. */
export const parseRange = (text: string): Range | null => {
  const [address = '', length = ''] = text.split('/')
  const first = numberOfAddress(address)
  const bits = /^\d{1,2}$/.test(length) ? Number(length) : Number.NaN
  if (!(bits >= 0 && bits <= 32) || Number.isNaN(first)) return null
  const size = 2 ** (32 - bits)
  return first % size === 0 ? { first, size } : null
}

const rangeOf = (text: string): Range => parseRange(text) ?? { first: 0, size: 0 }

export const doOverlap = (a: Range, b: Range): boolean =>
  a.first < b.first + b.size && b.first < a.first + a.size

/** Returns the first error, or null if the pod and service CIDRs are valid. */
export const validateCidrs = ({ pods, services }: ClusterNetwork): string | null => {
  const [podRange, serviceRange] = [parseRange(pods), parseRange(services)]
  for (const [text, range] of [
    [pods, podRange],
    [services, serviceRange],
  ] as const)
    if (range === null) return `"${text}" is no range such as ${NETWORK_DEFAULT.pods}`
  if (podRange!.size < 2 * SUBNET_SIZE) return `${pods} is too small: each node has a /24 of it for its pods`
  if (serviceRange!.size < 2 * OWN_SERVICES)
    return `${services} is too small: its first ${OWN_SERVICES} addresses are for the cluster itself`
  return doOverlap(podRange!, serviceRange!) ? `${pods} and ${services} overlap` : null
}

export const isInRange = (address: string, range: string): boolean => {
  const { first, size } = rangeOf(range)
  const number = numberOfAddress(address)
  return number >= first && number < first + size
}

/** The highest node number for which the pod CIDR has a subnet. */
export const nodeNumberMax = ({ pods }: ClusterNetwork): number => rangeOf(pods).size / SUBNET_SIZE - 1

/** The pod subnet of a node, such as `10.80.7.0/24` for node number 7. */
export const subnetOf = ({ pods }: ClusterNetwork, node: number): string =>
  `${addressOfNumber(rangeOf(pods).first + node * SUBNET_SIZE)}/24`

/**
 * The node's own address in its pod subnet, such as `10.80.7.1`. It is the pods' gateway, and the node's address in
 * tunnels.
 */
export const gatewayOf = ({ pods }: ClusterNetwork, node: number): string =>
  addressOfNumber(rangeOf(pods).first + node * SUBNET_SIZE + 1)

/**
 * The fallback DNS address for pods. It routes to other nodes, for when the DNS server of the pod's own node does not
 * respond.
 */
export const otherDnsOf = ({ services }: ClusterNetwork): string =>
  addressOfNumber(rangeOf(services).first + OTHER_DNS)

/** The virtual address at which pods reach the API server of their own node. */
export const apiAddressOf = ({ services }: ClusterNetwork): string =>
  addressOfNumber(rangeOf(services).first + API)

/** The addresses that can be assigned to services. Excludes the reserved addresses and the broadcast address. */
const serviceRange = ({ services }: ClusterNetwork): Range => {
  const { first, size } = rangeOf(services)
  return { first: first + OWN_SERVICES, size: size - OWN_SERVICES - 1 }
}

/**
 * Finds a free virtual IP by linear probing from `start`, which the caller derives from the service's name. Returns
 * null if all are taken.
 */
export const freeServiceAddress = (
  network: ClusterNetwork,
  start: number,
  taken: { readonly has: (address: string) => boolean },
): string | null => {
  const { first, size } = serviceRange(network)
  for (let step = 0; step < size; step++) {
    const address = addressOfNumber(first + ((start + step) % size))
    if (!taken.has(address)) return address
  }
  return null
}

/** Returns an error if the address is outside the assignable service range, or else null. */
export const validateServiceIp = (network: ClusterNetwork, address: string): string | null => {
  const { first, size } = serviceRange(network)
  const number = numberOfAddress(address)
  if (number >= first && number < first + size) return null
  return `${address} is not one of ${addressOfNumber(first)} to ${addressOfNumber(first + size - 1)}, which services have`
}
