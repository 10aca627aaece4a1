/** Chooses the virtual address of a service and its ports on the nodes. Both stay as long as the service does. */

import type { ClusterObject, ObjectSpec } from '../../model/object.ts'
import type { AssignedService } from '../../model/service.ts'
import type { Workload, WorkloadSpec } from '../../model/workload.ts'
import { SERVICE_KIND } from '../../objects/kinds.ts'
import { hashText } from '../../primitives/hash.ts'
import { servedRows } from '../../rules/network/node-ports.ts'
import { freeServiceAddress, isLoopback, validateServiceIp } from '../../rules/network/ranges.ts'
import type { Refusal } from '../../state/commands.ts'
import type { Tables } from '../../state/tables.ts'
import { refuse } from '../step.ts'
import { chooseNodePorts, pathOf, type Wanted } from './node-ports.ts'

/** `assigned` is for the row of the service. Absent: there was nothing to choose. */
export type Assignment = { readonly assigned?: AssignedService } | { readonly refusal: Refusal }

export const assignWorkload = (
  tables: Tables,
  { name, service }: WorkloadSpec,
  before: Workload | undefined,
): Assignment => {
  if (service === undefined) return {}
  if (tables.objects.has(`service/${name}`)) {
    const why = `service/${name} exists and has the name: leave this out, or remove that one`
    return { refusal: refuse('E_INVALID', `service: ${why}`, { path: 'service' }) }
  }
  const served = before?.spec.service && { spec: before.spec.service, assigned: before.assigned }
  return assign(tables, { key: `workload/${name}`, name, spec: service, before: served })
}

export const assignObject = (
  tables: Tables,
  spec: ObjectSpec,
  before: ClusterObject | undefined,
): Assignment => {
  if (spec.type !== 'service') return {}
  const { name } = spec
  // Each workload has a service by its name. A service object takes its place, unless that one has ports.
  if (tables.workloads.get(name)?.spec.service)
    return {
      refusal: refuse('E_INVALID', `name: workload ${name} has a service of its own by this name`, {
        path: 'name',
      }),
    }
  const local = (spec.externalEndpoints ?? []).findIndex(({ address }) => isLoopback(address))
  if (local >= 0 && ![...tables.nodes.values()].every(({ address }) => isLoopback(address))) {
    const path = `externalEndpoints[${local}].address`
    const { address } = spec.externalEndpoints![local]!
    const why = `${address} would be the node that forwards: give an address that all nodes reach`
    return { refusal: refuse('E_INVALID', `${path}: ${why}`, { path }) }
  }
  if (spec.externalName !== undefined) return {}
  const served =
    before?.spec.type === 'service' ? { spec: before.spec, assigned: before.assigned } : undefined
  return assign(tables, { key: `service/${name}`, name, spec, before: served })
}

/** Once the cluster has its ranges. */
export const assignAll = (tables: Tables): void => {
  for (const [name, workload] of [...tables.workloads]) {
    const service = assignWorkload(tables, workload.spec, workload)
    if ('assigned' in service) tables.workloads.set(name, { ...workload, ...service })
  }
  for (const object of SERVICE_KIND.list(tables)) {
    const service = assignObject(tables, object.spec, object)
    if ('assigned' in service)
      tables.objects.set(SERVICE_KIND.key(object.spec.name), { ...object, ...service })
  }
}

const assign = (tables: Tables, wanted: Wanted): Assignment => {
  const address = chooseAddress(tables, wanted)
  if (typeof address === 'object') return { refusal: address }
  const ports = chooseNodePorts(tables, wanted)
  if ('refusal' in ports) return ports
  const assigned = {
    ...(address === undefined ? {} : { address }),
    ...(ports.chosen.size > 0 ? { nodePorts: Object.fromEntries(ports.chosen) } : {}),
  }
  return Object.keys(assigned).length > 0 ? { assigned } : {}
}

/** Undefined: the service has none, or the cluster no ranges yet. */
const chooseAddress = (tables: Tables, { key, name, spec, before }: Wanted): string | undefined | Refusal => {
  const { address: asked, ports = [] } = spec
  if (asked === 'none' || ports.length === 0) return undefined
  const current = before?.assigned?.address
  if (current !== undefined && (asked ?? current) === current) return current
  const network = tables.cluster?.network
  if (network === undefined && asked === undefined) return undefined
  const taken = new Map<string, string>()
  for (const [other, row] of servedRows(tables))
    if (other !== key && row.assigned?.address !== undefined) taken.set(row.assigned.address, row.name)
  if (network !== undefined && asked === undefined)
    return freeServiceAddress(network, hashText(name, 0), taken) ?? undefined
  const path = pathOf(key, 'address')
  const owner = taken.get(asked!)
  const problem =
    network === undefined
      ? 'the cluster has no addresses for services yet'
      : owner === undefined
        ? validateServiceIp(network, asked!)
        : `${asked} is the address of service ${owner}`
  return problem === null ? asked : refuse('E_INVALID', `${path}: ${problem}`, { path })
}
