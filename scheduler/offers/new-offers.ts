/** Builds offers from the shares allocated to frameworks, and from the resources reserved for their roles. */

import type { NodeId } from '../model/node.ts'
import { takesNewPods } from '../rules/nodes/capacity.ts'
import { add as addTo, fits, NOTHING } from '../share/amount.ts'
import { isWorthOffering } from '../share/free-nodes.ts'
import { reservationIndexOf, reservationsOf, usedVolumes } from '../share/reservations.ts'
import type { Share } from '../share/tenant.ts'
import { FreeCapacity } from './free-capacity.ts'
import { isRefused, keyOf, type Offer, type OfferContext, type Subscriber } from './offer.ts'

type NewOffer = Omit<Offer, 'id'>
type Taken = Pick<Offer, 'role' | 'node' | 'resources' | 'reserved'>
type Current = {
  readonly subscribers: ReadonlyMap<string, Subscriber>
  /** Outstanding offers, and accepted offers whose tasks have no pod yet. */
  readonly taken: readonly Taken[]
}

export const newOffers = (
  context: OfferContext,
  shares: readonly Share[],
  { subscribers, taken }: Current,
): readonly NewOffer[] => {
  const { state, nodes, nowMs, seed } = context
  const reservations = reservationsOf(state)
  if (shares.length === 0 && reservations.size === 0) return []
  const capacity = new FreeCapacity(state, nodes, taken)
  const made: NewOffer[] = []
  /** The reservations (role and node) that are already part of an offer. */
  const offered = new Set(taken.flatMap(({ role, node, reserved }) => (reserved ? [keyOf(role, node)] : [])))

  const reservedPart = (
    role: string,
    node: NodeId,
  ): Pick<Offer, 'reserved' | 'reservationIndex' | 'usedVolumes'> => {
    const reservationIndex = reservationIndexOf(state, { node, role })
    if (reservationIndex === undefined) return {}
    if (offered.has(keyOf(role, node))) return { reservationIndex }
    offered.add(keyOf(role, node))
    const used = usedVolumes(state, node)
    return {
      reservationIndex,
      reserved: capacity.leftFor(node, role),
      ...(used.length === 0 ? {} : { usedVolumes: used }),
    }
  }

  const add = (framework: string, role: string, { node, resources }: Pick<Share, 'node' | 'resources'>) => {
    const part = reservedPart(role, node)
    const all = { ...resources }
    if (part.reserved) addTo(all, part.reserved)
    const offer = { framework, role, node, resources: all, ...part, atMs: nowMs }
    capacity.take(offer)
    made.push(offer)
  }

  for (const share of shares) {
    const [framework = '', role = ''] = share.consumer.split(' ')
    // Other pods may have taken these resources since the allocation cycle began.
    const isLeft =
      takesNewPods(state.nodes.get(share.node)) && fits(share.resources, capacity.on(share.node).free)
    if (isLeft && subscribers.has(framework)) add(framework, role, share)
  }
  for (const [node, { parts }] of reservations)
    for (const { role } of parts) {
      const resources = capacity.leftFor(node, role)
      if (
        offered.has(keyOf(role, node)) ||
        !isWorthOffering(resources) ||
        !takesNewPods(state.nodes.get(node))
      )
        continue
      const eligible = [...subscribers].filter(
        ([, subscriber]) =>
          subscriber.roles.includes(role) &&
          !subscriber.suppressed.has(role) &&
          !isRefused(subscriber, context, { role, node, resources }),
      )
      const [framework] = eligible[seed % eligible.length] ?? []
      if (framework !== undefined) add(framework, role, { node, resources: NOTHING })
    }
  return made
}
