/** Allocates and validates node ports: the ports that a service opens on every node. */

import { isEnded } from '../../model/lifecycle.ts'
import type { Pod } from '../../model/pod.ts'
import type { ServiceSpec } from '../../model/service.ts'
import { hashText } from '../../primitives/hash.ts'
import { NODE_PORTS, publishedBy, publishedPorts, type Served } from '../../rules/network/node-ports.ts'
import { portKey } from '../../rules/nodes/capacity.ts'
import type { Refusal } from '../../state/commands.ts'
import { slotKey, type Tables } from '../../state/tables.ts'
import { refuse } from '../step.ts'

export type Allocation = {
  /** The key of the row that defines the service, such as `workload/web` or `service/web`. */
  readonly key: string
  readonly name: string
  readonly spec: ServiceSpec
  readonly before: Served | undefined
}

/** Returns the path of a service field, as it appears in validation errors. */
export const pathOf = (key: string, field: string): string =>
  key.startsWith('workload/') ? `service.${field}` : field

/** `chosen` holds the automatically allocated node ports, by port name. */
type Choice = { readonly chosen: ReadonlyMap<string, number> } | { readonly refusal: Refusal }

export const chooseNodePorts = (tables: Tables, { key, name, spec, before }: Allocation): Choice => {
  const previous = new Set(before === undefined ? [] : publishedBy(before))
  // Computed lazily, because it scans all pods, and most writes open no new port.
  let owners: ReturnType<typeof portOwners> | null = null
  const findConflict = (port: string): string | undefined => {
    if (previous.has(port)) return undefined
    owners ??= portOwners(tables, key)
    const owner = owners.get(port)
    if (typeof owner !== 'object') return owner
    const node = tables.nodes.get(owner.node)!.name
    return `port ${port} belongs to ${slotKey(owner.workload, owner.slot)} on node ${node}`
  }
  const chosen = new Map<string, number>()
  const own = new Set(publishedBy({ spec }))
  for (const [number, port] of (spec.ports ?? []).entries()) {
    if (port.nodePort === undefined) continue
    const keyOf = (host: number): string => portKey({ host, protocol: port.protocol })
    const isFree = (host: number): boolean => !own.has(keyOf(host)) && findConflict(keyOf(host)) === undefined
    const current = before?.assigned?.nodePorts?.[port.name]
    // The search start does not depend on the protocol, so TCP and UDP ports with the same number usually get the same
    // node port.
    const host =
      port.nodePort ??
      (current !== undefined && isFree(current) ? current : freePort(`${name}:${port.port}`, isFree))
    const { first, last } = NODE_PORTS
    const problem = host === null ? `all ports from ${first} to ${last} are taken` : findConflict(keyOf(host))
    if (host === null || problem !== undefined) {
      const path = pathOf(key, `ports[${number}].nodePort`)
      return { refusal: refuse('E_INVALID', `${path}: ${problem}`, { path }) }
    }
    if (port.nodePort !== null) continue
    own.add(keyOf(host))
    chosen.set(port.name, host)
  }
  return { chosen }
}

const freePort = (name: string, isFree: (port: number) => boolean): number | null => {
  const size = NODE_PORTS.last - NODE_PORTS.first + 1
  const start = hashText(name, 0) % size
  for (let step = 0; step < size; step++) {
    const port = NODE_PORTS.first + ((start + step) % size)
    if (isFree(port)) return port
  }
  return null
}

/**
 * Maps each port in use, such as `8080/tcp`, to the pod that holds it or to an error message. `key` is the service's
 * own row, which is excluded.
 */
const portOwners = (tables: Tables, key: string): ReadonlyMap<string, Pod | string> => {
  const owners = new Map<string, Pod | string>()
  const own = key.startsWith('workload/') ? key.slice('workload/'.length) : null
  for (const pod of tables.pods.values()) {
    // The workload's own pods may hold the port until a rollout replaces them.
    if (isEnded(pod.state) || pod.workload === own) continue
    for (const port of pod.ports) owners.set(portKey(port), pod)
  }
  for (const { state, name, peerAddress, apiAddress } of tables.nodes.values()) {
    if (state === 'left') continue
    // UDP is reserved too, because the overlay network sends pod traffic between nodes over UDP.
    for (const address of [peerAddress, apiAddress ?? peerAddress])
      for (const protocol of ['tcp', 'udp'] as const) {
        const port = portKey({ host: Number(address.slice(address.lastIndexOf(':') + 1)), protocol })
        owners.set(port, `port ${port} is in use by node ${name} itself`)
      }
  }
  for (const [port, service] of publishedPorts(tables, key))
    owners.set(port, `port ${port} leads to service ${service} on every node`)
  return owners
}
