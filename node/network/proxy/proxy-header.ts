/**
 * Encodes the header of the PROXY protocol, version 2, which passes the client's address to a pod.
 * https://www.haproxy.org/download/3.0/doc/proxy-protocol.txt
 */
import { isIPv4 } from 'node:net'

export type Ends = {
  readonly remoteAddress?: string | undefined
  readonly remotePort?: number | undefined
  readonly localAddress?: string | undefined
  readonly localPort?: number | undefined
}

const SIGNATURE = [0x0d, 0x0a, 0x0d, 0x0a, 0x00, 0x0d, 0x0a, 0x51, 0x55, 0x49, 0x54, 0x0a]
const VERSION_AND_PROXY = 0x21
const FAMILY = { 4: 0x10, 6: 0x20 } as const
const PROTOCOL = { tcp: 0x01, udp: 0x02 } as const
/** The header with the LOCAL command, which carries no client address. */
const LOCAL = Buffer.from([...SIGNATURE, 0x20, 0, 0, 0])
/** The prefix of IPv4-mapped addresses on dual-stack sockets. */
const MAPPED = '::ffff:'

const unmap = (address: string | undefined): string =>
  address?.startsWith(MAPPED) ? address.slice(MAPPED.length) : (address ?? '')

/** `socket` is the proxy's end of the client connection. */
export const proxyHeader = (socket: Ends, protocol: 'tcp' | 'udp' = 'tcp'): Buffer => {
  const [from, to] = [unmap(socket.remoteAddress), unmap(socket.localAddress)]
  // The addresses are missing if the client has already disconnected.
  if (from === '' || to === '') return LOCAL
  const family = isIPv4(from) && isIPv4(to) ? 4 : 6
  const bytesOf = family === 4 ? bytesOfIPv4 : bytesOfIPv6
  const ports = [socket.remotePort ?? 0, socket.localPort ?? 0].flatMap(port => [port >> 8, port & 0xff])
  const addresses = [...bytesOf(from), ...bytesOf(to), ...ports]
  return Buffer.from([
    ...SIGNATURE,
    VERSION_AND_PROXY,
    FAMILY[family] | PROTOCOL[protocol],
    0,
    addresses.length,
    ...addresses,
  ])
}

const bytesOfIPv4 = (address: string): readonly number[] => address.split('.').map(Number)

const bytesOfIPv6 = (address: string): readonly number[] => {
  if (isIPv4(address)) return bytesOfIPv6(`${MAPPED}${address}`)
  const [head = '', tail] = address.replace(/%.*/, '').split('::').map(groupsOf)
  const [first, last] = [head || [], tail ?? []]
  return [...first, ...new Array<number>(16 - first.length - last.length).fill(0), ...last]
}

const groupsOf = (text: string): readonly number[] =>
  text === ''
    ? []
    : text.split(':').flatMap(group => {
        if (group.includes('.')) return bytesOfIPv4(group)
        const number = Number.parseInt(group, 16)
        return [number >> 8, number & 0xff]
      })
