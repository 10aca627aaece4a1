/** The commands that give a pod its own address: a link without a bridge, whose ends know each other. Text for `ip -batch` and nft. Pure. */
import { POD_GATEWAY_MAC, ROUTE_PROTOCOL } from './names.ts'

export type PodLink = {
  /** Of the host's end. */
  readonly name: string
  readonly address: string
  readonly gateway: string
  readonly mtu: number
}

/** Throughout `ip`, a name with a slash is a path. */
export const makeLinkLines = ({ name, mtu }: PodLink, namespace: string): readonly string[] => [
  `link add ${name} address ${POD_GATEWAY_MAC} mtu ${mtu} type veth peer name eth0 mtu ${mtu} netns ${namespace}`,
]

export const hostLines = ({ name, address, gateway }: PodLink): readonly string[] => [
  `link set ${name} up`,
  `route replace ${address}/32 dev ${name} src ${gateway} proto ${ROUTE_PROTOCOL}`,
]

/** In the pod's namespace. They may be repeated. */
export const podLines = ({ address, gateway }: PodLink): readonly string[] => [
  'link set lo up',
  `addr replace ${address}/32 dev eth0`,
  'link set eth0 up',
  `neigh replace ${gateway} lladdr ${POD_GATEWAY_MAC} dev eth0 nud permanent`,
  `route replace ${gateway} dev eth0 scope link src ${address}`,
  `route replace default via ${gateway} dev eth0 src ${address}`,
]

/** Where Docker's embedded DNS server listens. Configurations of nginx and HAProxy name this address. */
const EMBEDDED_DNS = '127.0.0.11'

/** For nft in the pod's namespace, which needs `route_localnet`: forwards queries for the embedded DNS server to the node. It may be repeated. */
export const embeddedDnsRules = ({ address, gateway }: PodLink): string => `table ip tutti_dns
delete table ip tutti_dns
table ip tutti_dns {
  chain output {
    type nat hook output priority -100
    ip daddr ${EMBEDDED_DNS} meta l4proto { tcp, udp } th dport 53 dnat to ${gateway}
  }
  chain postrouting {
    type nat hook postrouting priority 100
    ip saddr 127.0.0.0/8 ip daddr ${gateway} snat to ${address}
  }
}
`

export const batchOf = (lines: readonly string[]): string => `${lines.join('\n')}\n`
