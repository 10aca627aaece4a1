/**
 * Multicast discovery. Nodes announce their addresses, so that a cluster can reconnect after all its addresses have
 * changed. An announcement is only a hint: the connection's handshake authenticates the peer.
 */
import { createHash } from 'node:crypto'
import type { Clock } from '../async/clock.ts'
import { messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import { ThrottledWarnings } from '../diagnostics/throttled-warnings.ts'
import type { Transport } from '../transport/transport.ts'

export type Discovery = { stop(): void }

/** Multicast on the local networks: real sockets, or the simulator's. */
export type MulticastNetwork = {
  /** This machine's address on each network. */
  hosts(): readonly string[]
  /** Opens a socket on one network. `failed` is always called asynchronously, and the socket is not used after it. */
  open(host: string, on: { received(bytes: Uint8Array): void; failed(cause: unknown): void }): MulticastSocket
}

export type MulticastSocket = { send(text: string): void; close(): void }

export type DiscoveryOptions = {
  readonly clusterId: string
  readonly self: string
  readonly multicast: MulticastNetwork
  /** Returns this node's `host:port` addresses. Called for each announcement. */
  readonly addresses: () => readonly string[]
  /** Announcements from non-members are ignored. */
  readonly isMember: (id: string) => boolean
  /** Returns a member's previously known addresses. They are tried after the announced ones. */
  readonly known: (id: string) => readonly string[]
  readonly transport: Pick<Transport, 'setAddresses' | 'connected'>
  readonly clock: Clock
  readonly log: Log
}

const ANNOUNCEMENT_BYTES_MAX = 1_024
const ADDRESSES_MAX = 8
/**
 * At most this many of a peer's addresses come from an announcement, because any machine on the network could forge
 * one.
 */
const ANNOUNCED_MAX = 4
const START_INTERVAL_MS = 500
const START_COUNT = 20
const IDLE_INTERVAL_MS = 5_000
/**
 * An idle node skips its announcement if it has heard this many members. Each announcement wakes all nodes, and two
 * announcers are enough to find the connected members.
 */
const ANNOUNCERS_MIN = 2

/** Never fails. Without multicast, the node relies on its seeds and its saved addresses. */
export const startDiscovery = (options: DiscoveryOptions): Discovery => {
  const clusterHash = createHash('sha256').update(options.clusterId).digest('hex').slice(0, 16)
  const sockets = new Map<string, MulticastSocket>()
  const heard = new Map<string, string>()
  /** The members heard on each network since this node's last announcement round. */
  const announcers = new Map<string, Set<string>>()
  const incidents = new ThrottledWarnings(options.log)
  let count = 0
  let cancel = () => {}
  let isStopped = false

  /** Detects a copied data directory, even if the two processes could not reach each other when they started. */
  const receiveOwn = ({ addresses }: Announcement): void => {
    const own = options.addresses()
    if (addresses.length === 0 || addresses.some(address => own.includes(address))) return
    incidents.note('another process has the identity of this node: its data directory was copied', {
      peer: addresses.join(' '),
      nowMs: options.clock.monotonicMs(),
    })
  }

  const receive = (bytes: Uint8Array, host: string): void => {
    const found = parseAnnouncement(bytes)
    if (found === null || found.cluster !== clusterHash) return
    if (found.id === options.self) return receiveOwn(found)
    if (!options.isMember(found.id)) return
    announcers.get(host)?.add(found.id)
    const key = found.addresses.join(' ')
    // A connected member needs no new addresses.
    if (options.transport.connected().has(found.id)) return
    if (heard.get(found.id) !== key)
      options.log.info('member announced itself', { peer: found.id, addresses: key })
    heard.set(found.id, key)
    const older = options.known(found.id).filter(address => !found.addresses.includes(address))
    options.transport.setAddresses(found.id, [...found.addresses, ...older].slice(0, ADDRESSES_MAX))
  }

  const announce = (): void => {
    if (isStopped) return
    for (const host of options.multicast.hosts()) if (!sockets.has(host)) openOn(host)
    const text = JSON.stringify({
      tutti: 1,
      cluster: clusterHash,
      id: options.self,
      addresses: options.addresses().slice(0, ANNOUNCED_MAX),
    })
    const isIdle = ++count > START_COUNT && options.transport.connected().size > 0
    for (const [host, socket] of sockets) {
      if (!isIdle || (announcers.get(host)?.size ?? 0) < ANNOUNCERS_MIN) socket.send(text)
      announcers.set(host, new Set())
    }
    cancel = options.clock.after(count < START_COUNT ? START_INTERVAL_MS : IDLE_INTERVAL_MS, announce)
  }

  const openOn = (host: string): void => {
    const failed = (cause: unknown): void => {
      if (sockets.get(host) !== socket) return
      sockets.delete(host)
      options.log.debug('no multicast on this network', { host, error: messageOf(cause) })
      socket.close()
    }
    const socket = options.multicast.open(host, { received: bytes => receive(bytes, host), failed })
    sockets.set(host, socket)
  }

  announce()
  return {
    stop() {
      if (isStopped) return
      isStopped = true
      cancel()
      for (const socket of sockets.values()) socket.close()
      sockets.clear()
    },
  }
}

type Announcement = { readonly cluster: string; readonly id: string; readonly addresses: readonly string[] }

const isAddress = (value: unknown): value is string =>
  typeof value === 'string' && /^[^\s]{1,255}:\d{1,5}$/.test(value)

const parseAnnouncement = (bytes: Uint8Array): Announcement | null => {
  if (bytes.length > ANNOUNCEMENT_BYTES_MAX) return null
  try {
    const { tutti, cluster, id, addresses } = JSON.parse(Buffer.from(bytes).toString('utf8')) as Record<
      string,
      unknown
    >
    if (tutti !== 1 || typeof cluster !== 'string' || typeof id !== 'string' || !Array.isArray(addresses))
      return null
    return addresses.length <= ANNOUNCED_MAX && addresses.every(isAddress) ? { cluster, id, addresses } : null
  } catch {
    return null
  }
}
