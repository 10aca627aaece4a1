/** Places new pods beside the offers that frameworks have not answered yet. */

import type { Held } from '../place/columns.ts'
import { type PlaceOptions, place } from '../place/place.ts'
import type { Placed, Placements, Unplaced } from '../place/placement.ts'
import type { StartAction } from '../reconcile/action.ts'
import { resourceRequestsOf } from '../rules/nodes/capacity.ts'
import { hasReservedRoom, reservationsOf } from '../share/reservations.ts'
import { tenantOf } from '../share/tenants.ts'
import type { State } from '../state/state.ts'
import { type HeldRoom, heldFromTenant } from './held-room.ts'

/** The room is that of offers without an answer, of accepted ones whose tasks have no pod yet, and of shares. */
export type Offered = HeldRoom & {
  /** Workloads of frameworks, for whose pods room is held. */
  isOwn(workload: string): boolean
}

/** Tasks of frameworks have their room already. Urgent pods don't wait for offers: those end when their room is gone. */
export const waitsForOffers = (
  state: State,
  { workload }: StartAction,
  offered: Offered | undefined,
): boolean =>
  offered !== undefined &&
  offered.held.size > 0 &&
  !offered.isOwn(workload) &&
  !hasReservedRoom(state, workload) &&
  (state.workloads.get(workload)?.spec.priority ?? 0) <= 0

export const placeBesideOffers = (
  state: State,
  starts: readonly StartAction[],
  options: PlaceOptions,
  offered: Offered | undefined,
): Placements => {
  if (reservationsOf(state).size === 0 && !offered?.held.size) return place(state, starts, options)
  const { own = [], others = [] } = Object.groupBy(starts, ({ workload }) =>
    hasReservedRoom(state, workload) ? 'own' : 'others',
  )
  if (own.length > 0) {
    const first = place(state, own, { ...options, held: new Map() })
    // The next plan goes on, with what these have left.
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
  // Two pods must not get the same port. The next plan goes on.
  if (first.isPartial || first.placed.some(({ ports }) => ports.length > 0))
    return { ...first, isPartial: true }
  const limit = (options.limit ?? Number.POSITIVE_INFINITY) - first.placed.length
  // What they take may be more than what was held for them. Whoever waits because of that comes with the next plan.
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

/** Each tenant has its share, and all have what is left. */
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
    // The next plan goes on, with what these have left.
    if (found.isPartial || found.placed.length > 0)
      return { ...found, isPartial: found.isPartial || byTenant.size > 1 }
    unplaced.push(...found.unplaced)
  }
  return { placed: [], unplaced, isPartial: false }
}

const withPods = (state: State, held: Held | undefined, placed: readonly Placed[]): Held => {
  const all = new Map(held)
  for (const { action, node } of placed) {
    const { cpuMillis, memoryBytes } = resourceRequestsOf(state.workloads.get(action.workload)!.spec.pod)
    const known = all.get(node)
    all.set(node, {
      cpuMillis: cpuMillis + (known?.cpuMillis ?? 0),
      memoryBytes: memoryBytes + (known?.memoryBytes ?? 0),
    })
  }
  return all
}
