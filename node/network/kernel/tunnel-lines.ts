/** The commands that connect this node with the pods of all others, with WireGuard where they are encrypted. Text for `ip -batch` and `bridge -batch`. Pure. */
import { isIPv4 } from 'node:net'
import { nodeNumberMax } from '../../../scheduler/index.ts'
import type { NetworkNode, NetworkView } from '../view.ts'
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
import { addressName, routeName, ruleName } from './present.ts'

export type Lines = { readonly ip: readonly string[]; readonly bridge: readonly string[] }

/** Priorities of routing rules: this one, then one for each node, then a last one that ends the jump over them. */
export const FIRST_RULE = 7700
/** Each node has a routing table, which only leads to it: this number and its own. */
export const FIRST_TABLE = 77_000

type Ranges = Pick<NetworkView, 'ranges'>

/** Behind those of the machine (32766), a jump would pass over all its routes. */
const NODES_MAX = 25_000

export const lastRuleOf = ({ ranges }: Ranges): number =>
  FIRST_RULE + Math.min(NODES_MAX, nodeNumberMax(ranges)) + 1

export const addRuleLine = ([priority, rule]: readonly [number, string]): string =>
  `rule add pref ${priority} ${rule} protocol ${ROUTE_PROTOCOL}`

export const portOf = ({ ranges }: Ranges): number => (ranges.isEncrypted === true ? INNER_PORT : TUNNEL_ID)

export const makeTunnelLine = (view: Pick<NetworkView, 'ranges' | 'self'>, mtu: number): string =>
  `link add ${TUNNEL} address ${macOf(view.self.number)} mtu ${mtu} type vxlan id ${TUNNEL_ID} dstport ${portOf(view)} nolearning`

/** They may be repeated. */
export const ownLines = ({ ranges, self }: Pick<NetworkView, 'ranges' | 'self'>): readonly string[] => [
  `addr replace ${self.gateway}/32 dev ${TUNNEL}`,
  `link set ${TUNNEL} up`,
  // Without `src`, connections of the node to a service would have an address that no pod can answer.
  `route replace local ${ranges.services} dev lo src ${self.gateway} proto ${ROUTE_PROTOCOL}`,
  // Of pods and nodes that are gone. Their packets would leave by the default route.
  `route replace unreachable ${ranges.pods} proto ${ROUTE_PROTOCOL}`,
]

/** By priority: packets without a mark skip the rules of the nodes. */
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

/** All but its rule. They may be repeated. */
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

/** What the other lines lead to, by its names in `present.ts`. */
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

/** With its rule. */
export const removePeerLines = ({ number, subnet }: Pick<NetworkNode, 'number' | 'subnet'>): Lines => ({
  bridge: [`fdb del ${macOf(number)} dev ${TUNNEL}`],
  ip: [
    `route del ${subnet} dev ${TUNNEL}`,
    `route del default table ${FIRST_TABLE + number}`,
    `neigh del ${subnet.replace('.0/24', '.1')} dev ${TUNNEL}`,
    // Last: a later start finds by its rule what is left of a node.
    `rule del pref ${FIRST_RULE + number}`,
  ],
})

const WIREGUARD_KEY = /^[A-Za-z0-9+/]{43}=$/

/**
 * A node without a tunnel has only host ports, which all nodes reach without one. The log does not check what a node says about itself, so
 * this is where its address and key are validated for nftables, iptables, `bridge` and WireGuard.
 */
export const peersOf = ({ ranges, others }: Pick<NetworkView, 'ranges' | 'others'>): readonly NetworkNode[] =>
  others.filter(
    ({ address, network }) =>
      network?.pods === 'addresses' &&
      isIPv4(address) &&
      (ranges.isEncrypted !== true || WIREGUARD_KEY.test(network.encryptionKey ?? '')),
  )

/** An encrypted tunnel ends at an address inside WireGuard: the first one of the node's subnet, which no pod gets. */
export const tunnelEndOf = (
  { ranges }: Pick<NetworkView, 'ranges'>,
  { address, subnet }: NetworkNode,
): string => (ranges.isEncrypted === true ? subnet.replace('/24', '') : address)

type View = Pick<NetworkView, 'ranges' | 'self' | 'others'>

/** They may be repeated. */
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

/** For `wg syncconf`, which leaves connections to all other peers alone. */
export const wireguardConfig = (view: View, privateKey: string): string =>
  [
    `[Interface]\nPrivateKey = ${privateKey}\nListenPort = ${TUNNEL_ID}\n`,
    ...peersOf(view).map(peer => peerConfig(peer, tunnelEndOf(view, peer))),
  ].join('\n')

const peerConfig = ({ address, network }: NetworkNode, end: string): string =>
  `[Peer]\nPublicKey = ${network?.encryptionKey}\nEndpoint = ${address}:${TUNNEL_ID}\nAllowedIPs = ${end}/32\n`
