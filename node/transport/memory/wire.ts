/**
 * A simulated connection. It has two ends, ordered one-way channels that may lose messages, and pipes that retransmit
 * like TCP. Messages travel as bytes, on the injected clock, with the delays that the fault model assigns.
 */
import { backoffMs } from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import type { Pipe, PipeSink } from '../calls/pipe.ts'
import type { Channel, PeerId, PipeKind, Topic } from '../transport.ts'

/** A `dial` needs the daemon at its other end, and a `handshake` only the kernel. */
export type TrafficKind = Channel | 'handshake' | 'dial' | 'close' | 'ping' | 'gossip' | 'call'

/** The network's fault model. It is consulted once per message, in a deterministic order. */
export type MemoryFaults = {
  /**
   * Returns the delay in milliseconds of each copy of a message: none if it is lost, two if it is duplicated. Only
   * one-way and published messages can arrive twice. Lost frames of a call are retransmitted, as over TCP, until the
   * connection breaks.
   */
  deliver(from: PeerId, to: PeerId, kind: TrafficKind): readonly number[]
  /** Returns true to refuse a dial even though the node is listening. */
  refuses?(from: PeerId, to: PeerId): boolean
}

const RETRANSMIT_MS_MIN = 200
const RETRANSMIT_MS_MAX = 5_000
/** The flow-control window: the most bytes that may be sent on a pipe but not yet read. */
const PIPE_WINDOW_BYTES = 256 * 1024

export class MemoryWire {
  readonly clock: Clock
  readonly faults: MemoryFaults

  constructor(clock: Clock, faults: MemoryFaults) {
    this.clock = clock
    this.faults = faults
  }

  /** Runs the action for each copy that arrives. Returns false if the message is lost. */
  transmit(from: PeerId, to: PeerId, kind: TrafficKind, action: () => void): boolean {
    const delaysMs = this.faults.deliver(from, to, kind)
    for (const delayMs of delaysMs) this.clock.after(delayMs, action)
    return delaysMs.length > 0
  }
}

export type Rumor = {
  readonly id: string
  readonly author: PeerId
  readonly topic: Topic
  readonly payload: Uint8Array
}

/** The callbacks of the node that owns one end of a connection. */
export type EndOwner = {
  readonly self: PeerId
  /** Called when the connection opens on the listening side. Returning false rejects it. */
  onEstablished(end: MemoryConnection): boolean
  onClosed(end: MemoryConnection, cause: 'closed' | 'timeout'): void
  onPayload(end: MemoryConnection, channel: Channel, payload: Uint8Array): void
  onRumor(end: MemoryConnection, rumor: Rumor): void
  onPipe(end: MemoryConnection, protocol: PipeKind, pipe: Pipe): void
}

export type EndOptions = {
  readonly wire: MemoryWire
  readonly owner: EndOwner
  readonly peer: PeerId
  readonly kind: 'member' | 'non-member'
  readonly isDialer: boolean
}

type Lane = { readonly queue: Uint8Array[]; bytes: number; lastArrivalMs: number }

/**
 * Creates both ends of a connection and returns the dialler's, which is open. The other end opens when the first
 * message arrives.
 */
export const connect = (dialer: EndOptions, dialed: EndOptions): MemoryConnection => {
  const [near, far] = [new MemoryConnection(dialer, 'open'), new MemoryConnection(dialed, 'pending')]
  near.other = far
  far.other = near
  near.deliver({ isOver: () => !near.isOpen }, () => far.wake())
  return near
}

/** One end of a connection. The ends open and close at different times, like over a real network. */
export class MemoryConnection {
  readonly options: EndOptions
  readonly openedAtMs: number
  other: MemoryConnection | null = null
  callCount = 0
  #state: 'pending' | 'open' | 'closed'
  readonly #lanes = new Map<Channel, Lane>()
  readonly #pipes = new Set<MemoryPipe>()

  constructor(options: EndOptions, state: 'pending' | 'open') {
    this.options = options
    this.#state = state
    this.openedAtMs = options.wire.clock.monotonicMs()
  }

  get isOpen(): boolean {
    return this.#state === 'open'
  }

  get peer(): PeerId {
    return this.options.peer
  }

  get #self(): PeerId {
    return this.options.owner.self
  }

  /**
   * Delivers reliably: retransmits with backoff until `action` runs once at the other end, or until `isOver` returns
   * true.
   */
  deliver({ isOver }: { isOver(): boolean }, action: () => void, retries = 0): void {
    const { wire, peer } = this.options
    const [delayMs] = wire.faults.deliver(this.#self, peer, 'call')
    if (delayMs !== undefined) return void wire.clock.after(delayMs, action)
    wire.clock.after(backoffMs(RETRANSMIT_MS_MIN, RETRANSMIT_MS_MAX, retries), () => {
      if (!isOver()) this.deliver({ isOver }, action, retries + 1)
    })
  }

  /** Called when a message arrives, and opens a pending end. Returns true if this end is open. */
  wake(): boolean {
    if (this.#state !== 'pending') return this.isOpen
    this.#state = 'open'
    if (this.options.owner.onEstablished(this)) return true
    this.close()
    return false
  }

  /** Bytes of one channel in flight to the other end. */
  bytesInFlight(channel: Channel): number {
    return this.#lanes.get(channel)?.bytes ?? 0
  }

  /** Sends a one-way message. Originals arrive in order, but a duplicate may arrive at any time. */
  send(channel: Channel, payload: Uint8Array): void {
    const { wire, peer } = this.options
    const self = this.#self
    const [firstMs, ...againMs] = wire.faults.deliver(self, peer, channel)
    if (firstMs === undefined) return
    const lane = this.#lanes.get(channel) ?? { queue: [], bytes: 0, lastArrivalMs: 0 }
    this.#lanes.set(channel, lane)
    const nowMs = wire.clock.monotonicMs()
    lane.lastArrivalMs = Math.max(lane.lastArrivalMs, nowMs + firstMs)
    lane.queue.push(payload)
    lane.bytes += payload.byteLength
    wire.clock.after(lane.lastArrivalMs - nowMs, () => {
      // Each timer delivers the oldest queued message, so that equal delays preserve the order.
      const oldest = lane.queue.shift() as Uint8Array
      lane.bytes -= oldest.byteLength
      this.#arrive(channel, oldest)
    })
    for (const delayMs of againMs) wire.clock.after(delayMs, () => this.#arrive(channel, payload))
  }

  #arrive(channel: Channel, payload: Uint8Array): void {
    const { other } = this
    if (other?.wake() === true) return other.options.owner.onPayload(other, channel, payload)
    this.#reset()
  }

  tell(rumor: Rumor): void {
    const { wire, peer } = this.options
    wire.transmit(this.#self, peer, 'gossip', () => {
      const { other } = this
      if (other?.wake() === true) other.options.owner.onRumor(other, rumor)
    })
  }

  /** Simulates a TCP reset from the other end, which has received a message for a connection that it does not know. */
  #reset(): void {
    const { wire, peer } = this.options
    wire.transmit(peer, this.#self, 'close', () => this.drop('closed'))
  }

  /** Returns whether the other end is still open, or null if the ping or its response is lost. */
  ping(): boolean | null {
    const { wire, peer } = this.options
    const self = this.#self
    const isThere = wire.faults.deliver(self, peer, 'ping').length > 0
    const isBack = isThere && wire.faults.deliver(peer, self, 'ping').length > 0
    return isBack ? this.other?.isOpen === true : null
  }

  openPipe(protocol: PipeKind): Pipe {
    const { other } = this
    const near = new MemoryPipe(this)
    this.#hold(near)
    if (other === null || !this.isOpen) {
      near.drop()
      return near
    }
    const far = new MemoryPipe(other)
    near.other = far
    far.other = near
    this.deliver({ isOver: () => near.isClosed }, () => {
      if (!other.wake()) return this.#reset()
      if (near.isClosed) return
      other.#hold(far)
      other.options.owner.onPipe(other, protocol, far)
    })
    return near
  }

  #hold(pipe: MemoryPipe): void {
    this.#pipes.add(pipe)
    this.callCount += 1
    pipe.whenClosed(() => {
      if (this.#pipes.delete(pipe)) this.callCount -= 1
    })
  }

  /** Closes this end, and the other end too if the close message arrives. */
  close(cause: 'closed' | 'timeout' = 'closed'): void {
    if (!this.isOpen) return
    const { wire, peer } = this.options
    wire.transmit(this.#self, peer, 'close', () => this.other?.drop('closed'))
    this.drop(cause)
  }

  /** Closes this end only. */
  drop(cause: 'closed' | 'timeout'): void {
    if (this.#state === 'pending') this.#state = 'closed'
    if (!this.isOpen) return
    this.#state = 'closed'
    for (const pipe of [...this.#pipes]) pipe.drop()
    this.options.owner.onClosed(this, cause)
  }
}

class MemoryPipe implements Pipe {
  other: MemoryPipe | null = null
  isClosed = false
  readonly #end: MemoryConnection
  #sink: PipeSink | null = null
  /** The frames in flight to this end, oldest first. A null entry marks the end of the stream. */
  readonly #inbound: (Uint8Array | null)[] = []
  #arrivedCount = 0
  #unreadBytes = 0
  #isFull = false
  #isPaused = false
  #isEnded = false
  readonly #onClosed: (() => void)[] = []

  constructor(end: MemoryConnection) {
    this.#end = end
  }

  whenClosed(action: () => void): void {
    this.#onClosed.push(action)
  }

  send(payload: Uint8Array): boolean {
    const { other } = this
    if (this.isClosed || this.#isEnded || other === null) return true
    this.#unreadBytes += payload.byteLength
    this.#isFull = this.#unreadBytes > PIPE_WINDOW_BYTES
    this.#push(other, payload.slice())
    return !this.#isFull
  }

  end(): void {
    if (this.isClosed || this.#isEnded || this.other === null) return
    this.#isEnded = true
    this.#push(this.other, null)
  }

  #push(other: MemoryPipe, item: Uint8Array | null): void {
    other.#inbound.push(item)
    this.#end.deliver({ isOver: () => this.isClosed && !this.#isEnded }, () => {
      other.#arrivedCount += 1
      other.#read()
    })
  }

  abort(): void {
    const { other } = this
    if (this.isClosed) return
    if (other !== null) this.#end.deliver({ isOver: () => other.isClosed }, () => other.drop())
    this.drop()
  }

  /** Closes this end only. */
  drop(): void {
    if (this.isClosed) return
    this.isClosed = true
    for (const action of this.#onClosed) action()
    this.#sink?.onClose()
  }

  pause(): void {
    this.#isPaused = true
  }

  resume(): void {
    this.#isPaused = false
    this.#read()
  }

  attach(sink: PipeSink): void {
    this.#sink = sink
    if (this.isClosed) return sink.onClose()
    this.#read()
  }

  #read(): void {
    while (this.#arrivedCount > 0 && this.#sink !== null && !this.#isPaused && !this.isClosed) {
      this.#arrivedCount -= 1
      const item = this.#inbound.shift() as Uint8Array | null
      if (item === null) return this.drop()
      this.#sink.onFrame(item)
      this.#acknowledge(item.byteLength)
    }
  }

  #acknowledge(bytes: number): void {
    const { other } = this
    if (other === null) return
    this.#end.deliver({ isOver: () => other.isClosed }, () => {
      other.#unreadBytes -= bytes
      if (!other.#isFull || other.#unreadBytes > PIPE_WINDOW_BYTES / 2) return
      other.#isFull = false
      other.#sink?.onDrain()
    })
  }
}
