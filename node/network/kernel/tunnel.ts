/** Keeps this node's end of the tunnels in line with the members: the link itself, routes, neighbours and rules for each of them. */
import { join } from 'node:path'
import { subnetOf } from '../../../scheduler/index.ts'
import { Failure } from '../../diagnostics/errors.ts'
import { writeDurably } from '../../files/atomic-write.ts'
import type { NetworkNode, NetworkView } from '../view.ts'
import { macOf, TUNNEL, TUNNEL_BYTES, TUNNEL_ID, WIREGUARD, WIREGUARD_BYTES } from './names.ts'
import { batchOf } from './pod-lines.ts'
import { hasLink, readRoutes, writeSetting } from './proc.ts'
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
  /** True: it began anew. Throws Failure, and the next call begins anew. */
  update(view: NetworkView, options: { readonly isDamaged: boolean }): Promise<boolean>
  /** What it has made, by the names in `present.ts`. */
  parts(): readonly string[]
}

type Done = {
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
  /** Of the link to other machines. */
  readonly uplinkMtu: number
  /** Null: this machine has no WireGuard. */
  readonly privateKey: string | null
  /** For WireGuard's configuration, which nobody else may read. */
  readonly directory: string
}

const WIREGUARD_FILE = 'wireguard.conf'

/** What the packets of pods may have. */
export const mtuOf = ({ ranges }: Pick<NetworkView, 'ranges'>, uplinkMtu: number): number =>
  uplinkMtu - TUNNEL_BYTES - (ranges.isEncrypted === true ? WIREGUARD_BYTES : 0)

export const createTunnel = ({ run, uplinkMtu, privateKey, directory }: TunnelParts): Tunnel => {
  let done: Done | null = null

  const execute = async ({ ip, bridge }: Lines): Promise<void> => {
    if (ip.length > 0) await run('ip', ['-batch', '-'], batchOf(ip))
    if (bridge.length > 0) await run('bridge', ['-batch', '-'], batchOf(bridge))
  }
  /** Whatever is not there need not be removed. */
  const remove = async ({ ip, bridge }: Lines): Promise<void> => {
    if (ip.length > 0) await run('ip', ['-force', '-batch', '-'], batchOf(ip)).catch(() => undefined)
    if (bridge.length > 0)
      await run('bridge', ['-force', '-batch', '-'], batchOf(bridge)).catch(() => undefined)
  }

  /** Whatever a former run of the program has left is taken over, so that its connections go on. */
  const start = async (view: NetworkView, peers: readonly NetworkNode[]): Promise<void> => {
    const { ranges, self } = view
    const links = JSON.parse((await run('ip', ['-j', '-d', 'link', 'show'])) || '[]') as readonly Link[]
    const link = links.find(({ ifname }) => ifname === TUNNEL)
    const { id, port } = link?.linkinfo?.info_data ?? {}
    const isOurs = link?.address === macOf(self.number) && id === TUNNEL_ID && port === portOf(view)
    if (link !== undefined && !isOurs) refuseIfUsed(self)
    const mtu = mtuOf(view, uplinkMtu)
    const present = await readRules(run)
    const wanted = new Map([...ownRules(view), ...peers.map(ruleOf)])
    const stale = present.filter(priority => priority >= FIRST_RULE && !wanted.has(priority))
    const staleLines = stale.map(priority => {
      const number = priority - FIRST_RULE
      return removePeerLines({ number, subnet: subnetOf(ranges, number) })
    })
    await remove(joined(staleLines))
    const has = new Set(present)
    await execute({
      ip: [
        ...(link !== undefined && !isOurs ? [`link del ${TUNNEL}`] : []),
        ...(isOurs ? [`link set ${TUNNEL} mtu ${mtu}`] : [makeTunnelLine(view, mtu)]),
        ...ownLines(view),
        ...[...wanted].filter(([priority]) => !has.has(priority)).map(addRuleLine),
      ],
      bridge: [],
    })
    writeSetting(`net/ipv6/conf/${TUNNEL}/disable_ipv6`, '1')
    // Replies to clients outside arrive here, though the way to them is another one.
    writeSetting(`net/ipv4/conf/${TUNNEL}/rp_filter`, '2')
    await execute(joined(peers.map(peer => peerLines(view, peer))))
  }

  const change = async (
    view: NetworkView,
    former: ReadonlyMap<number, NetworkNode>,
    peers: readonly NetworkNode[],
  ) => {
    const numbers = new Set(peers.map(({ number }) => number))
    await remove(
      joined([...former.values()].filter(({ number }) => !numbers.has(number)).map(removePeerLines)),
    )
    const added = peers.filter(({ number }) => !former.has(number))
    const changed = peers.filter(peer => !hasSameEnd(peer, former.get(peer.number)))
    await execute({ ip: added.map(ruleOf).map(addRuleLine), bridge: [] })
    await execute(joined(changed.map(peer => peerLines(view, peer))))
  }

  /** The tunnel itself goes through it. */
  const encrypt = async (view: NetworkView, peers: readonly NetworkNode[]): Promise<void> => {
    if (view.ranges.isEncrypted !== true) return
    if (privateKey === null)
      throw new Failure('E_RUNTIME_UNAVAILABLE', {
        message: 'this cluster encrypts what pods send, and this machine has no WireGuard',
        try: 'install wireguard-tools, then start the node again',
      })
    const hasChanged =
      done === null ||
      done.peers.size !== peers.length ||
      peers.some(peer => !hasSameEnd(peer, done?.peers.get(peer.number)))
    if (!hasChanged && hasLink(WIREGUARD)) return
    if (!hasLink(WIREGUARD)) await run('ip', ['link', 'add', WIREGUARD, 'type', 'wireguard'])
    await writeDurably(directory, WIREGUARD_FILE, wireguardConfig(view, privateKey))
    await run('wg', ['syncconf', WIREGUARD, join(directory, WIREGUARD_FILE)])
    await run('ip', ['-batch', '-'], batchOf(wireguardLines(view, uplinkMtu - WIREGUARD_BYTES)))
  }

  return {
    async update(view, { isDamaged }) {
      const { self } = view
      const peers = peersOf(view)
      if (isDamaged) done = null
      await encrypt(view, peers)
      const former = done
      done = null
      const isNew = former === null || former.self.gateway !== self.gateway
      if (isNew) await start(view, peers)
      else await change(view, former.peers, peers)
      const byNumber = new Map(peers.map(peer => [peer.number, peer]))
      done = { self, peers: byNumber, parts: partNames(view, peers) }
      return isNew
    },
    parts: () => done?.parts ?? [],
  }
}

/** The program of another node of this machine has ended, but its pods run on. This node's tunnel would cut them off. */
const refuseIfUsed = ({ subnet }: NetworkNode): void => {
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
