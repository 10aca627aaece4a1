/** Renders Tutti's nodes as Mesos agents. Pure. */
import { DEFAULT_TENANT, type Node, podsOfNode, type State, tenantOf } from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { MESOS_VERSION } from '../messages/messages.ts'
import type { ClusterView } from './cluster.ts'
import { listOf, offeredBy, portsOfAgent, sumOf } from './resources.ts'

export type AgentsView = Pick<ClusterView, 'state' | 'frameworks'>

const NANOS_PER_MS = 1_000_000

export const timeOf = (atMs: number): JsonMap => ({ nanoseconds: atMs * NANOS_PER_MS })

/** Returns the Mesos role of a fair-sharing tenant. The default tenant is Mesos' default role, `*`. */
export const roleOfTenant = (tenant: string): string => (tenant === DEFAULT_TENANT ? '*' : tenant)

/**
 * Returns the resources that all pods on the node use, by role. Pods that no framework launched have the role of their
 * namespace.
 */
export const usedOn = (state: State, { id }: Node): readonly JsonMap[] => {
  const roles = Map.groupBy(podsOfNode(state, id), pod => roleOfTenant(tenantOf(state, pod.workload)))
  return [...roles].flatMap(([role, pods]) => listOf(sumOf(pods.map(({ resources }) => resources)), role))
}

export const totalOf = ({ capacity }: Node): readonly JsonMap[] => [...listOf(capacity), portsOfAgent()]

/** Whether the node's resources are offered to frameworks. */
export const isActive = ({ state, schedulable, cordoned }: Node): boolean =>
  state === 'alive' && schedulable && cordoned !== true

/** Returns the node's API port, which serves as both master port and agent port. */
export const portOf = ({ apiAddress }: Pick<Node, 'apiAddress'>): number =>
  Number(/:(\d+)$/.exec(apiAddress ?? '')?.[1] ?? 0)

export const addressOf = (node: Node): JsonMap => ({
  hostname: node.address,
  ip: node.address,
  port: portOf(node),
})

export const pidOf = (program: 'master' | 'slave(1)', node: Node): string =>
  `${program}@${node.address.includes(':') ? `[${node.address}]` : node.address}:${portOf(node)}`

export const attributesOf = ({ name, labels }: Node): Readonly<Record<string, string>> => ({
  name,
  ...labels,
})

export const viewAttributes = (node: Node): readonly JsonMap[] =>
  Object.entries(attributesOf(node)).map(([name, value]) => ({ name, type: 'TEXT', text: { value } }))

export const agentInfo = (node: Node): JsonMap => ({
  id: { value: node.id },
  hostname: node.address,
  port: portOf(node),
  resources: totalOf(node),
  attributes: viewAttributes(node),
})

const drainOf = (node: Node, state: State): JsonMap =>
  node.schedulable
    ? {}
    : {
        drain_info: {
          state: podsOfNode(state, node.id).length > 0 ? 'DRAINING' : 'DRAINED',
          config: { mark_gone: false },
        },
      }

/** Returns the resources of the node that are in outstanding offers, by role. */
export const offeredOn = ({ frameworks }: AgentsView, { id }: Node): readonly JsonMap[] =>
  offeredBy(frameworks.flatMap(({ offers }) => offers).filter(({ node }) => node === id))

export const viewAgent = (view: AgentsView, node: Node): JsonMap => ({
  agent_info: agentInfo(node),
  active: node.state === 'alive',
  deactivated: !isActive(node),
  version: MESOS_VERSION,
  pid: pidOf('slave(1)', node),
  registered_time: timeOf(node.joinedAtMs ?? 0),
  total_resources: totalOf(node),
  allocated_resources: usedOn(view.state, node),
  offered_resources: offeredOn(view, node),
  ...drainOf(node, view.state),
})
