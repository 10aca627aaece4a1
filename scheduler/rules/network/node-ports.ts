/** Ports that services open on every node. No other service and no pod can have them. */

import type { AssignedService, ServicePort, ServiceSpec } from '../../model/service.ts'
import { SERVICE_KIND } from '../../objects/kinds.ts'
import type { State } from '../../state/state.ts'
import { portKey } from '../nodes/capacity.ts'

/** The cluster chooses from these, as Kubernetes does. */
export const NODE_PORTS = { first: 30_000, last: 32_767 } as const

/** What a service has, in the row of its workload or of its own. */
export type Served = { readonly spec: ServiceSpec; readonly assigned?: AssignedService | undefined }

/** Null: the port is not open on the nodes. */
export const nodePortOf = ({ name, nodePort }: ServicePort, assigned?: AssignedService): number | null =>
  nodePort ?? assigned?.nodePorts?.[name] ?? null

/** `8080/tcp`: the ports of the nodes that lead to the service. */
export const publishedBy = ({ spec, assigned }: Served): readonly string[] =>
  (spec.ports ?? []).flatMap(port => {
    const host = nodePortOf(port, assigned)
    return host === null ? [] : [portKey({ host, protocol: port.protocol })]
  })

type Rows = Pick<State, 'workloads' | 'objects'>

/** All services that may have an address or ports, by the keys of their rows: `workload/web`, `service/web`. */
export const servedRows = function* (
  state: Rows,
): Iterable<readonly [key: string, Served & { readonly name: string }]> {
  for (const { spec, assigned } of state.workloads.values())
    if (spec.service) yield [`workload/${spec.name}`, { name: spec.name, spec: spec.service, assigned }]
  for (const { spec, assigned } of SERVICE_KIND.list(state))
    yield [`service/${spec.name}`, { name: spec.name, spec, assigned }]
}

/** The name of the service that has a port on every node, by `8080/tcp`. */
export const publishedPorts = (state: Rows, except?: string): ReadonlyMap<string, string> => {
  const names = new Map<string, string>()
  for (const [key, served] of servedRows(state))
    if (key !== except) for (const port of publishedBy(served)) names.set(port, served.name)
  return names
}
