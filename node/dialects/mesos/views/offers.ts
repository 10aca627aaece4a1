/** Renders Tutti's offers as Mesos `Offer` messages. */

import type { Node, Offer, Pod, State } from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { executorsOf, idOf, isLive } from '../model/executors.ts'
import { hasCapability } from '../model/frameworks.ts'
import { resourceOf } from '../model/reservations.ts'
import { freeDiskOf, offeredEntries } from '../reservations/offered.ts'
import { addressOf, viewAttributes } from './agents.ts'

const MIB = 1024 ** 2
/** Mesos' default port range. */
const [PORT_MIN, PORT_MAX] = [31_000, 32_000]

/**
 * Only multi-role frameworks get `allocation_info`. Other frameworks compare whole `Resource` messages, so the extra
 * field would prevent any match.
 */
const isMultiRole = (info: JsonMap): boolean => hasCapability(info, 'MULTI_ROLE') || Array.isArray(info.roles)

/** `info` is the `FrameworkInfo` of the recipient. It is absent when the offer is rendered for an operator. */
export const viewOffer = (state: State, offer: Offer, info?: JsonMap): JsonMap => {
  const node = state.nodes.get(offer.node) as Node
  const { reserved = { cpuMillis: 0, memoryBytes: 0 } } = offer
  const cpuMillis = offer.resources.cpuMillis - reserved.cpuMillis
  const memoryBytes = offer.resources.memoryBytes - reserved.memoryBytes
  const disk = freeDiskOf(state, node)
  const isRefined = info !== undefined && hasCapability(info, 'RESERVATION_REFINEMENT')
  const allocation = info === undefined || isMultiRole(info) ? { allocation_info: { role: offer.role } } : {}
  const unreserved = isRefined ? allocation : { role: '*', ...allocation }
  const scalar = (name: string, value: number): JsonMap => ({
    name,
    type: 'SCALAR',
    scalar: { value },
    ...unreserved,
  })
  return {
    id: { value: offer.id },
    framework_id: { value: offer.framework },
    agent_id: { value: node.id },
    hostname: node.address,
    // Clients take the address of their tasks from this URL.
    url: { scheme: 'https', address: addressOf(node), path: '/slave(1)' },
    ...allocation,
    resources: [
      ...(cpuMillis > 0 ? [scalar('cpus', cpuMillis / 1_000)] : []),
      ...(memoryBytes > 0 ? [scalar('mem', Math.floor(memoryBytes / MIB))] : []),
      ...(disk > 0 ? [scalar('disk', disk)] : []),
      { name: 'ports', type: 'RANGES', ranges: { range: freePorts(state, node) }, ...unreserved },
      ...offeredEntries(state, offer).map(entry => ({ ...resourceOf(entry, isRefined), ...allocation })),
    ],
    attributes: viewAttributes(node),
    executor_ids: executorsOf(state, offer.framework)
      .filter(({ name, row }) => row.agentId === node.id && isLive(state, name))
      .map(({ row }) => ({ value: idOf(row.info, 'executor_id') })),
  }
}

const freePorts = (state: State, { id }: Node): readonly JsonMap[] => {
  const pods = [...(state.podsByNode.get(id) ?? [])].map(pod => state.pods.get(pod) as Pod)
  const taken = new Set(pods.flatMap(({ ports }) => ports.map(({ host }) => host)))
  const ranges: { begin: number; end: number }[] = []
  for (let port = PORT_MIN; port <= PORT_MAX; port++) {
    if (taken.has(port)) continue
    const last = ranges.at(-1)
    if (last?.end === port - 1) last.end = port
    else ranges.push({ begin: port, end: port })
  }
  return ranges
}
