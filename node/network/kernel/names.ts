/** Names and numbers of what Tutti makes in a machine's network. They are the same on all nodes, and never change. */
import { hash } from 'node:crypto'

/** The end of the tunnels to all other nodes. */
export const TUNNEL = 'tuttivx'
/** Number of the VXLAN, and its UDP port. Peers use the same port for TCP. */
export const TUNNEL_ID = 7701
/** What IP, UDP, VXLAN and Ethernet add to each packet. */
export const TUNNEL_BYTES = 50

/** Carries the tunnels of a cluster that encrypts them. It takes their port, so that firewalls need no other rule. */
export const WIREGUARD = 'tuttiwg'
export const WIREGUARD_BYTES = 80
/** Of the VXLAN inside WireGuard. */
export const INNER_PORT = 7703

/** Marks all routes and routing rules of Tutti, so that they are found again. */
export const ROUTE_PROTOCOL = '77'

/** The host's end of each pod's link. There is only one host on a link, so all may have the same. */
export const POD_GATEWAY_MAC = '02:74:74:ff:ff:ff'

const NAME_DIGITS = 10

/** `tutti1a2b3c4d5e`: 15 characters at most. */
export const podLinkOf = (pod: string): string => `tutti${hash('sha256', pod).slice(0, NAME_DIGITS)}`

/** 96 bits, so that no tenant can find a text whose chain replaces that of another. Old kernels limit names to 31 characters. */
const CHAIN_DIGITS = 24

/** Users' text reaches the name of an nftables chain only as a hash. */
export const chainName = (prefix: 'svc' | 'policy', text: string): string =>
  `${prefix}-${hash('sha256', text).slice(0, CHAIN_DIGITS)}`

/** `02:74:74:00:01:02` of node 258. */
export const macOf = (node: number): string =>
  `02:74:74:00:${[node >> 8, node & 255].map(byte => byte.toString(16).padStart(2, '0')).join(':')}`

/** On packets and connections: the number of a node in the upper half. The lower one belongs to other programs. */
export const MARK_MASK = '0xffff0000'

export const markOf = (node: number): string => `0x${(node * 2 ** 16).toString(16).padStart(8, '0')}`
