/** Arithmetic with IPv4 ranges: the subnet of each node, and addresses within a range. */
import type { ClusterNetwork } from '../../model/network.ts'

export const NETWORK_DEFAULT: ClusterNetwork = { pods: '10.80.0.0/14', services: '10.84.0.0/16' }

/** A pod range has a /24 for each node. Number 0 stays free, so that no address of the range's first subnet is used. */
const SUBNET_SIZE = 256
/** The first addresses of the services' range are for the cluster itself. */
const OWN_SERVICES = 256
/** Kubernetes' clients in pods look for its API at the first address, too. */
const API = 1
/** Asks the other nodes' DNS when that of the pod's own node is silent. */
const OTHER_DNS = 53
const PART = /^(?:0|[1-9]\d{0,2})$/

export type Range = { readonly first: number; readonly size: number }

/** NaN: the text is no IPv4 address. A zero before other digits would make it octal for some programs. */
export const numberOfAddress = (address: string): number => {
  const parts = address.split('.')
  if (parts.length !== 4 || !parts.every(part => PART.test(part) && Number(part) < 256)) return Number.NaN
  return parts.reduce((sum, part) => sum * 256 + Number(part), 0)
}

/**
 * Whether a host is an address of the own machine, which no other machine reaches. This decides where TLS may be left out. So a name is remote,
 * except `localhost`. Members of a cluster with such addresses are on one machine.
 */
export const isLoopback = (host: string): boolean => {
  const address = host.toLowerCase().replace(/^\[(.*)\]$/, '$1')
  if (address === 'localhost' || address === '::1') return true
  // URLs have the number of an IPv4 address in this form.
  if (/^::ffff:7f[\da-f]{2}:[\da-f]{1,4}$/.test(address)) return true
  return Math.floor(numberOfAddress(address.replace(/^::ffff:/, '')) / 2 ** 24) === 127
}

export const addressOfNumber = (number: number): string =>
  [24, 16, 8, 0].map(bits => Math.floor(number / 2 ** bits) % 256).join('.')

/** Null: the text is no range such as `10.80.0.0/14`, or has bits behind its length. */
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

/** Null: a cluster can have these ranges. */
export const whyNoNetwork = ({ pods, services }: ClusterNetwork): string | null => {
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

/** The highest number of a node. */
export const nodeNumberMax = ({ pods }: ClusterNetwork): number => rangeOf(pods).size / SUBNET_SIZE - 1

/** `10.80.7.0/24` of node 7. */
export const subnetOf = ({ pods }: ClusterNetwork, node: number): string =>
  `${addressOfNumber(rangeOf(pods).first + node * SUBNET_SIZE)}/24`

/** `10.80.7.1`: the node itself, for its pods and in tunnels. */
export const gatewayOf = ({ pods }: ClusterNetwork, node: number): string =>
  addressOfNumber(rangeOf(pods).first + node * SUBNET_SIZE + 1)

/** Where pods find the DNS of another node when that of their own is silent. */
export const otherDnsOf = ({ services }: ClusterNetwork): string =>
  addressOfNumber(rangeOf(services).first + OTHER_DNS)

/** Where pods find the API of their own node. */
export const apiAddressOf = ({ services }: ClusterNetwork): string =>
  addressOfNumber(rangeOf(services).first + API)

/** Those that services can have. The last address of a range is for broadcasts. */
const serviceRange = ({ services }: ClusterNetwork): Range => {
  const { first, size } = rangeOf(services)
  return { first: first + OWN_SERVICES, size: size - OWN_SERVICES - 1 }
}

/** A free virtual address, from a place that the name decides. Null: all are taken. */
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

/** Null: a service can have it. */
export const whyNoServiceAddress = (network: ClusterNetwork, address: string): string | null => {
  const { first, size } = serviceRange(network)
  const number = numberOfAddress(address)
  if (number >= first && number < first + size) return null
  return `${address} is not one of ${addressOfNumber(first)} to ${addressOfNumber(first + size - 1)}, which services have`
}
