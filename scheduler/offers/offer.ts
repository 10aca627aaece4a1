/** The types of resource offers and of the frameworks that subscribe to them, and the check of decline filters. */
import type { Resources } from '../model/container.ts'
import type { Node, NodeId } from '../model/node.ts'
import type { NodeTable } from '../place/rows/node-table.ts'
import { fits } from '../share/amount.ts'
import { reservationIndexOf } from '../share/reservations.ts'
import type { State } from '../state/state.ts'

export type Offer = {
  readonly id: string
  /** The framework, identified by the namespace that its tasks run in. */
  readonly framework: string
  readonly role: string
  readonly node: NodeId
  /** All offered resources, including `reserved`. */
  readonly resources: Resources
  /**
   * The part of `resources` that is reserved for the role. Only one offer at a time includes a reservation. Absent if
   * this offer does not.
   */
  readonly reserved?: Resources
  /**
   * The node's volumes that were in use when the offer was made, and so are not offered. Absent if there were none, or
   * if `reserved` is absent.
   */
  readonly usedVolumes?: readonly string[]
  /**
   * The log index of the last change to the role's reservation on the node. Absent if the role has no reservation
   * there.
   */
  readonly reservationIndex?: number
  readonly atMs: number
}

export type OfferEvent =
  | { readonly type: 'offers'; readonly offers: readonly Offer[] }
  | { readonly type: 'rescind'; readonly offer: Offer }
  /** This node is no longer the leader. */
  | { readonly type: 'end' }

/**
 * A decline filter. As in Mesos, it blocks offers of the declined resources or less. It does not apply to larger
 * offers, or after the reservation has changed.
 */
type Filter = Pick<Offer, 'resources' | 'reservationIndex'> & { readonly untilMs: number }

/** A framework whose scheduler is connected to this node. */
export type Subscriber = {
  readonly roles: readonly string[]
  readonly suppressed: Set<string>
  /** The framework's offer constraints, as a pure predicate. If absent, every node may be offered. */
  readonly admits?: ((role: string, node: Node) => boolean) | undefined
  /** The framework's decline filters, keyed by `keyOf(role, node)`. */
  readonly refused: Map<string, Filter>
  readonly listener: (event: OfferEvent) => void
}

export type OfferContext = {
  readonly state: State
  readonly nodes: NodeTable
  readonly nowMs: number
  readonly seed: number
}

export const keyOf = (role: string, node: NodeId): string => `${node} ${role}`

export const isRefused = (
  { refused, admits }: Subscriber,
  { state, nowMs }: OfferContext,
  offer: Pick<Offer, 'role' | 'node' | 'resources'>,
): boolean => {
  const node = admits && state.nodes.get(offer.node)
  if (node !== undefined && !admits?.(offer.role, node)) return true
  const filter = refused.get(keyOf(offer.role, offer.node))
  return (
    filter !== undefined &&
    filter.untilMs > nowMs &&
    filter.reservationIndex === reservationIndexOf(state, offer) &&
    fits(offer.resources, filter.resources)
  )
}
