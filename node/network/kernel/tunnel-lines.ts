/**
 * Generates the `ip -batch` and `bridge -batch` commands for the VXLAN overlay network, and the WireGuard configuration
 * if the overlay is encrypted. Pure.
 */
import { isIPv4 } from 'node:net'
import { nodeNumberMax } from '../../../scheduler/index.ts'
import type { NetworkNode, NetworkView } from '../view.ts'
import { addressName, routeName, ruleName } from './inventory.ts'
import {
  INNER_PORT,
  MARK_MASK,
  macOf,
  markOf,
  ROUTE_PROTOCOL,
  TUNNEL,
  TUNNEL_ID,
  WIREGUARD,
} from './names.ts'

export type Lines = { readonly ip: readonly string[]; readonly bridge: readonly string[] }

/**
 * The priority of the first routing rule. One rule per node follows, and then a last rule, to which the first one jumps
 * for unmarked packets.
 */
export const FIRST_RULE = 7700
/**
 * Each peer has a routing table with a default route to that peer. The table's ID is this number plus the peer's node
 * number.
 */
export const FIRST_TABLE = 77_000

type Ranges = Pick<NetworkView, 'ranges'>

/**
 * Keeps the last rule before the rule of the main table (priority 32766). Otherwise the jump would skip all of the
 * host's routes.
 */
const NODES_MAX = 25_000

export const lastRuleOf = ({ ranges }: Ranges): number =>
  FIRST_RULE + Math.min(NODES_MAX, nodeNumberMax(ranges)) + 1

export const addRuleLine = ([priority, rule]: readonly [number, string]): string =>
  `rule add pref ${priority} ${rule} protocol ${ROUTE_PROTOCOL}`

export const portOf = ({ ranges }: Ranges): number => (ranges.isEncrypted === true ? INNER_PORT : TUNNEL_ID)

export const makeTunnelLine = (view: Pick<NetworkView, 'ranges' | 'self'>, mtu: number): string =>
  `link add ${TUNNEL} address ${macOf(view.self.number)} mtu ${mtu} type vxlan id ${TUNNEL_ID} dstport ${portOf(view)} nolearning`

/** This node's own address and routes. Idempotent. */
export const ownLines = ({ ranges, self }: Pick<NetworkView, 'ranges' | 'self'>): readonly string[] => [
  `addr replace ${self.gateway}/32 dev ${TUNNEL}`,
  `link set ${TUNNEL} up`,
  // Without `src`, the node's own connections to a service would have a source address that pods cannot reply to.
  `route replace local ${ranges.services} dev lo src ${self.gateway} proto ${ROUTE_PROTOCOL}`,
  // Catches packets for pods and nodes that no longer exist, which would otherwise leave by the default route.
  `route replace unreachable ${ranges.pods} proto ${ROUTE_PROTOCOL}`,
]

/** The first and last routing rules, by priority. They make unmarked packets skip the per-node rules. */
export const ownRules = (view: Ranges): ReadonlyMap<number, string> => {
  const last = lastRuleOf(view)
  return new Map([
    [FIRST_RULE, `fwmark 0/${MARK_MASK} goto ${last}`],
    [last, 'nop'],
  ])
}

export const ruleOf = ({
  number,
}: Pick<NetworkNode, 'number'>): readonly [priority: number, rule: string] => [
  FIRST_RULE + number,
  `fwmark ${markOf(number)}/${MARK_MASK} lookup ${FIRST_TABLE + number}`,
]

/** The forwarding entry, neighbour entry and routes for a peer, without its routing rule. Idempotent. */
export const peerLines = (view: Pick<NetworkView, 'ranges' | 'self'>, peer: NetworkNode): Lines => {
  const { self } = view
  const { number, gateway, subnet } = peer
  return {
    bridge: [`fdb replace ${macOf(number)} dev ${TUNNEL} dst ${tunnelEndOf(view, peer)}`],
    ip: [
      `neigh replace ${gateway} lladdr ${macOf(number)} dev ${TUNNEL} nud permanent`,
      `route replace ${subnet} via ${gateway} dev ${TUNNEL} onlink src ${self.gateway} proto ${ROUTE_PROTOCOL}`,
      `route replace default via ${gateway} dev ${TUNNEL} onlink table ${FIRST_TABLE + number} proto ${ROUTE_PROTOCOL}`,
    ],
  }
}

/** The addresses, routes and rules that these commands create, named as in `inventory.ts`, for the drift check. */
export const partNames = (
  view: Pick<NetworkView, 'ranges' | 'self'>,
  peers: readonly NetworkNode[],
): readonly string[] => {
  const { ranges, self } = view
  const inner = ranges.isEncrypted === true ? [addressName(WIREGUARD, tunnelEndOf(view, self))] : []
  return [
    addressName(TUNNEL, self.gateway),
    ...inner,
    routeName(ranges.services, 'local'),
    routeName(ranges.pods),
    ...[...ownRules(view).keys()].map(ruleName),
    ...peers.flatMap(peer => [
      ruleName(ruleOf(peer)[0]),
      routeName(peer.subnet),
      routeName('default', FIRST_TABLE + peer.number),
      ...(ranges.isEncrypted === true ? [routeName(tunnelEndOf(view, peer))] : []),
    ]),
  ]
}

/** Removes everything for a peer, including its routing rule. */
export const removePeerLines = ({ number, subnet }: Pick<NetworkNode, 'number' | 'subnet'>): Lines => ({
  bridge: [`fdb del ${macOf(number)} dev ${TUNNEL}`],
  ip: [
    `route del ${subnet} dev ${TUNNEL}`,
    `route del default table ${FIRST_TABLE + number}`,
    `neigh del ${subnet.replace('.0/24', '.1')} dev ${TUNNEL}`,
    // The rule is removed last, because a later start uses it to find the peer's leftovers.
    `rule del pref ${FIRST_RULE + number}`,
  ],
})

const WIREGUARD_KEY = /^[A-Za-z0-9+/]{43}=$/

/**
 * The other nodes that take part in the overlay. The remaining nodes use only host ports, which are reachable without a
 * tunnel. The Raft log does not validate what a node reports about itself, so its address and key are validated here,
 * before they reach nftables, iptables, `bridge` and WireGuard.
 */
export const peersOf = ({ ranges, others }: Pick<NetworkView, 'ranges' | 'others'>): readonly NetworkNode[] =>
  others.filter(
    ({ address, network }) =>
      network?.pods === 'addresses' &&
      isIPv4(address) &&
      (ranges.isEncrypted !== true || WIREGUARD_KEY.test(network.encryptionKey ?? '')),
  )

/**
 * A node's VXLAN endpoint address. With encryption, it is an address inside WireGuard: the network address of the
 * node's subnet, which no pod gets.
 */
export const tunnelEndOf = (
  { ranges }: Pick<NetworkView, 'ranges'>,
  { address, subnet }: NetworkNode,
): string => (ranges.isEncrypted === true ? subnet.replace('/24', '') : address)

type View = Pick<NetworkView, 'ranges' | 'self' | 'others'>

/** The address and routes of the WireGuard interface. Idempotent. */
export const wireguardLines = (view: View, mtu: number): readonly string[] => {
  const own = tunnelEndOf(view, view.self)
  return [
    `addr replace ${own}/32 dev ${WIREGUARD}`,
    `link set ${WIREGUARD} mtu ${mtu} up`,
    ...peersOf(view).map(
      peer =>
        `route replace ${tunnelEndOf(view, peer)}/32 dev ${WIREGUARD} src ${own} proto ${ROUTE_PROTOCOL}`,
    ),
  ]
}

/** The configuration for `wg syncconf`, which does not disturb the sessions of unchanged peers. */
export const wireguardConfig = (view: View, privateKey: string): string =>
  [
    `[Interface]\nPrivateKey = ${privateKey}\nListenPort = ${TUNNEL_ID}\n`,
    ...peersOf(view).map(peer => peerConfig(peer, tunnelEndOf(view, peer))),
  ].join('\n')

const peerConfig = ({ address, network }: NetworkNode, end: string): string =>
  `[Peer]\nPublicKey = ${network?.encryptionKey}\nEndpoint = ${address}:${TUNNEL_ID}\nAllowedIPs = ${end}/32\n`
