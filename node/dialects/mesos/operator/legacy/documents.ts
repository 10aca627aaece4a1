/**
 * Renders agents, frameworks and tasks for the legacy (pre-v1) endpoints, where ids are plain strings and resources are
 * summed by name. Pure.
 */
import { type Node, reservationsOf, type State } from '../../../../../scheduler/index.ts'
import { type Json, type JsonMap, mapOf, mapsOf, omitEmpty } from '../../../../api/manifests/json.ts'
import { MESOS_VERSION } from '../../messages/messages.ts'
import { hasCapability, rolesOf } from '../../model/frameworks.ts'
import { resourceOf } from '../../model/reservations.ts'
import { entriesOn } from '../../reservations/offered.ts'
import { attributesOf, isActive, offeredOn, pidOf, portOf, totalOf, usedOn } from '../../views/agents.ts'
import type { ClusterView } from '../../views/cluster.ts'
import type { FrameworkView, TaskView } from '../../views/framework.ts'
import { viewOffer } from '../../views/offers.ts'
import { offeredBy, resourcesOf, sumByName, sumOf } from '../../views/resources.ts'
import { allocatedTo, executorsOf, groupTasks } from '../state.ts'

const SECOND = 1_000

const labelsOf = (value: unknown): readonly JsonMap[] => mapsOf(mapOf(value).labels)

const statusOf = ({ state, timestamp, healthy, labels, container_status }: JsonMap): JsonMap => ({
  state: state ?? '',
  timestamp: timestamp ?? 0,
  ...(healthy === undefined ? {} : { healthy }),
  ...omitEmpty<Json>({ labels: labelsOf(labels), container_status: container_status ?? null }),
})

/** Always includes the list of ports, because known tools read it without checking that it exists. */
const discoveryOf = (discovery: Json | undefined): JsonMap =>
  discovery === undefined ? {} : { discovery: { ports: { ports: [] }, ...mapOf(discovery) } }

export const taskDocument = ({ framework, id, info, statuses, state, agent }: TaskView): JsonMap => {
  const [first] = resourcesOf(info)
  return {
    id,
    name: String(info.name ?? id),
    framework_id: framework,
    executor_id: String(mapOf(mapOf(info.executor).executor_id).value ?? ''),
    slave_id: agent,
    state,
    resources: sumByName(resourcesOf(info)),
    role: String(mapOf(first?.allocation_info).role ?? '*'),
    statuses: statuses.map(statusOf),
    ...omitEmpty<Json>({ labels: labelsOf(info.labels), container: info.container ?? null }),
    ...discoveryOf(info.discovery),
  }
}

/** Renders only the fields that `/state-summary` has. */
export const frameworkSummary = (framework: FrameworkView): JsonMap => {
  const { id, info, isConnected } = framework
  return {
    id,
    name: String(info.name ?? id),
    used_resources: sumByName(allocatedTo(framework)),
    offered_resources: sumByName(offeredBy(framework.offers)),
    capabilities: mapsOf(info.capabilities).map(({ type }) => type ?? ''),
    hostname: String(info.hostname ?? ''),
    webui_url: String(info.webui_url ?? ''),
    active: isConnected,
    connected: isConnected,
    recovered: false,
  }
}

export const frameworkDocument = ({ state }: ClusterView, framework: FrameworkView): JsonMap => {
  const { info, tasks, offers, registeredAtMs } = framework
  const roles = rolesOf(info)
  return {
    ...frameworkSummary(framework),
    user: String(info.user ?? ''),
    failover_timeout: Number(info.failover_timeout ?? 0),
    checkpoint: info.checkpoint === true,
    registered_time: registeredAtMs / SECOND,
    unregistered_time: 0,
    ...(info.principal === undefined ? {} : { principal: info.principal }),
    resources: sumByName([...allocatedTo(framework), ...offeredBy(offers)]),
    ...(hasCapability(info, 'MULTI_ROLE') ? { roles } : { role: roles[0]! }),
    ...groupTasks(tasks, taskDocument),
    offers: offers
      .filter(({ node }) => state.nodes.has(node))
      .map(offer => offerDocument(viewOffer(state, offer))),
    executors: executorsOf(framework).map(({ executor_info, agent_id }) => ({
      ...executorDocument(mapOf(executor_info)),
      slave_id: String(mapOf(agent_id).value),
    })),
    ...omitEmpty<Json>({ labels: labelsOf(info.labels) }),
  }
}

const offerDocument = ({ id, framework_id, agent_id, resources }: JsonMap): JsonMap => ({
  id: String(mapOf(id).value),
  framework_id: String(mapOf(framework_id).value),
  slave_id: String(mapOf(agent_id).value),
  resources: sumByName(mapsOf(resources)),
})

const executorDocument = (info: JsonMap): JsonMap => ({
  executor_id: String(mapOf(info.executor_id).value ?? ''),
  name: String(info.name ?? ''),
  framework_id: String(mapOf(info.framework_id).value ?? ''),
  command: mapOf(info.command),
  resources: sumByName(resourcesOf(info)),
})

/** Returns the node's reserved resources by role. */
const reservedOf = (state: State, { id }: Node): readonly (readonly [string, readonly JsonMap[]])[] =>
  [...Map.groupBy(entriesOn(state, id), ({ role }) => role)].map(([role, entries]) => [
    role,
    entries.map(entry => resourceOf(entry, false)),
  ])

const unreservedOf = (state: State, node: Node): readonly JsonMap[] => {
  const { cpuMillis, memoryBytes } = sumOf(reservationsOf(state).get(node.id)?.parts ?? [])
  const { capacity } = node
  return totalOf({
    ...node,
    capacity: { cpuMillis: capacity.cpuMillis - cpuMillis, memoryBytes: capacity.memoryBytes - memoryBytes },
  })
}

export const agentDocument = (view: ClusterView, node: Node): JsonMap => ({
  id: node.id,
  hostname: node.address,
  port: portOf(node),
  attributes: attributesOf(node),
  pid: pidOf('slave(1)', node),
  registered_time: (node.joinedAtMs ?? 0) / SECOND,
  resources: sumByName(totalOf(node)),
  used_resources: sumByName(usedOn(view.state, node)),
  offered_resources: sumByName(offeredOn(view, node)),
  reserved_resources: Object.fromEntries(
    reservedOf(view.state, node).map(([role, resources]) => [role, sumByName(resources)]),
  ),
  unreserved_resources: sumByName(unreservedOf(view.state, node)),
  active: node.state === 'alive',
  deactivated: !isActive(node),
  version: MESOS_VERSION,
  capabilities: [],
})

/** Adds the unsummed resource lists (`*_full`) that `/slaves` has. */
export const agentInFull = (view: ClusterView, node: Node): JsonMap => ({
  ...agentDocument(view, node),
  reserved_resources_full: Object.fromEntries(reservedOf(view.state, node)),
  unreserved_resources_full: unreservedOf(view.state, node),
  used_resources_full: usedOn(view.state, node),
  offered_resources_full: offeredOn(view, node),
})
