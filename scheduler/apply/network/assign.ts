/** Allocates a service's virtual IP address and node ports. Both remain stable for the service's lifetime. */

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
import { type Allocation, chooseNodePorts, pathOf } from './node-ports.ts'

/** `assigned` is the value to store in the service's row. It is absent if nothing had to be allocated. */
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
  // Every workload has an implicit service with its name. A service object overrides it, unless the workload declares
  // its own `service`.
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

/** Allocates for all existing services. It runs when the cluster first gets its CIDR ranges. */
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

const assign = (tables: Tables, request: Allocation): Assignment => {
  const address = chooseAddress(tables, request)
  if (typeof address === 'object') return { refusal: address }
  const ports = chooseNodePorts(tables, request)
  if ('refusal' in ports) return ports
  const assigned = {
    ...(address === undefined ? {} : { address }),
    ...(ports.chosen.size > 0 ? { nodePorts: Object.fromEntries(ports.chosen) } : {}),
  }
  return Object.keys(assigned).length > 0 ? { assigned } : {}
}

/** Returns undefined if the service needs no address, or if the cluster has no CIDR ranges yet. */
const chooseAddress = (
  tables: Tables,
  { key, name, spec, before }: Allocation,
): string | undefined | Refusal => {
  const { address: requested, ports = [] } = spec
  if (requested === 'none' || ports.length === 0) return undefined
  const current = before?.assigned?.address
  if (current !== undefined && (requested ?? current) === current) return current
  const network = tables.cluster?.network
  if (network === undefined && requested === undefined) return undefined
  const taken = new Map<string, string>()
  for (const [other, row] of servedRows(tables))
    if (other !== key && row.assigned?.address !== undefined) taken.set(row.assigned.address, row.name)
  if (network !== undefined && requested === undefined)
    return freeServiceAddress(network, hashText(name, 0), taken) ?? undefined
  const path = pathOf(key, 'address')
  const owner = taken.get(requested!)
  const problem =
    network === undefined
      ? 'the cluster has no addresses for services yet'
      : owner === undefined
        ? validateServiceIp(network, requested!)
        : `${requested} is the address of service ${owner}`
  return problem === null ? requested : refuse('E_INVALID', `${path}: ${problem}`, { path })
}
