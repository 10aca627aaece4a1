/**
 * Reconciles this node's end of the VXLAN overlay network with the cluster's members: the interface itself, and the
 * routes, neighbour entries and routing rules for each peer.
 */
import { join } from 'node:path'
import { subnetOf } from '../../../scheduler/index.ts'
import { Failure } from '../../diagnostics/errors.ts'
import { writeDurably } from '../../files/atomic-write.ts'
import type { NetworkNode, NetworkView } from '../view.ts'
import { macOf, TUNNEL, TUNNEL_BYTES, TUNNEL_ID, WIREGUARD, WIREGUARD_BYTES } from './names.ts'
import { batchOf } from './pod-lines.ts'
import { hasLink, readRoutes, writeSysctl } from './proc.ts'
import type { RunProgram } from './programs.ts'
import { readRules } from './router.ts'
import {
  addRuleLine,
  FIRST_RULE,
  type Lines,
  makeTunnelLine,
  ownLines,
  ownRules,
  partNames,
  peerLines,
  peersOf,
  portOf,
  removePeerLines,
  ruleOf,
  wireguardConfig,
  wireguardLines,
} from './tunnel-lines.ts'

export type Tunnel = {
  /**
   * Resolves with true if it ran the full setup instead of an incremental update. Throws Failure. If a command for
   * links or routes failed, the next call runs the full setup.
   */
  update(view: NetworkView, options: { readonly hasDrift: boolean }): Promise<boolean>
  /** The objects that the tunnel has created, named as in `inventory.ts`, for the drift check. */
  parts(): readonly string[]
}

type Applied = {
  readonly self: NetworkNode
  readonly peers: ReadonlyMap<number, NetworkNode>
  readonly parts: readonly string[]
}

type Link = {
  readonly ifname?: string
  readonly address?: string
  readonly mtu?: number
  readonly linkinfo?: { readonly info_data?: { readonly id?: number; readonly port?: number } }
}

export type TunnelParts = {
  readonly run: RunProgram
  /** The MTU of the interface that connects to other machines. */
  readonly uplinkMtu: number
  /** Null if this machine has no WireGuard. */
  readonly privateKey: string | null
  /** A private directory for WireGuard's configuration, which contains the key. */
  readonly directory: string
}

const WIREGUARD_FILE = 'wireguard.conf'

/** The MTU of pod interfaces. */
export const mtuOf = ({ ranges }: Pick<NetworkView, 'ranges'>, uplinkMtu: number): number =>
  uplinkMtu - TUNNEL_BYTES - (ranges.isEncrypted === true ? WIREGUARD_BYTES : 0)

export const createTunnel = ({ run, uplinkMtu, privateKey, directory }: TunnelParts): Tunnel => {
  let applied: Applied | null = null

  const execute = async ({ ip, bridge }: Lines): Promise<void> => {
    if (ip.length > 0) await run('ip', ['-batch', '-'], batchOf(ip))
    if (bridge.length > 0) await run('bridge', ['-batch', '-'], batchOf(bridge))
  }
  /** Ignores errors, because the objects may be gone already. */
  const remove = async ({ ip, bridge }: Lines): Promise<void> => {
    if (ip.length > 0) await run('ip', ['-force', '-batch', '-'], batchOf(ip)).catch(() => undefined)
    if (bridge.length > 0)
      await run('bridge', ['-force', '-batch', '-'], batchOf(bridge)).catch(() => undefined)
  }

  /** The full setup. Adopts what a previous run of the daemon has left, so that existing connections survive. */
  const start = async (view: NetworkView, peers: readonly NetworkNode[]): Promise<void> => {
    const { ranges, self } = view
    const links = JSON.parse((await run('ip', ['-j', '-d', 'link', 'show'])) || '[]') as readonly Link[]
    const link = links.find(({ ifname }) => ifname === TUNNEL)
    const { id, port } = link?.linkinfo?.info_data ?? {}
    const isOurs = link?.address === macOf(self.number) && id === TUNNEL_ID && port === portOf(view)
    if (link !== undefined && !isOurs) rejectIfUsed(self)
    const mtu = mtuOf(view, uplinkMtu)
    const existing = await readRules(run)
    const desired = new Map([...ownRules(view), ...peers.map(ruleOf)])
    const stale = existing.filter(priority => priority >= FIRST_RULE && !desired.has(priority))
    const staleLines = stale.map(priority => {
      const number = priority - FIRST_RULE
      return removePeerLines({ number, subnet: subnetOf(ranges, number) })
    })
    await remove(joined(staleLines))
    const has = new Set(existing)
    await execute({
      ip: [
        ...(link !== undefined && !isOurs ? [`link del ${TUNNEL}`] : []),
        ...(isOurs ? [`link set ${TUNNEL} mtu ${mtu}`] : [makeTunnelLine(view, mtu)]),
        ...ownLines(view),
        ...[...desired].filter(([priority]) => !has.has(priority)).map(addRuleLine),
      ],
      bridge: [],
    })
    writeSysctl(`net/ipv6/conf/${TUNNEL}/disable_ipv6`, '1')
    // Loose reverse-path filtering: replies to external clients arrive through the tunnel, although the route to those
    // clients uses another interface.
    writeSysctl(`net/ipv4/conf/${TUNNEL}/rp_filter`, '2')
    await execute(joined(peers.map(peer => peerLines(view, peer))))
  }

  const change = async (
    view: NetworkView,
    previous: ReadonlyMap<number, NetworkNode>,
    peers: readonly NetworkNode[],
  ) => {
    const numbers = new Set(peers.map(({ number }) => number))
    await remove(
      joined([...previous.values()].filter(({ number }) => !numbers.has(number)).map(removePeerLines)),
    )
    const added = peers.filter(({ number }) => !previous.has(number))
    const changed = peers.filter(peer => !hasSameEnd(peer, previous.get(peer.number)))
    await execute({ ip: added.map(ruleOf).map(addRuleLine), bridge: [] })
    await execute(joined(changed.map(peer => peerLines(view, peer))))
  }

  /** Sets up WireGuard, which carries the VXLAN traffic, if the cluster is encrypted. */
  const encrypt = async (view: NetworkView, peers: readonly NetworkNode[]): Promise<void> => {
    if (view.ranges.isEncrypted !== true) return
    if (privateKey === null)
      throw new Failure('E_RUNTIME_UNAVAILABLE', {
        message: 'this cluster encrypts pod traffic, and this machine has no WireGuard',
        try: 'install wireguard-tools, then start the node again',
      })
    const hasChanged =
      applied === null ||
      applied.peers.size !== peers.length ||
      peers.some(peer => !hasSameEnd(peer, applied?.peers.get(peer.number)))
    if (!hasChanged && hasLink(WIREGUARD)) return
    if (!hasLink(WIREGUARD)) await run('ip', ['link', 'add', WIREGUARD, 'type', 'wireguard'])
    await writeDurably(directory, WIREGUARD_FILE, wireguardConfig(view, privateKey))
    await run('wg', ['syncconf', WIREGUARD, join(directory, WIREGUARD_FILE)])
    await run('ip', ['-batch', '-'], batchOf(wireguardLines(view, uplinkMtu - WIREGUARD_BYTES)))
  }

  return {
    async update(view, { hasDrift }) {
      const { self } = view
      const peers = peersOf(view)
      if (hasDrift) applied = null
      await encrypt(view, peers)
      const previous = applied
      applied = null
      const isNew = previous === null || previous.self.gateway !== self.gateway
      if (isNew) await start(view, peers)
      else await change(view, previous.peers, peers)
      const byNumber = new Map(peers.map(peer => [peer.number, peer]))
      applied = { self, peers: byNumber, parts: partNames(view, peers) }
      return isNew
    },
    parts: () => applied?.parts ?? [],
  }
}

/**
 * Throws if pods of another node still run on this machine after that node's daemon has exited. Replacing the tunnel
 * would disconnect them.
 */
const rejectIfUsed = ({ subnet }: NetworkNode): void => {
  const prefix = subnet.replace('0/24', '')
  const used = readRoutes().find(
    ({ link, address, bits }) => bits === 32 && link.startsWith('tutti') && !address.startsWith(prefix),
  )
  if (used === undefined) return
  throw new Failure('E_CONFLICT', {
    message: 'pods of another node use the network of this machine',
    why: `one has the address ${used.address}`,
    try: 'let that node leave, or remove its containers: they have the label tutti.node',
  })
}

const hasSameEnd = (a: NetworkNode, b: NetworkNode | undefined): boolean =>
  a.address === b?.address && a.network?.encryptionKey === b.network?.encryptionKey

const joined = (lines: readonly Lines[]): Lines => ({
  ip: lines.flatMap(({ ip }) => ip),
  bridge: lines.flatMap(({ bridge }) => bridge),
})
