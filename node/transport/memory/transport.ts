/**
 * The transport of one node on the in-memory network. It shares its limits, RPC code and dial rules with the libp2p
 * transport.
 */

import { Failure } from '../../diagnostics/errors.ts'
import { decode, encode, FRAME_BYTES_MAX } from '../../encoding/codec.ts'
import { type PipeServer, placeCall, serveCall } from '../calls/calls.ts'
import { Acceptors, acceptPipe, openPipe } from '../calls/openings.ts'
import type { Pipe } from '../calls/pipe.ts'
import { CROSSING_MS } from '../dial-loop.ts'
import { bestResponse } from '../host-probe.ts'
import { IdleConnections } from '../idle.ts'
import { NonMemberLimits } from '../non-member-limits.ts'
import { QUEUE_BYTES_MAX } from '../outbox.ts'
import { PeerConnector } from '../peer-connector.ts'
import { RateLimits } from '../rate-limits.ts'
import type {
  CallOptions,
  Channel,
  HostResponse,
  PeerEvent,
  PeerId,
  PipeKind,
  Protocol,
  Topic,
  Transport,
} from '../transport.ts'
import { JoinCalls } from './join-calls.ts'
import type { MemoryTransportOptions, Switchboard } from './switchboard.ts'
import type { EndOwner, MemoryConnection, Rumor } from './wire.ts'

const PING_INTERVAL_MS = 3_000
const PING_TIMEOUT_MS = 3_000
const RUMORS_SEEN_MAX = 4_096
const EARLY_DIALERS_MAX = 1_024

export class MemoryTransport implements Transport, EndOwner {
  readonly self: PeerId
  readonly #network: Switchboard<MemoryTransport>
  readonly #options: MemoryTransportOptions
  readonly #connector: PeerConnector<MemoryConnection>
  readonly #idle: IdleConnections<MemoryConnection>
  readonly #nonMemberLimits: NonMemberLimits
  readonly #limits: RateLimits
  readonly #members = new Map<PeerId, MemoryConnection>()
  readonly #nonMembers = new Set<MemoryConnection>()
  readonly #joinCalls: JoinCalls
  /**
   * Peers that dialled as members before this node had admitted them. They are prompted to redial once they are
   * admitted.
   */
  readonly #earlyDialers = new Map<PeerId, MemoryTransport>()
  readonly #held = new Map<PeerId, { readonly channel: Channel; readonly payload: Uint8Array }[]>()
  readonly #messageHandlers = new Map<Channel, (from: PeerId, message: unknown) => void>()
  readonly #rumorHandlers = new Map<Topic, (from: PeerId, message: unknown) => void>()
  readonly #servers = new Map<PipeKind, PipeServer>()
  readonly #acceptors = new Acceptors()
  readonly #peerHandlers: ((event: PeerEvent) => void)[] = []
  readonly #seen = new Set<string>()
  #admitted: ReadonlySet<PeerId> = new Set()
  #address: string | null = null
  #rumorCount = 0
  #isStopped = false

  constructor(network: Switchboard<MemoryTransport>, options: MemoryTransportOptions) {
    this.#network = network
    this.#options = options
    this.self = options.self
    this.#nonMemberLimits = new NonMemberLimits(network.wire.clock)
    this.#idle = new IdleConnections({
      clock: network.wire.clock,
      connections: () => this.#members.values(),
      close: end => end.close(),
    })
    this.#limits = new RateLimits(network.wire.clock)
    this.#joinCalls = new JoinCalls({
      clock: network.wire.clock,
      dial: (address, result) => network.dial(this, address, null, result),
      isStopped: () => this.#isStopped,
    })
    this.#connector = new PeerConnector({
      self: options.self,
      clock: network.wire.clock,
      random: network.random,
      dial: (peer, addresses) => this.#dial(peer, addresses, 0),
      connectionTo: peer => this.#members.get(peer) ?? null,
      onRefused: peer => this.#emit({ type: 'disconnected', peer, cause: 'refused' }),
    })
  }

  async start(): Promise<void> {
    this.#address = this.#network.bind(this.#options.listen, this)
    this.#connector.start()
  }

  async stop(): Promise<void> {
    this.kill()
  }

  /** Simulates a crash of the process: its host closes every connection, and refuses new ones. */
  kill(): void {
    if (this.#isStopped) return
    this.#isStopped = true
    if (this.#address !== null) this.#network.unbind(this.#address, this)
    this.#connector.stop()
    this.#idle.stop()
    for (const end of [...this.#members.values(), ...this.#nonMembers, ...this.#joinCalls.connections()])
      end.close()
  }

  addresses(): readonly string[] {
    return this.#address === null || this.#isStopped ? [] : [this.#address]
  }

  send(to: PeerId, channel: Channel, message: unknown): boolean {
    if (this.#address === null || this.#isStopped || !this.#admitted.has(to)) return false
    const payload = encode(message).slice()
    if (payload.byteLength > FRAME_BYTES_MAX) return false
    const end = this.#members.get(to)
    if (end === undefined) return this.#connector.hurry(to) && this.#hold(to, channel, payload)
    const queuedBytes = end.bytesInFlight(channel)
    if (queuedBytes > 0 && queuedBytes + payload.byteLength > QUEUE_BYTES_MAX) return false
    this.#idle.used(to)
    end.send(channel, payload)
    return true
  }

  #hold(to: PeerId, channel: Channel, payload: Uint8Array): boolean {
    const held = this.#held.get(to) ?? []
    const bytes = held.reduce(
      (sum, item) => sum + (item.channel === channel ? item.payload.byteLength : 0),
      0,
    )
    if (bytes > 0 && bytes + payload.byteLength > QUEUE_BYTES_MAX) return false
    held.push({ channel, payload })
    this.#held.set(to, held)
    return true
  }

  onMessage: Transport['onMessage'] = (channel, handler) => void this.#messageHandlers.set(channel, handler)
  onPublished: Transport['onPublished'] = (topic, handler) => void this.#rumorHandlers.set(topic, handler)
  onCall: Transport['onCall'] = (protocol, responder) =>
    void this.#servers.set(protocol, (pipe, caller, on) => serveCall(pipe, caller, responder, on))
  missing: Transport['missing'] = () => this.#connector.missing()
  setAddresses: Transport['setAddresses'] = (...known) => this.#connector.setAddresses(...known)
  onPeer: Transport['onPeer'] = handler => void this.#peerHandlers.push(handler)
  onOpen: Transport['onOpen'] = (acceptor, service) => {
    this.#acceptors.set(acceptor, service)
    this.#servers.set('session', (pipe, caller, on) => acceptPipe(pipe, caller, this.#acceptors.accept, on))
  }
  callAddress: Transport['callAddress'] = (...call) => this.#joinCalls.call(...call)

  publish(topic: Topic, message: unknown): void {
    if (this.#address === null || this.#isStopped) return
    this.#rumorCount += 1
    const id = `${this.self}/${this.#network.wire.clock.monotonicMs()}/${this.#rumorCount}`
    this.#relay({ id, author: this.self, topic, payload: encode(message).slice() }, null)
  }

  /**
   * Floods a published message. Every member relays it once, so it also reaches members without a connection to the
   * author.
   */
  #relay(rumor: Rumor, source: MemoryConnection | null): void {
    this.#seen.add(rumor.id)
    const [oldest] = this.#seen
    if (this.#seen.size > RUMORS_SEEN_MAX && oldest !== undefined) this.#seen.delete(oldest)
    for (const end of this.#members.values()) if (end !== source && end.peer !== rumor.author) end.tell(rumor)
  }

  onRumor(source: MemoryConnection, rumor: Rumor): void {
    if (this.#isStopped || this.#seen.has(rumor.id) || !this.#admitted.has(rumor.author)) return
    if (!this.#limits.spend(rumor.author, rumor.topic, rumor.payload.byteLength)) {
      this.#members.get(rumor.author)?.close()
      return
    }
    this.#relay(rumor, source)
    this.#rumorHandlers.get(rumor.topic)?.(rumor.author, decode(rumor.payload))
  }

  call(to: PeerId, protocol: Protocol, request: unknown, options: CallOptions): AsyncIterable<unknown> {
    return placeCall({
      clock: this.#network.wire.clock,
      options,
      request,
      callee: to,
      open: async signal => (await this.#connector.wait(to, signal)).openPipe(protocol),
    })
  }

  open(to: PeerId, request: unknown, options: CallOptions): Promise<Pipe> {
    const open = async (signal: AbortSignal) => (await this.#connector.wait(to, signal)).openPipe('session')
    return openPipe({ clock: this.#network.wire.clock, options, request, callee: to, open })
  }

  admit(peers: ReadonlySet<PeerId>): void {
    this.#admitted = new Set(peers)
    this.#limits.keepOnly(this.#admitted)
    for (const end of [...this.#members.values()]) if (!peers.has(end.peer)) end.close()
    for (const [peer, dialer] of this.#earlyDialers) {
      if (!peers.has(peer)) continue
      this.#earlyDialers.delete(peer)
      this.#network.wire.transmit(this.self, peer, 'close', () => dialer.#connector.refresh(this.self))
    }
    this.#connector.admit(this.#admitted)
  }

  setPersistentPeers(peers: ReadonlySet<PeerId> | null): void {
    this.#idle.keep(peers)
    this.#connector.keep(peers)
  }

  async probeHost(peer: PeerId): Promise<HostResponse> {
    const addresses = this.#connector.hostAddressesOf(peer, this.addresses())
    return bestResponse(await Promise.all(addresses.map(address => this.#network.probe(this.self, address))))
  }

  near(): ReadonlySet<PeerId> {
    return new Set([...this.connected()].filter(peer => this.#idle.isKept(peer)))
  }

  connected(): ReadonlySet<PeerId> {
    return new Set(this.#members.keys())
  }

  /**
   * Classifies an inbound dial, or returns null to reject it. Of two simultaneous dials, the one from the lower id
   * wins.
   */
  accept(from: MemoryTransport, as: 'member' | 'non-member'): 'member' | 'non-member' | null {
    const peer = from.self
    if (as === 'non-member') return this.#nonMemberLimits.mayEnter(peer) ? 'non-member' : null
    if (!this.#admitted.has(peer)) {
      if (this.#earlyDialers.size >= EARLY_DIALERS_MAX) this.#earlyDialers.clear()
      this.#earlyDialers.set(peer, from)
      return null
    }
    if (this.#limits.isBanned(peer)) return null
    const older = this.#members.get(peer)
    const isFresh =
      older !== undefined && this.#network.wire.clock.monotonicMs() - older.openedAtMs < CROSSING_MS
    const isCrossing = this.#connector.isHandshaking(peer) || (isFresh && older.options.isDialer)
    return this.self < peer && isCrossing ? null : 'member'
  }

  onEstablished(end: MemoryConnection): boolean {
    if (this.#isStopped) return false
    if (end.options.kind === 'non-member') {
      this.#nonMemberLimits.entered()
      this.#nonMembers.add(end)
      return true
    }
    return this.#join(end)
  }

  /** Registers an open connection to a member. It replaces an older connection, which the peer must have lost. */
  #join(end: MemoryConnection): boolean {
    const { peer } = end
    if (!this.#admitted.has(peer) || this.#limits.isBanned(peer)) return false
    this.#members.get(peer)?.close()
    this.#members.set(peer, end)
    this.#idle.used(peer)
    this.#watch(end)
    this.#emit({ type: 'connected', peer })
    const held = this.#held.get(peer) ?? []
    this.#held.delete(peer)
    for (const { channel, payload } of held) end.send(channel, payload)
    this.#connector.connected(peer, end)
    return true
  }

  /** Like `keep-alive.ts`: disconnects a peer after one unanswered ping. */
  #watch(end: MemoryConnection): void {
    const { clock } = this.#network.wire
    clock.after(PING_INTERVAL_MS, () => {
      if (!end.isOpen) return
      const result = end.ping()
      if (result === true) return this.#watch(end)
      if (result === false) return end.close()
      clock.after(PING_TIMEOUT_MS, () => end.close('timeout'))
    })
  }

  onClosed(end: MemoryConnection, cause: 'closed' | 'timeout'): void {
    const { peer } = end
    if (this.#nonMembers.delete(end)) this.#nonMemberLimits.left()
    this.#joinCalls.closed(end)
    if (this.#members.get(peer) !== end) return
    this.#members.delete(peer)
    const isIdle = this.#idle.isResting(end)
    this.#emit({ type: 'disconnected', peer, cause: isIdle ? 'idle' : cause })
    this.#connector.lost(peer, isIdle ? 'expected' : 'broken')
  }

  onPayload(end: MemoryConnection, channel: Channel, payload: Uint8Array): void {
    if (this.#isStopped || end.options.kind !== 'member') return
    if (!this.#limits.spend(end.peer, channel, payload.byteLength)) return end.close()
    this.#idle.used(end.peer)
    try {
      this.#messageHandlers.get(channel)?.(end.peer, decode(payload))
    } catch (thrown) {
      if (!(thrown instanceof Failure)) throw thrown
      this.#options.log.warn('a peer violated the protocol', { from: end.peer, reason: thrown.message })
    }
  }

  onPipe(end: MemoryConnection, protocol: PipeKind, pipe: Pipe): void {
    this.#idle.used(end.peer)
    const isAllowed = end.options.kind === 'member' || protocol === 'join'
    const serve = this.#servers.get(protocol)
    if (this.#isStopped || !isAllowed || serve === undefined) return pipe.abort()
    const onMalformed = (reason: string) =>
      this.#options.log.warn('a peer violated the protocol', { from: end.peer, reason })
    serve(pipe, { from: end.peer, host: end.peer }, { onMalformed })
  }

  #emit(event: PeerEvent): void {
    if (this.#isStopped) return
    for (const handler of this.#peerHandlers) handler(event)
  }

  /** Tries the addresses in order. The outcome is `refused` only if every address refused the connection. */
  #dial(peer: PeerId, addresses: readonly string[], refusals: number, position = 0): void {
    const address = addresses[position]
    const known = this.#members.get(peer)
    if (known !== undefined) return this.#connector.connected(peer, known)
    if (this.#isStopped) return
    if (address === undefined) {
      return this.#missed(peer, refusals > 0 && refusals === addresses.length ? 'refused' : 'failed')
    }
    this.#network.dial(this, address, peer, result => {
      if (result.type !== 'connected') {
        return this.#dial(peer, addresses, refusals + (result.type === 'refused' ? 1 : 0), position + 1)
      }
      this.#connector.reachedAt(peer, address)
      if (this.#isStopped || this.#members.has(peer) || !this.#join(result.end)) result.end.close()
      if (!this.#members.has(peer)) this.#missed(peer, 'failed')
    })
  }

  #missed(peer: PeerId, outcome: 'refused' | 'failed'): void {
    this.#held.delete(peer)
    this.#connector.missed(peer, outcome)
  }
}
