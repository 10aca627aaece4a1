/**
 * Applies fair sharing to new pods. No pod may exceed its tenant's limit, and when capacity is scarce, the tenants with
 * the lowest dominant share (DRF) go first.
 */

import type { Resources } from '../model/container.ts'
import type { NodeId } from '../model/node.ts'
import { type Offered, placeBesideOffers } from '../offers/place.ts'
import type { PlaceOptions } from '../place/place.ts'
import type { Placements } from '../place/placement.ts'
import { amount, cores } from '../primitives/phrases.ts'
import type { StartAction } from '../reconcile/action.ts'
import { resourceRequestsOf } from '../rules/nodes/capacity.ts'
import { awaitsReplacement } from '../rules/pods/stalled-node.ts'
import { count, type Group, groupsOf } from '../share/groups.ts'
import { shareOut } from '../share/share-out.ts'
import { hasShares, tenantOf, tenantsOf } from '../share/tenants.ts'
import type { State } from '../state/state.ts'
import { podsOfSlot } from '../state/tables.ts'

const KEYS = ['cpuMillis', 'memoryBytes'] as const

const requestOf = ({ workloads }: State, { workload }: StartAction): Resources => {
  const spec = workloads.get(workload)?.spec
  return spec ? resourceRequestsOf(spec.pod) : { cpuMillis: 0, memoryBytes: 0 }
}

/**
 * Marks the starts that would exceed their tenant's limit as waiting. Replacements are exempt because they take over
 * the old pod's resources, and framework tasks because their resources were already allocated.
 */
export const withinLimits = (
  state: State,
  starts: readonly StartAction[],
  offered: Offered | undefined,
): readonly StartAction[] => {
  if (starts.length === 0 || !hasShares(state)) return starts
  const tenants = tenantsOf(state)
  if (!tenants.some(({ limit }) => limit)) return starts
  const groups = groupsOf({ tenants, consumers: [] })
  return starts.map(start => {
    const group = groups.get(tenantOf(state, start.workload))
    if (!group || start.waitsFor !== undefined) return start
    const pod = requestOf(state, start)
    const isExempt =
      start.replaces ||
      start.hasMadeRoom ||
      offered?.isOwn(start.workload) ||
      podsOfSlot(state, start.workload, start.slot).some(old => awaitsReplacement(state, old))
    const waitsFor = isExempt ? null : overLimitReason(groups, group, pod)
    if (waitsFor !== null) return { ...start, waitsFor }
    count(group, pod, pod)
    return start
  })
}

const overLimitReason = (
  groups: ReadonlyMap<string, Group>,
  tenant: Group,
  pod: Resources,
): string | null => {
  for (let group: Group | null = tenant; group; group = group.parent) {
    const { limit, used } = group
    const key = limit && KEYS.find(each => pod[each] > 0 && used[each] + pod[each] > limit[each])
    if (!limit || !key) continue
    const [name] = [...groups].find(([, each]) => each === group) ?? ['']
    const quantity = key === 'cpuMillis' ? `${cores(limit[key])} CPU` : `${amount(limit[key])} of memory`
    return `${name} may have at most ${quantity} of the cluster`
  }
  return null
}

/** Like `placeBesideOffers`, but if not all pods fit, the pods that DRF selects are placed first. */
export const placeByShares = (
  state: State,
  starts: readonly StartAction[],
  options: PlaceOptions,
  offered: Offered | undefined,
): Placements => {
  if (starts.length < 2 || !hasShares(state)) return placeBesideOffers(state, starts, options, offered)
  const first = firstByShares(state, starts, options.seed, offered)
  if (first.size === starts.length) return placeBesideOffers(state, starts, options, offered)
  const { first: early = [], later = [] } = Object.groupBy(starts, start =>
    first.has(start) ? 'first' : 'later',
  )
  const found = placeBesideOffers(state, early, options, offered)
  // The other pods are left to the next plan, whose state includes the pods placed here.
  if (found.placed.length > 0) return { ...found, isPartial: true }
  const rest = placeBesideOffers(state, later, options, offered)
  return { ...rest, unplaced: [...found.unplaced, ...rest.unplaced] }
}

/**
 * Returns the starts that DRF selects, treating all free capacity as one node. Pods with a positive priority and
 * framework tasks are always selected.
 */
const firstByShares = (
  state: State,
  starts: readonly StartAction[],
  seed: number,
  offered: Offered | undefined,
): ReadonlySet<StartAction> => {
  const total = { cpuMillis: 0, memoryBytes: 0 }
  for (const node of state.nodes.values())
    if (node.state === 'alive') for (const key of KEYS) total[key] += node.capacity[key]
  const tenants = tenantsOf(state)
  const free = { ...total }
  for (const { used } of tenants) for (const key of KEYS) free[key] = Math.max(0, free[key] - used[key])
  const isUrgent = ({ workload }: StartAction): boolean =>
    offered?.isOwn(workload) || (state.workloads.get(workload)?.spec.priority ?? 0) > 0
  const waiting = Map.groupBy(
    starts.filter(start => !isUrgent(start)),
    ({ workload }) => tenantOf(state, workload),
  )
  const consumers = [...waiting].map(([tenant, own]) => ({
    id: tenant,
    tenant,
    used: tenants.find(({ name }) => name === tenant)!.used,
    waiting: own.map(start => requestOf(state, start)),
  }))
  const nodes = [{ id: 'all' as NodeId, free }]
  const shares = shareOut({ total, nodes, tenants, consumers, seed })
  return new Set([
    ...starts.filter(isUrgent),
    ...shares.flatMap(({ consumer, pod = 0 }) => waiting.get(consumer)?.[pod] ?? []),
  ])
}
