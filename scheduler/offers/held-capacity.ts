/**
 * The capacity that placement must leave free: outstanding offers, the shares granted to other tenants, and nodes held
 * back for a large pod or task.
 */
import type { Resources } from '../model/container.ts'
import type { NodeId } from '../model/node.ts'
import type { Held } from '../place/columns.ts'
import type { NodeTable } from '../place/rows/node-table.ts'
import { type Amount, add, fits, NOTHING, subtract } from '../share/amount.ts'
import type { Share } from '../share/tenant.ts'
import { freeOn } from './free-capacity.ts'

export type HeldCapacity = {
  /** The total that is held on each node. */
  readonly held: Held
  /** By tenant: the part of `held` that is held for that tenant's own pods. */
  readonly heldFor: ReadonlyMap<string, Held>
}

/**
 * `granted` has the shares granted to tenants' pending pods. `awaited` has the nodes whose free capacity is all held
 * back.
 */
export const heldCapacity = (
  nodes: NodeTable,
  offered: Held,
  granted: readonly Share[],
  awaited: Iterable<NodeId>,
): HeldCapacity => {
  const held = new Map(offered)
  const heldFor = new Map<string, Map<NodeId, Amount>>()
  for (const { consumer, node, resources } of granted) {
    const own = heldFor.get(consumer) ?? new Map<NodeId, Amount>()
    heldFor.set(consumer, own)
    own.set(node, sumOf(own.get(node), resources))
    held.set(node, sumOf(held.get(node), resources))
  }
  for (const node of awaited) {
    const free = freeOn(nodes, node)
    if (fits(held.get(node) ?? NOTHING, free)) held.set(node, free)
  }
  return { held, heldFor }
}

export const sumOf = (one: Resources = NOTHING, other: Resources): Amount => {
  const sum = { ...one }
  add(sum, other)
  return sum
}

/** Returns what one tenant's pods must leave free: everything that is held, except for the tenant's own share. */
export const heldFromTenant = ({ held, heldFor }: HeldCapacity, tenant: string): Held => {
  const others = new Map(held)
  for (const [node, own] of heldFor.get(tenant) ?? []) {
    const rest = { ...(held.get(node) ?? NOTHING) }
    subtract(rest, own)
    others.set(node, rest)
  }
  return others
}
