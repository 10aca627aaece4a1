/** Allocates a pod's host ports on a node: fixed ports as declared, and dynamic ports from the node's port range. */

import type { Port } from '../model/container.ts'
import type { PodPort } from '../model/pod.ts'
import { portKey } from '../rules/nodes/capacity.ts'
import type { NodeColumns } from './columns.ts'

const NONE: readonly PodPort[] = []

export type Declared = readonly { readonly owner: string; readonly port: Port }[]

/**
 * Returns the first declared fixed port that conflicts at the row's address, or null. `held` selects the ports to
 * check: `taken` by pods, or `blocked` by other processes.
 */
export const takenFixedPort = (
  columns: NodeColumns,
  row: number,
  { declared, held }: { readonly declared: Declared; readonly held: 'taken' | 'blocked' },
): string | null => {
  for (const { port } of declared) {
    if (port.host === null) continue
    const key = portKey({ host: port.host, protocol: port.protocol })
    if (columns.ports.at(row)[held].has(key)) return key
  }
  return null
}

/** Returns the first declared fixed port that a service publishes on every node, with that service's name, or null. */
export const publishedFixedPort = (
  { published }: NodeColumns,
  declared: Declared,
): { readonly port: string; readonly service: string } | null => {
  for (const { port } of declared) {
    if (port.host === null) continue
    const key = portKey({ host: port.host, protocol: port.protocol })
    const service = published.get(key)
    if (service !== undefined) return { port: key, service }
  }
  return null
}

/**
 * Returns the host ports in declaration order, or null if the range has too few free ports. Does not check fixed ports
 * for conflicts. `previous` has the ports of the pod whose containers are reused. The new pod gets the same ports if
 * they are free.
 */
export const allocatePorts = (
  columns: NodeColumns,
  row: number,
  declared: Declared,
  previous: readonly PodPort[] = [],
): readonly PodPort[] | null => {
  if (declared.length === 0) return NONE
  const own = new Set<string>()
  for (const { port } of declared)
    if (port.host !== null) own.add(portKey({ host: port.host, protocol: port.protocol }))
  const ports: PodPort[] = []
  let last = columns.ports.lastOf(row)
  for (const { owner, port } of declared) {
    const host =
      port.host ??
      reusePort(columns, row, { previous, own, owner, port }) ??
      nextFree(columns, row, { own, last, protocol: port.protocol })
    if (host === null) return null
    if (port.host === null) last = host
    own.add(portKey({ host, protocol: port.protocol }))
    ports.push({ name: port.name, owner, container: port.container, host, protocol: port.protocol })
  }
  return ports
}

type Reuse = Declared[number] & { readonly previous: readonly PodPort[]; readonly own: ReadonlySet<string> }

const reusePort = (
  columns: NodeColumns,
  row: number,
  { previous, own, owner, port: { name, protocol } }: Reuse,
): number | null => {
  const found = previous.find(
    each => each.name === name && each.owner === owner && each.protocol === protocol,
  )
  const [from, to] = columns.nodes[row]!.portRange
  if (found === undefined || found.host < from || found.host > to) return null
  return isFree(columns, row, own, portKey(found)) ? found.host : null
}

const isFree = (columns: NodeColumns, row: number, own: ReadonlySet<string>, key: string): boolean => {
  const { taken, blocked } = columns.ports.at(row)
  return !taken.has(key) && !blocked.has(key) && !own.has(key) && !columns.published.has(key)
}

type Search = {
  readonly own: ReadonlySet<string>
  readonly last: number
  readonly protocol: Port['protocol']
}

/**
 * Searches the range circularly from the last allocated port, so that each port is reused as late as possible. Ports of
 * terminated pods, and ports in use at another address of the same machine, are the last resort.
 */
const nextFree = (columns: NodeColumns, row: number, { own, last, protocol }: Search): number | null => {
  const { recent, ofMachine } = columns.ports.at(row)
  const [from, to] = columns.nodes[row]!.portRange
  const size = to - from + 1
  const start = last >= from && last < to ? last + 1 : from
  let usedRecently: number | null = null
  for (let step = 0; step < size; step++) {
    const host = from + ((start - from + step) % size)
    const key = portKey({ host, protocol })
    if (!isFree(columns, row, own, key)) continue
    if (!recent.has(key) && !ofMachine.has(key)) return host
    usedRecently ??= host
  }
  return usedRecently
}

/** Whether the range has enough free ports. Tries a real allocation only when the range is nearly full. */
export const hasDynamicPorts = (columns: NodeColumns, row: number, declared: Declared): boolean => {
  const [from, to] = columns.nodes[row]!.portRange
  const { taken, blocked } = columns.ports.at(row)
  const isAmple = to - from + 1 >= taken.size + blocked.size + columns.published.size + declared.length
  return isAmple || allocatePorts(columns, row, declared) !== null
}
