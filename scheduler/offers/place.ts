/** Places new pods without using the capacity that is held for outstanding offers. */

import type { Held } from '../place/columns.ts'
import { type PlaceOptions, place } from '../place/place.ts'
import type { Placed, Placements, Unplaced } from '../place/placement.ts'
import type { StartAction } from '../reconcile/action.ts'
import { resourceRequestsOf } from '../rules/nodes/capacity.ts'
import { hasReservation, reservationsOf } from '../share/reservations.ts'
import { tenantOf } from '../share/tenants.ts'
import type { State } from '../state/state.ts'
import { type HeldCapacity, heldFromTenant, sumOf } from './held-capacity.ts'

/**
 * The capacity held for outstanding offers, for accepted offers whose tasks have no pod yet, and for granted shares.
 */
export type Offered = HeldCapacity & {
  /** Whether the workload belongs to a framework, so that held capacity is meant for its pods. */
  isOwn(workload: string): boolean
}

/**
 * Whether a pod must leave held capacity free. Framework tasks need not, because the capacity is held for them. Neither
 * do pods with a positive priority: an offer is rescinded when they take its resources.
 */
export const waitsForOffers = (
  state: State,
  { workload }: StartAction,
  offered: Offered | undefined,
): boolean =>
  offered !== undefined &&
  offered.held.size > 0 &&
  !offered.isOwn(workload) &&
  !hasReservation(state, workload) &&
  (state.workloads.get(workload)?.spec.priority ?? 0) <= 0

export const placeBesideOffers = (
  state: State,
  starts: readonly StartAction[],
  options: PlaceOptions,
  offered: Offered | undefined,
): Placements => {
  if (reservationsOf(state).size === 0 && !offered?.held.size) return place(state, starts, options)
  const { own = [], others = [] } = Object.groupBy(starts, ({ workload }) =>
    hasReservation(state, workload) ? 'own' : 'others',
  )
  if (own.length > 0) {
    const first = place(state, own, { ...options, held: new Map() })
    // The next plan places the other pods, in the capacity that remains.
    if (others.length === 0 || first.placed.length > 0)
      return { ...first, isPartial: first.isPartial || others.length > 0 }
    const rest = placeBesideOffers(state, others, options, offered)
    return { ...rest, unplaced: [...first.unplaced, ...rest.unplaced] }
  }
  const { waiting = [], free = [] } = Object.groupBy(starts, start =>
    waitsForOffers(state, start, offered) ? 'waiting' : 'free',
  )
  if (waiting.length === 0) return place(state, starts, options)
  if (free.length === 0) return placeByTenant(state, waiting, options, offered)
  const first = place(state, free, options)
  // A second placement would not know these host ports and could assign them again, so the other pods wait for the next
  // plan.
  if (first.isPartial || first.placed.some(({ ports }) => ports.length > 0))
    return { ...first, isPartial: true }
  const limit = (options.limit ?? Number.POSITIVE_INFINITY) - first.placed.length
  // The pods placed above may take more than was held for them. A pod that does not fit because of that is retried by
  // the next plan.
  const rest = place(state, waiting, {
    ...options,
    limit,
    held: withPods(state, offered?.held, first.placed),
  })
  return {
    placed: [...first.placed, ...rest.placed],
    unplaced: [...first.unplaced, ...rest.unplaced],
    isPartial: rest.isPartial,
  }
}

/** Places pods one tenant at a time. Each tenant may use its own granted share, plus the capacity that is not held. */
const placeByTenant = (
  state: State,
  starts: readonly StartAction[],
  options: PlaceOptions,
  offered: Offered | undefined,
): Placements => {
  if (!offered || offered.heldFor.size === 0) return place(state, starts, { ...options, held: offered?.held })
  const byTenant = Map.groupBy(starts, ({ workload }) => {
    const tenant = tenantOf(state, workload)
    return offered.heldFor.has(tenant) ? tenant : null
  })
  const unplaced: Unplaced[] = []
  for (const [tenant, own] of byTenant) {
    const held = tenant === null ? offered.held : heldFromTenant(offered, tenant)
    const found = place(state, own, { ...options, held })
    // The next plan places the other tenants' pods, in the capacity that remains.
    if (found.isPartial || found.placed.length > 0)
      return { ...found, isPartial: found.isPartial || byTenant.size > 1 }
    unplaced.push(...found.unplaced)
  }
  return { placed: [], unplaced, isPartial: false }
}

const withPods = (state: State, held: Held | undefined, placed: readonly Placed[]): Held => {
  const all = new Map(held)
  for (const { action, node } of placed) {
    const requests = resourceRequestsOf(state.workloads.get(action.workload)!.spec.pod)
    all.set(node, sumOf(all.get(node), requests))
  }
  return all
}
