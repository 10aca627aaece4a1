/** Which addresses and ports of this node the proxy opens, and where each leads. Pure. */
import type { Socket } from 'node:net'
import { isInRange, isLoopback } from '../../../scheduler/index.ts'
import type { NetworkView } from '../view.ts'
import type { ListenAddress } from './opening.ts'
import type { Route } from './route.ts'

export type Protocol = 'tcp' | 'udp'

/** Where connections go: to the places of a route, or to a server of this program. */
export type Way = Route | { readonly serve: (socket: Socket) => void }

/** What services, pods and sites want to be reached at. */
export type Entrance = {
  readonly protocol: Protocol
  /** Null: all addresses of the node. */
  readonly host: string | null
  readonly port: number
  readonly route: Way
  /** With all IPv4 addresses, also all IPv6 addresses. */
  readonly isDualStack?: boolean
  /** HAProxy listens on the same port. Linux allows that only if both sockets have SO_REUSEPORT. */
  readonly reusesPort?: boolean
}

export type PlannedListener = ListenAddress & {
  /** It is one of those that make a port open on every node. */
  readonly isPublished: boolean
  /** The address of a service. */
  readonly isVirtual: boolean
  /** `socket`: of the client. Null: nobody is served there. */
  routeOf(socket: { readonly localAddress?: string | undefined } | null): Way | null
}

export type Machine = Pick<NetworkView, 'cluster' | 'ranges'> & {
  readonly address: string
  /** Of this node, for pods. Null: no kernel rules lead there. */
  readonly gateway: string | null
  /** All of the machine now. */
  addresses(): readonly string[]
  /** TCP ports that something else has on one address at least. The others can still be opened one by one. */
  readonly sharedPorts: ReadonlySet<number>
}

const LOOPBACK = '127.0.0.1'

export const keyOf = ({ protocol, host, port }: Pick<ListenAddress, 'protocol' | 'host' | 'port'>): string =>
  `${protocol} ${host} ${port}`

/** The address that stands for all others. */
const everywhere = (address: string): string => (address.includes(':') ? '::' : '0.0.0.0')

export const isWide = (host: string | null): boolean => host === null || host === everywhere(host)

/** Whether the system would refuse to open the second one beside the first. */
export const doCollide = (
  a: Pick<Entrance, 'protocol' | 'host' | 'port'>,
  b: Pick<Entrance, 'protocol' | 'host' | 'port'>,
): boolean =>
  a.protocol === b.protocol && a.port === b.port && (a.host === b.host || isWide(a.host) || isWide(b.host))

/** By their keys. Of two entrances to one place, the first counts. */
export const planListeners = (
  machine: Machine,
  entrances: readonly Entrance[],
): ReadonlyMap<string, PlannedListener> => {
  const places = new Map<string, PlannedListener>()
  const add = (place: PlannedListener): void => {
    const key = keyOf(place)
    if (!places.has(key)) places.set(key, place)
  }
  /** Ports that are open on all addresses. The system would refuse to open one of these as well. */
  const wide = new Set<string>()
  const published = new Set<string>()
  for (const { protocol, host, port, route, isDualStack, reusesPort = false } of entrances) {
    if (!isWide(host)) continue
    const routeOf = (): Way => route
    const place = { protocol, port, reusesPort, sharedAs: null, isPublished: true, isVirtual: false, routeOf }
    const isFirst = !published.has(`${protocol} ${port}`)
    published.add(`${protocol} ${port}`)
    if (isLoopback(machine.address)) {
      // Each node of a cluster on one machine has its own address, and one of them has the machine's common one.
      const sharedAs = `${machine.cluster}/${protocol}/${port}`
      if (machine.address !== LOOPBACK) add({ ...place, host: machine.address })
      add({ ...place, host: LOOPBACK, sharedAs })
    } else if (protocol === 'udp' || machine.sharedPorts.has(port))
      // A UDP socket for all addresses would answer from another one than the client has asked.
      for (const address of machine.addresses()) add({ ...place, host: address })
    else {
      wide.add(`${port}`)
      add({ ...wideTcp(machine, { port, route }, entrances), reusesPort })
    }
    // A socket of its own, so that IPv4 works as before where IPv6 is missing or taken.
    if (isDualStack && isFirst && !isLoopback(machine.address) && !machine.address.includes(':'))
      add({ ...place, host: '::', isIpv6Only: true, isPublished: false })
  }
  for (const { protocol, host, port, route, reusesPort = false } of entrances)
    if (host !== null && !isWide(host) && !(protocol === 'tcp' && wide.has(`${port}`)))
      add({
        protocol,
        host,
        port,
        reusesPort,
        sharedAs: null,
        isPublished: false,
        isVirtual: isInRange(host, machine.ranges.services),
        routeOf: () => route,
      })
  return places
}

/** Connections to the port of any virtual address arrive here, too. They are for another service, or for none. */
const wideTcp = (
  { address, ranges }: Machine,
  { port, route }: Pick<Entrance, 'port' | 'route'>,
  entrances: readonly Entrance[],
): PlannedListener => {
  const virtual = new Map<string, Way>()
  for (const one of entrances)
    if (one.protocol === 'tcp' && one.port === port && one.host !== null) virtual.set(one.host, one.route)
  return {
    protocol: 'tcp',
    host: everywhere(address),
    port,
    sharedAs: null,
    isPublished: true,
    isVirtual: false,
    routeOf(socket) {
      const plain = socket?.localAddress?.replace(/^::ffff:/, '') ?? ''
      return isInRange(plain, ranges.services) ? (virtual.get(plain) ?? null) : route
    },
  }
}
