/**
 * The UDP proxy. Each client gets its own socket to a pod, which is closed when the client has been idle for a while.
 */
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { isIPv6 } from 'node:net'
import type { Clock } from '../../async/clock.ts'
import type { InFlight } from '../../async/in-flight.ts'
import type { Balancer, Client, Target } from './balancer.ts'
import type { ListenAddress, Listening } from './opening.ts'
import { proxyHeader } from './proxy-header.ts'
import type { Sleeper, Usage } from './usage.ts'

export type DatagramsParts = { readonly clock: Clock; readonly traffic: InFlight; readonly usage: Usage }

/**
 * The limit over all ports, because each client uses a file descriptor. At the limit, the least recently active client
 * is evicted.
 */
const CLIENTS_MAX = 4_096
/** The idle timeout, the same as that of Linux NAT for UDP. */
const IDLE_MS = 30_000
/** How many datagrams are buffered per client while no pod is ready. Further ones are dropped, which UDP permits. */
const BUFFERED_MAX = 16

export class Datagrams {
  readonly #parts: DatagramsParts
  /** Clients in LRU order, the most recently active last. The order is accurate to one second. */
  readonly #clients = new Map<string, UdpClient>()

  constructor(parts: DatagramsParts) {
    this.#parts = parts
  }

  /** Rejects with the system's error if the bind fails. */
  listen(address: Pick<ListenAddress, 'host' | 'port'>, routeOf: () => Balancer | null): Promise<Listening> {
    const { host, port } = address
    const socket = createSocket({ type: isIPv6(host) ? 'udp6' : 'udp4', lookup: lookupLiteral })
    let name = ''
    socket.on('message', (message, from) => {
      const key = `${name} ${from.address} ${from.port}`
      let client = this.#clients.get(key)
      const route = client?.route ?? routeOf()
      if (route === null) return
      if (client === undefined || !client.isCurrent()) {
        client?.end()
        const ends = {
          remoteAddress: from.address,
          remotePort: from.port,
          localAddress: host,
          localPort: port,
        }
        if (route.denies(ends)) return
        this.#evictIfFull()
        const header = route.policy.sendsProxyHeader ? proxyHeader(ends, 'udp') : null
        const forget = (): void => void this.#clients.delete(key)
        client = new UdpClient({ ...this.#parts, route, from, ends, socket, header, forget })
        this.#clients.set(key, client)
      } else if (client.isStale()) {
        this.#clients.delete(key)
        this.#clients.set(key, client)
      }
      client.send(message)
    })
    return new Promise((resolve, reject) => {
      socket.on('error', reject)
      socket.bind({ address: host, port, exclusive: true }, () => {
        name = `${host} ${socket.address().port}`
        resolve({
          port: socket.address().port,
          close: () => {
            for (const client of [...this.#clients.values()]) if (client.socket === socket) client.end()
            socket.close()
          },
        })
      })
    })
  }

  stop(): void {
    for (const client of [...this.#clients.values()]) client.end()
  }

  #evictIfFull(): void {
    if (this.#clients.size >= CLIENTS_MAX) this.#clients.values().next().value?.end()
  }
}

/**
 * A synchronous lookup for IP literals. Node's default lookup costs an event loop tick per datagram, even for an IP
 * address.
 */
const lookupLiteral = (
  address: string,
  _options: unknown,
  done: (error: null, address: string, family: number) => void,
): void => done(null, address, isIPv6(address) ? 6 : 4)

type ClientParts = DatagramsParts & {
  readonly route: Balancer
  readonly from: RemoteInfo
  readonly ends: Client
  readonly socket: Socket
  /** The PROXY protocol header that is prepended to each datagram, if any. */
  readonly header: Buffer | null
  forget(): void
}

const STALE_MS = 1_000

class UdpClient {
  readonly route: Balancer
  readonly socket: Socket
  readonly #parts: ClientParts
  readonly #sleeper: Sleeper | null
  #target: Target | null = null
  #pod: Socket | null = null
  /** Datagrams that wait for the socket to the pod. Null once that socket is connected. */
  #buffered: Buffer[] | null = []
  #activeAtMs: number
  #orderedAtMs: number
  #cancelTimer: () => void
  #isEnded = false

  constructor(parts: ClientParts) {
    this.#parts = parts
    this.route = parts.route
    this.socket = parts.socket
    this.#activeAtMs = parts.clock.monotonicMs()
    this.#orderedAtMs = this.#activeAtMs
    this.#sleeper = parts.route.policy.sleeper
    parts.usage.begin(this.#sleeper)
    this.#cancelTimer = parts.clock.after(IDLE_MS, this.#closeIfIdle)
    this.#connect()
  }

  /** Whether the client's pod is still a backend of the service, or none has been picked yet. */
  isCurrent(): boolean {
    return this.#target === null || this.route.targets.includes(this.#target)
  }

  /** Whether the client's position in the LRU order needs a refresh. Returns true at most once per second. */
  isStale(): boolean {
    const nowMs = this.#parts.clock.monotonicMs()
    if (nowMs - this.#orderedAtMs < STALE_MS) return false
    this.#orderedAtMs = nowMs
    return true
  }

  send(message: Buffer): void {
    this.#activeAtMs = this.#parts.clock.monotonicMs()
    if (this.#buffered !== null) {
      if (this.#target === null && this.route.denies(this.#parts.ends)) return this.end()
      this.#parts.usage.wake(this.#sleeper)
      if (this.#buffered.length < BUFFERED_MAX) this.#buffered.push(message)
      return
    }
    const { header } = this.#parts
    this.#pod?.send(header === null ? message : [header, message])
  }

  end(): void {
    if (this.#isEnded) return
    this.#isEnded = true
    const { forget, traffic, usage } = this.#parts
    forget()
    this.#cancelTimer()
    this.route.waiting.delete(this.#connect)
    this.#pod?.close()
    if (this.#target !== null) traffic.end(this.#target.name)
    usage.end(this.#sleeper)
  }

  readonly #connect = (): void => {
    const { clock, from, ends, traffic, socket } = this.#parts
    const target = this.route.pick(ends, clock.monotonicMs())
    if (target === null && this.route.denies(ends)) {
      queueMicrotask(() => this.route.release(1))
      return this.end()
    }
    if (target === null) return void this.route.waiting.add(this.#connect)
    this.#target = target
    traffic.begin(target.name)
    const pod = createSocket(isIPv6(target.address) ? 'udp6' : 'udp4')
    this.#pod = pod
    pod.on('message', response => {
      this.#activeAtMs = clock.monotonicMs()
      socket.send(response, from.port, from.address)
    })
    // ICMP port unreachable: nothing listens on the pod's port. The client's next datagram goes to another pod.
    pod.on('error', () => {
      this.route.avoid(target, clock.monotonicMs())
      this.end()
    })
    pod.connect(target.port, target.address, () => {
      const buffered = this.#buffered ?? []
      this.#buffered = null
      for (const message of buffered) this.send(message)
      this.route.release(1)
    })
  }

  readonly #closeIfIdle = (): void => {
    const leftMs = this.#activeAtMs + IDLE_MS - this.#parts.clock.monotonicMs()
    if (leftMs <= 0) this.end()
    else this.#cancelTimer = this.#parts.clock.after(leftMs, this.#closeIfIdle)
  }
}
