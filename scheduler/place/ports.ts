/** Allocates the host ports of a pod on a node: fixed ones as declared, the others from the node's range. */

import type { Port } from '../model/container.ts'
import type { PodPort } from '../model/pod.ts'
import { portKey } from '../rules/nodes/capacity.ts'
import type { NodeColumns } from './columns.ts'

const NONE: readonly PodPort[] = []

export type Declared = readonly { readonly owner: string; readonly port: Port }[]

/** The declared fixed port that is among `held` at the row's address; null when none is. */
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

/** The declared fixed port that a service has on every node, with the name of the service; null when none is. */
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
 * Host ports in the order of their declaration. Null: the range has too few left. Does not check fixed ports. `former`: of the pod on this
 * node that the new one goes on for. It gets the same ones as far as they are free.
 */
export const allocatePorts = (
  columns: NodeColumns,
  row: number,
  declared: Declared,
  former: readonly PodPort[] = [],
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
      formerPort(columns, row, { former, own, owner, port }) ??
      nextFree(columns, row, { own, last, protocol: port.protocol })
    if (host === null) return null
    if (port.host === null) last = host
    own.add(portKey({ host, protocol: port.protocol }))
    ports.push({ name: port.name, owner, container: port.container, host, protocol: port.protocol })
  }
  return ports
}

const formerPort = (
  columns: NodeColumns,
  row: number,
  {
    former,
    own,
    owner,
    port: { name, protocol },
  }: {
    readonly former: readonly PodPort[]
    readonly own: ReadonlySet<string>
    readonly owner: string
    readonly port: Port
  },
): number | null => {
  const found = former.find(each => each.name === name && each.owner === owner && each.protocol === protocol)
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
 * Goes round the range from the last allocated port, so that each port is reused as late as possible. Ports at another address of the
 * same machine come last.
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

/** Whether the range has enough free ports. Counts them only when the range is nearly full. */
export const hasDynamicPorts = (columns: NodeColumns, row: number, declared: Declared): boolean => {
  const [from, to] = columns.nodes[row]!.portRange
  const { taken, blocked } = columns.ports.at(row)
  const isAmple = to - from + 1 >= taken.size + blocked.size + columns.published.size + declared.length
  return isAmple || allocatePorts(columns, row, declared) !== null
}
