/** Chooses and checks the ports that a service opens on every node. */

import { isEnded } from '../../model/lifecycle.ts'
import type { Pod } from '../../model/pod.ts'
import type { ServiceSpec } from '../../model/service.ts'
import { hashText } from '../../primitives/hash.ts'
import { NODE_PORTS, publishedBy, publishedPorts, type Served } from '../../rules/network/node-ports.ts'
import { portKey } from '../../rules/nodes/capacity.ts'
import type { Refusal } from '../../state/commands.ts'
import { slotKey, type Tables } from '../../state/tables.ts'
import { refuse } from '../step.ts'

export type Wanted = {
  /** Of its row: `workload/web`, `service/web`. */
  readonly key: string
  readonly name: string
  readonly spec: ServiceSpec
  readonly before: Served | undefined
}

/** Of a field, as the checks of specs name it. */
export const pathOf = (key: string, field: string): string =>
  key.startsWith('workload/') ? `service.${field}` : field

/** By the name of the port, those that the spec leaves to the cluster. */
type Choice = { readonly chosen: ReadonlyMap<string, number> } | { readonly refusal: Refusal }

export const chooseNodePorts = (tables: Tables, { key, name, spec, before }: Wanted): Choice => {
  const former = new Set(before === undefined ? [] : publishedBy(before))
  // Most services open no new port. So the pods are read only when one does.
  let owners: ReturnType<typeof portOwners> | null = null
  const whyTaken = (port: string): string | undefined => {
    if (former.has(port)) return undefined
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
    const isFree = (host: number): boolean => !own.has(keyOf(host)) && whyTaken(keyOf(host)) === undefined
    const current = before?.assigned?.nodePorts?.[port.name]
    // A port of TCP and UDP begins its search at one place. So it usually gets one number.
    const host =
      port.nodePort ??
      (current !== undefined && isFree(current) ? current : freePort(`${name}:${port.port}`, isFree))
    const { first, last } = NODE_PORTS
    const problem = host === null ? `all ports from ${first} to ${last} are taken` : whyTaken(keyOf(host))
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

/** The pod that has a port, or why a service cannot have it, by `8080/tcp`. `key`: of the service itself. */
const portOwners = (tables: Tables, key: string): ReadonlyMap<string, Pod | string> => {
  const owners = new Map<string, Pod | string>()
  const own = key.startsWith('workload/') ? key.slice('workload/'.length) : null
  for (const pod of tables.pods.values()) {
    // Pods of the workload itself may have it until an update replaces them.
    if (isEnded(pod.state) || pod.workload === own) continue
    for (const port of pod.ports) owners.set(portKey(port), pod)
  }
  for (const { state, name, peerAddress, apiAddress } of tables.nodes.values()) {
    if (state === 'left') continue
    // The nodes send each other the packets of pods by UDP.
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
