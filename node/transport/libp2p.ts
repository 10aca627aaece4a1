/** The transport over libp2p: TCP, Noise, Yamux and gossipsub, at most one connection per pair of members. */
import type { Connection } from '@libp2p/interface'
import type { Clock } from '../async/clock.ts'
import { Failure, messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import { PeerCalls } from './calls/peer-calls.ts'
import { advertisedAddresses, hostPortOf, listenFailure, multiaddrOf } from './host-port.ts'
import { IdleConnections } from './idle.ts'
import { ANSWER_MS_MAX, KeepAlive } from './keep-alive.ts'
import type { Node } from './libp2p-node.ts'
import { type CloseCause, CONFIRM_MS_MAX, type Link, Links } from './links.ts'
import { Mail } from './mail.ts'
import { PeerConnector } from './peer-connector.ts'
import { RateLimits } from './rate-limits.ts'
import type { Channel, PeerEvent, PeerId, Topic, Transport } from './transport.ts'
import { Violations } from './violations.ts'

export type Libp2pOptions = {
  readonly privateKey: Uint8Array
  /** `HOST:PORT`; port 0 for any free one. */
  readonly listen: string
  readonly clock: Clock
  readonly log: Log
  /** 0 ≤ x < 1; for back-off. */
  readonly random?: () => number
}

export type TransportCounters = {
  /** Malformed frames, requests and published messages. */
  readonly malformed: number
  /** One-way messages that were dropped: the queue was full, or there was no connection. */
  readonly dropped: number
  /** The size of all queued one-way messages. */
  readonly queuedBytes: number
}

type Parts = typeof import('./libp2p-node.ts') & Pick<typeof import('./pubsub.ts'), 'wirePubsub'>

/** Loads libp2p (some 300 ms) and prepares the node; `start` binds. */
export const createLibp2pTransport = async (options: Libp2pOptions): Promise<Libp2pTransport> => {
  const [node, { wirePubsub }] = await Promise.all([import('./libp2p-node.ts'), import('./pubsub.ts')])
  return new Libp2pTransport(options, { ...node, wirePubsub }, node.peerIdOf(options.privateKey))
}

export class Libp2pTransport implements Transport {
  readonly self: PeerId
  readonly #options: Libp2pOptions
  readonly #parts: Parts
  readonly #budgets: RateLimits
  readonly #links: Links
  readonly #violations: Violations
  readonly #reach: PeerConnector<Link>
  readonly #keepAlive: KeepAlive
  readonly #idle: IdleConnections<Link>
  readonly #mail: Mail
  readonly #calls: PeerCalls
  readonly #rumorHandlers = new Map<Topic, (from: PeerId, message: unknown) => void>()
  readonly #peerHandlers: ((event: PeerEvent) => void)[] = []
  #node: Node | null = null
  #publish: ((topic: Topic, message: unknown) => void) | null = null
  #isStopped = false
  #droppedCount = 0

  constructor(options: Libp2pOptions, parts: Parts, self: PeerId) {
    const { clock, log } = options
    this.self = self
    this.#options = options
    this.#parts = parts
    const budgets = new RateLimits(clock)
    this.#budgets = budgets
    this.#links = new Links({
      self,
      clock,
      log,
      onOpened: link => link.kind === 'member' && this.#confirm(link),
      onClosed: (link, cause) => this.#closed(link, cause),
      isMemberHost: host => this.#reach.isMemberHost(host),
      isBarred: peer => budgets.isBarred(peer),
    })
    this.#reach = new PeerConnector({
      self,
      clock,
      random: options.random ?? Math.random,
      dial: (peer, addresses) => void this.#dial(peer, addresses),
      connectionTo: peer => this.#confirmed(peer),
      onRefused: peer => this.#emit({ type: 'disconnected', peer, cause: 'refused' }),
    })
    this.#violations = new Violations({ clock, log, limits: budgets, links: this.#links })
    const { onMalformed, maySay, onNonMember } = this.#violations
    this.#keepAlive = new KeepAlive({
      clock,
      ping: peer => this.#ping(peer),
      disconnect: peer => {
        this.#links.member(peer)?.connection.abort(new DOMException('the peer is silent', 'TimeoutError'))
      },
    })
    this.#idle = new IdleConnections({
      clock,
      connections: () => this.#confirmedLinks(),
      close: link => this.#links.retire(link),
    })
    this.#mail = new Mail({
      clock,
      log,
      linkTo: peer => this.#confirmed(peer),
      onSent: peer => {
        this.#keepAlive.sent(peer)
        this.#idle.used(peer)
      },
      onHeard: peer => {
        this.#keepAlive.received(peer)
        this.#idle.used(peer)
      },
      isMember: connection => this.#links.of(connection)?.kind === 'member',
      onNonMember,
      maySay,
      onMalformed,
      onDropped: () => {
        this.#droppedCount += 1
      },
    })
    this.#calls = new PeerCalls({
      clock,
      links: this.#links,
      reach: (peer, signal) => this.#reach.wait(peer, signal),
      visit: (address, signal) => this.#visit(address, signal),
      onMalformed,
    })
  }

  async start(): Promise<void> {
    const { listen, log, privateKey } = this.#options
    const node = await this.#parts.createNode({
      privateKey,
      listen: multiaddrOf(listen),
      gater: this.#links.gater(),
      isMember: connection => this.#links.of(connection)?.kind === 'member',
    })
    node.addEventListener('connection:open', event => this.#links.opened(event.detail))
    for (const { name, streamsMax, handle } of [...this.#mail.inbound(), ...this.#calls.inbound()]) {
      await node.handle(name, handle, { maxInboundStreams: streamsMax, maxOutboundStreams: streamsMax })
    }
    try {
      await node.start()
    } catch (cause) {
      await node.stop()
      throw listenFailure(listen, cause)
    }
    this.#node = node
    this.#publish = this.#parts.wirePubsub(node.services.gossip, {
      isAdmitted: peer => this.#links.admitted.has(peer),
      maySay: this.#violations.maySay,
      handlers: this.#rumorHandlers,
      onMalformed: this.#violations.onMalformed,
      log,
    })
    this.#reach.start()
  }

  async stop(): Promise<void> {
    if (this.#isStopped) return
    this.#isStopped = true
    this.#reach.stop()
    this.#keepAlive.stop()
    this.#idle.stop()
    for (const peer of this.#links.admitted) this.#mail.reset(peer)
    await this.#node?.stop()
  }

  addresses(): readonly string[] {
    const [bound] = this.#node?.getMultiaddrs() ?? []
    const port = Number(bound?.getComponents().find(part => part.name === 'tcp')?.value)
    return bound === undefined ? [] : advertisedAddresses({ ...hostPortOf(this.#options.listen), port })
  }

  send(to: PeerId, channel: Channel, message: unknown): boolean {
    if (this.#node === null || this.#isStopped || !this.#links.admitted.has(to)) return false
    if (this.#confirmed(to) !== null) return this.#mail.send(to, channel, message, 'now')
    const isComing = this.#links.member(to) !== undefined || this.#reach.hurry(to)
    return isComing && this.#mail.send(to, channel, message, 'hold')
  }

  onMessage: Transport['onMessage'] = (...given) => this.#mail.onMessage(...given)
  onPublished: Transport['onPublished'] = (topic, handler) => void this.#rumorHandlers.set(topic, handler)
  call: Transport['call'] = (...asked) => this.#calls.call(...asked)
  callAddress: Transport['callAddress'] = (...asked) => this.#calls.callAddress(...asked)
  onCall: Transport['onCall'] = (...given) => this.#calls.onCall(...given)
  open: Transport['open'] = (...asked) => this.#calls.open(...asked)
  onOpen: Transport['onOpen'] = acceptor => this.#calls.onOpen(acceptor)
  missing: Transport['missing'] = () => this.#reach.missing()
  setAddresses: Transport['setAddresses'] = (...known) => this.#reach.setAddresses(...known)
  onPeer: Transport['onPeer'] = handler => void this.#peerHandlers.push(handler)

  publish(topic: Topic, message: unknown): void {
    if (!this.#isStopped) this.#publish?.(topic, message)
  }

  admit(peers: ReadonlySet<PeerId>): void {
    this.#links.admit(peers)
    this.#budgets.keepOnly(this.#links.admitted)
    this.#reach.admit(this.#links.admitted)
  }

  setPersistentPeers(peers: ReadonlySet<PeerId> | null): void {
    this.#idle.keep(peers)
    this.#reach.keep(peers)
  }

  near(): ReadonlySet<PeerId> {
    return new Set([...this.connected()].filter(peer => this.#idle.isKept(peer)))
  }

  connected(): ReadonlySet<PeerId> {
    return new Set(this.#confirmedLinks().map(link => link.peer))
  }

  counters(): TransportCounters {
    return {
      malformed: this.#violations.malformedCount,
      dropped: this.#droppedCount,
      queuedBytes: this.#mail.queuedBytes(),
    }
  }

  #emit(event: PeerEvent): void {
    if (this.#isStopped) return
    this.#options.log.debug('peer event', { ...event })
    for (const handler of this.#peerHandlers) handler(event)
  }

  #confirmedLinks(): readonly Link[] {
    return this.#links.all().filter(link => link.isConfirmed)
  }

  #confirmed(peer: PeerId): Link | null {
    const link = this.#links.member(peer)
    return link?.isConfirmed === true ? link : null
  }

  /** Only a node that has admitted this one answers. After a refusal it does so later, or disconnects. */
  #confirm(link: Link): void {
    this.#node?.services.hello.greet(link.connection, AbortSignal.timeout(CONFIRM_MS_MAX)).then(
      () => {
        if (this.#links.of(link.connection) !== link || this.#isStopped) return
        link.isConfirmed = true
        this.#idle.used(link.peer)
        this.#emit({ type: 'connected', peer: link.peer })
        this.#mail.flush(link.peer)
        this.#reach.connected(link.peer, link)
      },
      (error: unknown) =>
        this.#options.log.debug('a peer has not admitted this node yet', {
          peer: link.peer,
          error: messageOf(error),
        }),
    )
  }

  async #ping(peer: PeerId): Promise<void> {
    const link = this.#confirmed(peer)
    if (link !== null)
      await this.#node?.services.hello.greet(link.connection, AbortSignal.timeout(ANSWER_MS_MAX))
  }

  #closed(link: Link, cause: CloseCause): void {
    if (link.kind === 'guest' || this.#isStopped) return
    this.#mail.reset(link.peer)
    this.#keepAlive.gone(link.peer)
    if (link.isConfirmed) {
      const isIdle = this.#idle.isResting(link)
      this.#emit({ type: 'disconnected', peer: link.peer, cause: isIdle ? 'idle' : cause })
      this.#reach.lost(link.peer, isIdle ? 'expected' : 'broken')
    } else {
      this.#reach.missed(link.peer, 'failed')
    }
  }

  /** Tries the addresses in order. The events of an open connection report whether it is confirmed or lost. */
  async #dial(peer: PeerId, addresses: readonly string[]): Promise<void> {
    let refusals = 0
    for (const address of addresses) {
      if (this.#node === null || this.#links.member(peer) !== undefined) return
      const target = this.#parts.multiaddr(`${multiaddrOf(address)}/p2p/${peer}`)
      try {
        await this.#node.dial(target, { force: true, signal: AbortSignal.timeout(this.#parts.DIAL_MS_MAX) })
        this.#reach.reachedAt(peer, address)
        return
      } catch (error) {
        if (isRefusal(error)) refusals += 1
        this.#options.log.debug('a dial failed', { peer, address, error: messageOf(error) })
      } finally {
        this.#links.dialEnded(peer)
      }
    }
    if (this.#isStopped || this.#links.member(peer) !== undefined) return
    this.#mail.reset(peer)
    this.#reach.missed(peer, refusals > 0 && refusals === addresses.length ? 'refused' : 'failed')
  }

  async #visit(address: string, signal: AbortSignal): Promise<Connection> {
    const link = this.#memberLinkAt(address)
    if (link !== undefined) return link.connection
    if (this.#node === null) throw new Failure('E_UNREACHABLE', 'the transport is not started')
    const target = this.#parts.multiaddr(multiaddrOf(address))
    return this.#node.dial(target, { force: true, signal }).catch((cause: unknown) => {
      // An own dial to the member at this address was faster, and a pair has one connection.
      const crossed = this.#memberLinkAt(address)
      if (crossed !== undefined) return crossed.connection
      throw new Failure(
        'E_UNREACHABLE',
        { message: `no Tutti node answers at ${address}`, why: messageOf(cause) },
        { facts: { address, isRefused: isRefusal(cause) }, cause },
      )
    })
  }

  /** Also a member that has not admitted this node yet: it may be asked, too. */
  #memberLinkAt(address: string): Link | undefined {
    const member = this.#reach.memberAt(address)
    return member === null ? undefined : this.#links.member(member)
  }
}

const isRefusal = (thrown: unknown): boolean => /ECONNREFUSED/.test(messageOf(thrown))
