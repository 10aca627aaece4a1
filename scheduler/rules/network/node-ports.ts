/**
 * Node ports: ports that a service opens on every node, as with Kubernetes' NodePort. No other service and no pod can
 * use the same port.
 */

import type { AssignedService, ServicePort, ServiceSpec } from '../../model/service.ts'
import { SERVICE_KIND } from '../../objects/kinds.ts'
import type { State } from '../../state/state.ts'
import { portKey } from '../nodes/capacity.ts'

/** The range from which node ports are allocated, as in Kubernetes. */
export const NODE_PORTS = { first: 30_000, last: 32_767 } as const

/**
 * A service's spec with its allocated address and ports. Both are stored in a workload's row or in a service object.
 */
export type Served = { readonly spec: ServiceSpec; readonly assigned?: AssignedService | undefined }

/** Returns the explicit or allocated node port, or null if the service port has none. */
export const nodePortOf = ({ name, nodePort }: ServicePort, assigned?: AssignedService): number | null =>
  nodePort ?? assigned?.nodePorts?.[name] ?? null

/** Lists the node ports of a service, as keys such as `8080/tcp`. */
export const publishedBy = ({ spec, assigned }: Served): readonly string[] =>
  (spec.ports ?? []).flatMap(port => {
    const host = nodePortOf(port, assigned)
    return host === null ? [] : [portKey({ host, protocol: port.protocol })]
  })

type Rows = Pick<State, 'workloads' | 'objects'>

/** Yields every service that may have an address or ports, with the key of its row: `workload/web` or `service/web`. */
export const servedRows = function* (
  state: Rows,
): Iterable<readonly [key: string, Served & { readonly name: string }]> {
  for (const { spec, assigned } of state.workloads.values())
    if (spec.service) yield [`workload/${spec.name}`, { name: spec.name, spec: spec.service, assigned }]
  for (const { spec, assigned } of SERVICE_KIND.list(state))
    yield [`service/${spec.name}`, { name: spec.name, spec, assigned }]
}

/** Maps each node port, such as `8080/tcp`, to the name of its service. Skips the row with the key `except`. */
export const publishedPorts = (state: Rows, except?: string): ReadonlyMap<string, string> => {
  const names = new Map<string, string>()
  for (const [key, served] of servedRows(state))
    if (key !== except) for (const port of publishedBy(served)) names.set(port, served.name)
  return names
}
