/** One TCP connection to a service: finds a place that accepts it, and carries what both sides say. */
import { connect, type Socket } from 'node:net'
import type { Clock } from '../../async/clock.ts'
import { proxyHeader } from './proxy-header.ts'
import type { Route, Target } from './route.ts'
import type { Traffic } from './traffic.ts'
import { AGAIN_MS, type Sleeper, type Usage } from './usage.ts'

export type ConnectionParts = {
  readonly clock: Clock
  readonly traffic: Traffic
  readonly usage: Usage
  /** Those that are open. */
  readonly connections: Set<Relay>
}

/** An open connection between a client and a pod: a `Connection`, or a WebSocket of a site. */
export type Relay = Readonly<Pick<Connection, 'target' | 'reset' | 'isIdle' | 'end'>>

/** Beyond one lost packet, whose repetition comes after 1 s. */
const DIAL_MS = 2_000
/** Between two rounds through places that all refused. */
export const RETRY_MS = 100
/** For places that say they are ready and refuse all the same. Longer would hide a wrong port. */
const REFUSED_MS = 5_000
/** The next one that waits goes on after the first answer, or after this time. */
const ANSWER_MS = 50
/** For one port of a service. */
const WAITING_MAX = 4_096
/** Enough for most answers of an API. A connection that fills it gets the large one. */
const BUFFER_BYTES_FIRST = 4 * 1024
const BUFFER_BYTES_MAX = 64 * 1024
const NOTHING = Buffer.alloc(0)
/** Finds peers that vanished without a word. */
export const KEEP_ALIVE = { keepAlive: true, keepAliveInitialDelay: 60_000 } as const

/** How long a request that is under way may take when this node's program ends. */
const END_MS = 3_000
/** An answer comes in pieces. */
const PIECE_MS = 100

/** Lets requests be answered, and then ends connections, idle ones first. Resolves when none is left. */
export const endConnections = async (connections: ReadonlySet<Relay>, clock: Clock): Promise<void> => {
  const untilMs = clock.monotonicMs() + END_MS
  while (connections.size > 0) {
    const isLate = clock.monotonicMs() >= untilMs
    for (const connection of connections) if (isLate || connection.isIdle()) connection.end()
    if (isLate) return
    await new Promise<void>(resolve => void clock.after(PIECE_MS, resolve))
  }
}

export class Connection {
  readonly route: Route
  target: Target | null = null
  readonly #client: Socket
  readonly #parts: ConnectionParts
  readonly #beganMs: number
  readonly #sleeper: Sleeper | null
  #server: Socket | null = null
  #tried: Set<Target> | null = null
  #cancelTimer: (() => void) | null = null
  /** The client spoke last. */
  #isAsked = false
  #answeredBytes = 0
  #isDone = false
  /** It has had its turn, and hasn't let the next one go yet that waits. */
  #hasTurn = false
  #cancelPass: (() => void) | null = null

  /** The client's socket is paused. */
  constructor(client: Socket, route: Route, parts: ConnectionParts) {
    this.#client = client
    this.route = route
    this.#parts = parts
    this.#beganMs = parts.clock.monotonicMs()
    this.#sleeper = route.policy.sleeper
    parts.connections.add(this)
    parts.usage.begin(this.#sleeper)
    client.on('error', () => this.reset())
    client.on('close', () => this.#closed())
    // Those that wait get the first places, a few at once.
    if (route.waiting.size > 0) this.#wait(AGAIN_MS)
    else this.#next()
  }

  /** Breaks the connection off, so that both sides know at once. */
  reset(): void {
    this.#client.resetAndDestroy()
    if (this.#server?.connecting) this.#server.destroy()
    else this.#server?.resetAndDestroy()
  }

  /** Nothing has come from the pod since the last question, and the client waits for nothing. */
  isIdle(): boolean {
    const bytes = this.#server?.bytesRead ?? 0
    const isQuiet = bytes === this.#answeredBytes
    this.#answeredBytes = bytes
    return this.#server?.destroyed === true || (isQuiet && !this.#isAsked && this.#server !== null)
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
    const { patienceMs } = route.policy
    const leftMs = this.#beganMs + (isEmpty ? patienceMs : Math.min(patienceMs, REFUSED_MS)) - nowMs
    this.#tried = null
    if (route.denies(this.#client)) {
      this.reset()
      // It may have been released from the queue, and the next one must not wait for its turn.
      if (!isEmpty) queueMicrotask(() => route.release(1))
    } else if (leftMs <= 0) this.reset()
    else if (isEmpty) this.#wait(Math.min(leftMs, AGAIN_MS))
    else this.#cancelTimer = this.#parts.clock.after(Math.min(leftMs, RETRY_MS), this.#next)
  }

  /** For a place to go, or for the time to look again. */
  #wait(forMs: number): void {
    const { waiting } = this.route
    if (waiting.size >= WAITING_MAX) return this.reset()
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
    this.#hasTurn = true
    const { clock, traffic } = this.#parts
    let buffer = Buffer.allocUnsafeSlow(BUFFER_BYTES_FIRST)
    const server = connect({
      host: target.address,
      port: target.port,
      lookup: this.route.policy.resolver?.lookup,
      allowHalfOpen: true,
      noDelay: true,
      ...KEEP_ALIVE,
      // One buffer for each connection takes half of the processor time of Node's own way, which makes one for each read.
      onread: {
        buffer: () => buffer,
        callback: length => {
          this.#isAsked = false
          if (this.#hasTurn) this.#passOn()
          const isFull = length === buffer.length
          this.#client.write(isFull ? buffer : buffer.subarray(0, length))
          if (isFull && length < BUFFER_BYTES_MAX) buffer = Buffer.allocUnsafeSlow(BUFFER_BYTES_MAX)
          if (this.#client.writableLength === 0) return true
          // The system has not taken all yet, so the buffer is in use. `drain` would only come after a large write.
          this.#client.write(NOTHING, () => server.resume())
          return false
        },
      },
    })
    this.#server = server
    this.target = target
    // From now on, so that the least busy one is known while many connections begin at once.
    traffic.begin(target.name)
    let isConnected = false
    const fail = (): void => {
      // A pod that has answered and closed refuses what its client says after that. The answer still arrives.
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
    if (this.route.waiting.size === 0) this.#hasTurn = false
    else this.#cancelPass = this.#parts.clock.after(ANSWER_MS, this.#passOn)
    if (this.route.policy.sendsProxyHeader) server.write(proxyHeader(client))
    client.on('data', chunk => {
      this.#isAsked = true
      if (!server.write(chunk)) client.pause()
    })
    server.on('drain', () => client.resume())
    client.on('end', () => server.end())
    server.on('end', () => client.end())
    client.resume()
  }

  readonly #passOn = (): void => {
    this.#cancelPass?.()
    if (!this.#hasTurn) return
    this.#hasTurn = false
    this.route.release(1)
  }

  /** Each side comes here once. */
  #closed(): void {
    if (this.#isDone || !this.#client.destroyed || this.#server?.destroyed === false) return
    this.#isDone = true
    this.#stopWaiting()
    this.#parts.connections.delete(this)
    this.#parts.usage.end(this.#sleeper)
    this.#passOn()
  }
}
