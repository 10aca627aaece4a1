/** Forwards UDP: each client has a socket of its own to its pod, as long as it sends. */
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { isIPv6 } from 'node:net'
import type { Clock } from '../../async/clock.ts'
import type { ListenAddress, Listening } from './opening.ts'
import { proxyHeader } from './proxy-header.ts'
import type { Client, Route, Target } from './route.ts'
import type { Traffic } from './traffic.ts'
import type { Sleeper, Usage } from './usage.ts'

export type DatagramsParts = { readonly clock: Clock; readonly traffic: Traffic; readonly usage: Usage }

/** Of all ports together. Each takes a file descriptor. The one that has been silent for longest makes room. */
const CLIENTS_MAX = 4_096
/** As Linux forgets clients behind its address translation. */
const IDLE_MS = 30_000
/** Kept for a client while no pod is ready. UDP promises nothing, so the later ones are dropped. */
const KEPT_MAX = 16

export class Datagrams {
  readonly #parts: DatagramsParts
  /** The one that was heard of last comes last, but for a second. */
  readonly #clients = new Map<string, UdpClient>()

  constructor(parts: DatagramsParts) {
    this.#parts = parts
  }

  /** Rejects with the error of the system. */
  listen(place: Pick<ListenAddress, 'host' | 'port'>, routeOf: () => Route | null): Promise<Listening> {
    const { host, port } = place
    const socket = createSocket({ type: isIPv6(host) ? 'udp6' : 'udp4', lookup: asItIs })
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
        this.#makeRoom()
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

  #makeRoom(): void {
    if (this.#clients.size >= CLIENTS_MAX) this.#clients.values().next().value?.end()
  }
}

/** Node's own look-up takes a turn of the event loop for each datagram, also for an address. */
const asItIs = (
  address: string,
  _options: unknown,
  done: (error: null, address: string, family: number) => void,
): void => done(null, address, isIPv6(address) ? 6 : 4)

type ClientParts = DatagramsParts & {
  readonly route: Route
  readonly from: RemoteInfo
  readonly ends: Client
  readonly socket: Socket
  /** Before each datagram. */
  readonly header: Buffer | null
  forget(): void
}

const STALE_MS = 1_000

class UdpClient {
  readonly route: Route
  readonly socket: Socket
  readonly #parts: ClientParts
  readonly #sleeper: Sleeper | null
  #target: Target | null = null
  #pod: Socket | null = null
  /** Null: the pod's socket is ready. */
  #kept: Buffer[] | null = []
  #heardAtMs: number
  #orderedAtMs: number
  #cancelTimer: () => void
  #isEnded = false

  constructor(parts: ClientParts) {
    this.#parts = parts
    this.route = parts.route
    this.socket = parts.socket
    this.#heardAtMs = parts.clock.monotonicMs()
    this.#orderedAtMs = this.#heardAtMs
    this.#sleeper = parts.route.policy.sleeper
    parts.usage.begin(this.#sleeper)
    this.#cancelTimer = parts.clock.after(IDLE_MS, this.#endWhenIdle)
    this.#connect()
  }

  /** Whether its pod may still get new datagrams. */
  isCurrent(): boolean {
    return this.#target === null || this.route.targets.includes(this.#target)
  }

  /** Whether it was heard of since its place in the order was given. */
  isStale(): boolean {
    const nowMs = this.#parts.clock.monotonicMs()
    if (nowMs - this.#orderedAtMs < STALE_MS) return false
    this.#orderedAtMs = nowMs
    return true
  }

  send(message: Buffer): void {
    this.#heardAtMs = this.#parts.clock.monotonicMs()
    if (this.#kept !== null) {
      if (this.#target === null && this.route.denies(this.#parts.ends)) return this.end()
      this.#parts.usage.wake(this.#sleeper)
      if (this.#kept.length < KEPT_MAX) this.#kept.push(message)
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
    pod.on('message', answer => {
      this.#heardAtMs = clock.monotonicMs()
      socket.send(answer, from.port, from.address)
    })
    // The machine of the pod says that nobody listens. The client's next datagram goes to another one.
    pod.on('error', () => {
      this.route.avoid(target, clock.monotonicMs())
      this.end()
    })
    pod.connect(target.port, target.address, () => {
      const kept = this.#kept ?? []
      this.#kept = null
      for (const message of kept) this.send(message)
      this.route.release(1)
    })
  }

  readonly #endWhenIdle = (): void => {
    const leftMs = this.#heardAtMs + IDLE_MS - this.#parts.clock.monotonicMs()
    if (leftMs <= 0) this.end()
    else this.#cancelTimer = this.#parts.clock.after(leftMs, this.#endWhenIdle)
  }
}
