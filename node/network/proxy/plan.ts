/** Plans which addresses and ports the proxy listens on, and what handles each one's connections. Pure. */
import type { Socket } from 'node:net'
import { isInRange, isLoopback } from '../../../scheduler/index.ts'
import type { NetworkView } from '../view.ts'
import type { Balancer } from './balancer.ts'
import type { ListenAddress } from './opening.ts'

export type Protocol = 'tcp' | 'udp'

/** What handles a connection: a load balancer, or a server inside the daemon. */
export type Handler = Balancer | { readonly serve: (socket: Socket) => void }

/** An address and port at which a service, pod or site must be reachable. */
export type Frontend = {
  readonly protocol: Protocol
  /** Null means all addresses of the node. */
  readonly host: string | null
  readonly port: number
  readonly route: Handler
  /** Whether a wildcard frontend also listens on all IPv6 addresses. */
  readonly isDualStack?: boolean
  /** Set if HAProxy listens on the same port. Linux allows that only if both sockets have SO_REUSEPORT. */
  readonly reusesPort?: boolean
}

export type PlannedListener = ListenAddress & {
  /** Whether the listener serves a published port, which is open on every node. */
  readonly isPublished: boolean
  /** Whether the listener is on a service's virtual IP. */
  readonly isVirtual: boolean
  /** Returns the handler for a client's socket, or null if nothing is served at the socket's local address. */
  routeOf(socket: { readonly localAddress?: string | undefined } | null): Handler | null
}

export type Machine = Pick<NetworkView, 'cluster' | 'ranges'> & {
  readonly address: string
  /** This node's address in its pod subnet. Null if the node has no kernel rules that could redirect traffic to it. */
  readonly gateway: string | null
  /** Lists the machine's current addresses. */
  addresses(): readonly string[]
  /**
   * TCP ports that another process has bound on at least one address. The remaining addresses can still be bound
   * individually.
   */
  readonly sharedPorts: ReadonlySet<number>
}

const LOOPBACK = '127.0.0.1'

export const keyOf = ({ protocol, host, port }: Pick<ListenAddress, 'protocol' | 'host' | 'port'>): string =>
  `${protocol} ${host} ${port}`

/** The wildcard address of the same family. */
const wildcardFor = (address: string): string => (address.includes(':') ? '::' : '0.0.0.0')

export const isWildcard = (host: string | null): boolean => host === null || host === wildcardFor(host)

/** Whether binding both would fail with EADDRINUSE. */
export const doCollide = (
  a: Pick<Frontend, 'protocol' | 'host' | 'port'>,
  b: Pick<Frontend, 'protocol' | 'host' | 'port'>,
): boolean =>
  a.protocol === b.protocol &&
  a.port === b.port &&
  (a.host === b.host || isWildcard(a.host) || isWildcard(b.host))

/** Returns the listeners by key. If two frontends have the same address and port, the first takes precedence. */
export const planListeners = (
  machine: Machine,
  frontends: readonly Frontend[],
): ReadonlyMap<string, PlannedListener> => {
  const listeners = new Map<string, PlannedListener>()
  const add = (listener: PlannedListener): void => {
    const key = keyOf(listener)
    if (!listeners.has(key)) listeners.set(key, listener)
  }
  /** TCP ports with a wildcard listener. Binding a specific address on such a port would fail. */
  const wildcard = new Set<string>()
  const published = new Set<string>()
  for (const { protocol, host, port, route, isDualStack, reusesPort = false } of frontends) {
    if (!isWildcard(host)) continue
    const routeOf = (): Handler => route
    const listener = {
      protocol,
      port,
      reusesPort,
      sharedAs: null,
      isPublished: true,
      isVirtual: false,
      routeOf,
    }
    const isFirst = !published.has(`${protocol} ${port}`)
    published.add(`${protocol} ${port}`)
    if (isLoopback(machine.address)) {
      // In a single-machine cluster, each node binds its own loopback address, and one of the nodes also binds
      // 127.0.0.1.
      const sharedAs = `${machine.cluster}/${protocol}/${port}`
      if (machine.address !== LOOPBACK) add({ ...listener, host: machine.address })
      add({ ...listener, host: LOOPBACK, sharedAs })
    } else if (protocol === 'udp' || machine.sharedPorts.has(port))
      // Bind each address separately. A wildcard UDP socket might reply from another address than the client sent to.
      for (const address of machine.addresses()) add({ ...listener, host: address })
    else {
      wildcard.add(`${port}`)
      add({ ...wildcardTcp(machine, { port, route }, frontends), reusesPort })
    }
    // IPv6 gets a separate socket, so that IPv4 still works if IPv6 is unavailable or the port is in use there.
    if (isDualStack && isFirst && !isLoopback(machine.address) && !machine.address.includes(':'))
      add({ ...listener, host: '::', isIpv6Only: true, isPublished: false })
  }
  for (const { protocol, host, port, route, reusesPort = false } of frontends)
    if (host !== null && !isWildcard(host) && !(protocol === 'tcp' && wildcard.has(`${port}`)))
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
  return listeners
}

/**
 * A wildcard TCP listener. It also receives connections to this port on any virtual IP, which belong to another service
 * or to none.
 */
const wildcardTcp = (
  { address, ranges }: Machine,
  { port, route }: Pick<Frontend, 'port' | 'route'>,
  frontends: readonly Frontend[],
): PlannedListener => {
  const virtual = new Map<string, Handler>()
  for (const one of frontends)
    if (one.protocol === 'tcp' && one.port === port && one.host !== null) virtual.set(one.host, one.route)
  return {
    protocol: 'tcp',
    host: wildcardFor(address),
    port,
    sharedAs: null,
    isPublished: true,
    isVirtual: false,
    routeOf(socket) {
      const local = socket?.localAddress?.replace(/^::ffff:/, '') ?? ''
      return isInRange(local, ranges.services) ? (virtual.get(local) ?? null) : route
    },
  }
}
