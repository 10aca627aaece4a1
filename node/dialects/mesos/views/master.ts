/** Renders a node as a Mesos master. Pure. */
import type { Node, State } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { MESOS_VERSION } from '../messages/messages.ts'
import { addressOf, pidOf, portOf } from './agents.ts'

export const versionInfo = (): JsonMap => ({ version: MESOS_VERSION })

/** Packs an IPv4 address into an integer as Mesos does, with the first byte lowest. Returns 0 for any other address. */
const packIp = (address: string): number => {
  const bytes = address.split('.').map(Number)
  const isIp = bytes.length === 4 && bytes.every(byte => byte >= 0 && byte <= 255)
  return isIp ? bytes.reduce((sum, byte, at) => sum + byte * 256 ** at, 0) : 0
}

export const masterInfo = (node: Node): JsonMap => ({
  id: node.id,
  ip: packIp(node.address),
  port: portOf(node),
  pid: pidOf('master', node),
  hostname: node.address,
  version: MESOS_VERSION,
  address: addressOf(node),
  capabilities: [{ type: 'AGENT_UPDATE' }, { type: 'AGENT_DRAINING' }],
})

export const ownRow = ({ gateway, node }: Pick<DialectDeps, 'gateway' | 'node'>): Node =>
  gateway.state().nodes.get(node.id as Node['id'])!

/** Returns the leader's node, or null if this node knows of no leader. */
export const leaderRow = ({ gateway }: Pick<DialectDeps, 'gateway'>): Node | null => {
  const { leader } = gateway.status()
  return leader === null ? null : (gateway.state().nodes.get(leader as string as Node['id']) ?? null)
}

/** Returns the master flags that tools display, limited to those with an equivalent in Tutti. */
export const flagsOf = (state: State, node: Node): Readonly<Record<string, string>> => ({
  allocator: 'HierarchicalDRF',
  authenticate_http_readonly: 'true',
  authenticate_http_readwrite: 'true',
  cluster: state.cluster?.name ?? '',
  hostname: node.address,
  ip: node.address,
  port: String(portOf(node)),
  registry: 'replicated_log',
})
