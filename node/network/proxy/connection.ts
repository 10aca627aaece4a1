/**
 * One proxied TCP connection to a service: connects to a backend, retrying or queueing if needed, and relays bytes in
 * both directions.
 */
import { connect, type Socket } from 'node:net'
import type { Clock } from '../../async/clock.ts'
import type { InFlight } from '../../async/in-flight.ts'
import type { Balancer, Target } from './balancer.ts'
import { proxyHeader } from './proxy-header.ts'
import { AGAIN_MS, type Sleeper, type Usage } from './usage.ts'

export type ConnectionParts = {
  readonly clock: Clock
  readonly traffic: InFlight
  readonly usage: Usage
  /** All open connections. */
  readonly connections: Set<Relay>
}

/**
 * An open connection between a client and a pod: a `Connection`, or a site's upgraded connection, such as a WebSocket.
 */
export type Relay = Readonly<Pick<Connection, 'target' | 'reset' | 'isIdle' | 'end'>>

/** The connect timeout. It allows for one lost SYN, which is retransmitted after 1 s. */
const DIAL_MS = 2_000
/** The delay before the next round of attempts after all backends have refused the connection. */
export const RETRY_MS = 100
/** How long to retry backends that are ready but refuse connections. A longer time would hide a misconfigured port. */
const REFUSED_MS = 5_000
/** Slow start: the next queued connection is released when the backend first responds, or after this time. */
const RELEASE_MS = 50
/** The queue limit per service port. */
const QUEUE_MAX = 4_096
/** The initial read buffer, enough for most API responses. A connection that fills it gets the large buffer. */
const BUFFER_BYTES_FIRST = 4 * 1024
const BUFFER_BYTES_MAX = 64 * 1024
const EMPTY = Buffer.alloc(0)
/** TCP keepalive detects peers that disappeared without closing the connection. */
export const KEEP_ALIVE = { keepAlive: true, keepAliveInitialDelay: 60_000 } as const

/** The grace period for requests in flight when the daemon shuts down. */
const GRACE_MS = 3_000
/** The interval between idle checks at shutdown, long enough to span the gaps between the chunks of a response. */
const IDLE_CHECK_MS = 100

/**
 * Graceful shutdown: closes connections as they become idle, and all remaining ones after the grace period. Resolves
 * when none is left.
 */
export const endConnections = async (connections: ReadonlySet<Relay>, clock: Clock): Promise<void> => {
  const untilMs = clock.monotonicMs() + GRACE_MS
  while (connections.size > 0) {
    const isLate = clock.monotonicMs() >= untilMs
    for (const connection of connections) if (isLate || connection.isIdle()) connection.end()
    if (isLate) return
    await new Promise<void>(resolve => void clock.after(IDLE_CHECK_MS, resolve))
  }
}

export class Connection {
  readonly route: Balancer
  target: Target | null = null
  readonly #client: Socket
  readonly #parts: ConnectionParts
  readonly #beganMs: number
  readonly #sleeper: Sleeper | null
  #server: Socket | null = null
  #tried: Set<Target> | null = null
  #cancelTimer: (() => void) | null = null
  /** Whether the client sent the most recent data, and so probably awaits a response. */
  #awaitsResponse = false
  #lastBytesRead = 0
  #isDone = false
  /** Whether this connection holds a slow-start slot, which it must pass on to the next queued connection. */
  #hasSlot = false
  #cancelRelease: (() => void) | null = null

  /** The client's socket must be paused. */
  constructor(client: Socket, route: Balancer, parts: ConnectionParts) {
    this.#client = client
    this.route = route
    this.#parts = parts
    this.#beganMs = parts.clock.monotonicMs()
    this.#sleeper = route.policy.sleeper
    parts.connections.add(this)
    parts.usage.begin(this.#sleeper)
    client.on('error', () => this.reset())
    client.on('close', () => this.#closed())
    // Join the queue if there is one: queued connections get the first backends, a few at a time.
    if (route.waiting.size > 0) this.#wait(AGAIN_MS)
    else this.#next()
  }

  /** Aborts the connection with a TCP reset, so that both sides notice at once. */
  reset(): void {
    this.#client.resetAndDestroy()
    if (this.#server?.connecting) this.#server.destroy()
    else this.#server?.resetAndDestroy()
  }

  /** Whether the pod has sent nothing since the previous call, and the client is not awaiting a response. */
  isIdle(): boolean {
    const bytes = this.#server?.bytesRead ?? 0
    const isQuiet = bytes === this.#lastBytesRead
    this.#lastBytesRead = bytes
    return this.#server?.destroyed === true || (isQuiet && !this.#awaitsResponse && this.#server !== null)
  }

  end(): void {
    this.#client.destroy()
    this.#server?.destroy()
  }

  readonly #next = (): void => {
    this.#stopWaiting()
    if (this.#client.destroyed) return
    const { route } = this
    const nowMs = this.#parts.clock.monotonicMs()
    const target = route.pick(this.#client, nowMs, this.#tried)
    if (target !== null) return this.#dial(target)
    const isEmpty = route.targets.length === 0
    const { queueTimeoutMs } = route.policy
    const leftMs = this.#beganMs + (isEmpty ? queueTimeoutMs : Math.min(queueTimeoutMs, REFUSED_MS)) - nowMs
    this.#tried = null
    if (route.denies(this.#client)) {
      this.reset()
      // This connection may have been released from the queue, so it releases the next one in its place.
      if (!isEmpty) queueMicrotask(() => route.release(1))
    } else if (leftMs <= 0) this.reset()
    else if (isEmpty) this.#wait(Math.min(leftMs, AGAIN_MS))
    else this.#cancelTimer = this.#parts.clock.after(Math.min(leftMs, RETRY_MS), this.#next)
  }

  /** Queues the connection until a backend is available, or for `forMs` at most. */
  #wait(forMs: number): void {
    const { waiting } = this.route
    if (waiting.size >= QUEUE_MAX) return this.reset()
    waiting.add(this.#next)
    this.#parts.usage.wake(this.#sleeper)
    this.#cancelTimer = this.#parts.clock.after(forMs, this.#next)
  }

  #stopWaiting(): void {
    this.route.waiting.delete(this.#next)
    this.#cancelTimer?.()
    this.#cancelTimer = null
  }

  #dial(target: Target): void {
    this.#hasSlot = true
    const { clock, traffic } = this.#parts
    let buffer = Buffer.allocUnsafeSlow(BUFFER_BYTES_FIRST)
    const server = connect({
      host: target.address,
      port: target.port,
      lookup: this.route.policy.resolver?.lookup,
      allowHalfOpen: true,
      noDelay: true,
      ...KEEP_ALIVE,
      // Reusing one buffer per connection halves the CPU time of Node's default, which allocates a buffer for each
      // read.
      onread: {
        buffer: () => buffer,
        callback: length => {
          this.#awaitsResponse = false
          if (this.#hasSlot) this.#releaseSlot()
          const isFull = length === buffer.length
          this.#client.write(isFull ? buffer : buffer.subarray(0, length))
          if (isFull && length < BUFFER_BYTES_MAX) buffer = Buffer.allocUnsafeSlow(BUFFER_BYTES_MAX)
          if (this.#client.writableLength === 0) return true
          // Backpressure: the write is still pending, so the buffer cannot be reused. An empty write signals
          // completion, because `drain` fires only after large writes.
          this.#client.write(EMPTY, () => server.resume())
          return false
        },
      },
    })
    this.#server = server
    this.target = target
    // Counted before the connect completes, so that least-connections balancing works during a burst of connections.
    traffic.begin(target.name)
    let isConnected = false
    const fail = (): void => {
      // A pod that has responded and closed its socket resets any further data from the client. The response must still
      // be delivered.
      if (isConnected && !server.readableEnded) this.reset()
      else server.destroy()
    }
    this.#cancelTimer = clock.after(DIAL_MS, fail)
    server.on('error', fail)
    server.on('connect', () => {
      isConnected = true
      this.#stopWaiting()
      this.#relay(server)
    })
    server.on('close', () => {
      traffic.end(target.name)
      if (isConnected) return this.#closed()
      this.target = null
      this.#server = null
      this.route.avoid(target, clock.monotonicMs())
      this.#tried ??= new Set()
      this.#tried.add(target)
      this.#next()
    })
  }

  #relay(server: Socket): void {
    const client = this.#client
    if (this.route.waiting.size === 0) this.#hasSlot = false
    else this.#cancelRelease = this.#parts.clock.after(RELEASE_MS, this.#releaseSlot)
    if (this.route.policy.sendsProxyHeader) server.write(proxyHeader(client))
    client.on('data', chunk => {
      this.#awaitsResponse = true
      if (!server.write(chunk)) client.pause()
    })
    server.on('drain', () => client.resume())
    client.on('end', () => server.end())
    server.on('end', () => client.end())
    client.resume()
  }

  readonly #releaseSlot = (): void => {
    this.#cancelRelease?.()
    if (!this.#hasSlot) return
    this.#hasSlot = false
    this.route.release(1)
  }

  /** Called once for each of the two sockets. Cleans up when both are closed. */
  #closed(): void {
    if (this.#isDone || !this.#client.destroyed || this.#server?.destroyed === false) return
    this.#isDone = true
    this.#stopWaiting()
    this.#parts.connections.delete(this)
    this.#parts.usage.end(this.#sleeper)
    this.#releaseSlot()
  }
}
