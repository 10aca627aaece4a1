/** Offers, and the frameworks that seek some. */
import type { Resources } from '../model/container.ts'
import type { Node, NodeId } from '../model/node.ts'
import type { NodeTable } from '../place/rows/node-table.ts'
import { fits } from '../share/amount.ts'
import { reservationIndexOf } from '../share/reservations.ts'
import type { State } from '../state/state.ts'

export type Offer = {
  readonly id: string
  /** The namespace of what it runs. */
  readonly framework: string
  readonly role: string
  readonly node: NodeId
  /** With its reserved part. */
  readonly resources: Resources
  /** Of the resources: what is reserved for the role. One offer at a time has it. Absent: this one does not. */
  readonly reserved?: Resources
  /** Of its node, when it was made. They are not in the offer. Absent: there were none, or it has no reserved part. */
  readonly usedVolumes?: readonly string[]
  /** Of the last change of what the role has reserved on the node. Absent: nothing is reserved. */
  readonly reservationIndex?: number
  readonly atMs: number
}

export type OfferEvent =
  | { readonly type: 'offers'; readonly offers: readonly Offer[] }
  | { readonly type: 'rescind'; readonly offer: Offer }
  /** This node leads no more. */
  | { readonly type: 'end' }

/** As in Mesos, it holds for the declined resources and for less, not for more, nor after a change of what is reserved. */
type Filter = Pick<Offer, 'resources' | 'reservationIndex'> & { readonly untilMs: number }

/** A framework whose scheduler is connected to this node. */
export type Seeker = {
  readonly roles: readonly string[]
  readonly suppressed: Set<string>
  /** Its offer constraints, as a pure function. Absent: every node may be offered. */
  readonly admits?: ((role: string, node: Node) => boolean) | undefined
  /** Until when it wants nothing of a node, by `keyOf`. */
  readonly refused: Map<string, Filter>
  readonly listener: (event: OfferEvent) => void
}

export type Standing = {
  readonly state: State
  readonly nodes: NodeTable
  readonly nowMs: number
  readonly seed: number
}

export const keyOf = (role: string, node: NodeId): string => `${node} ${role}`

export const isRefused = (
  { refused, admits }: Seeker,
  { state, nowMs }: Standing,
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
