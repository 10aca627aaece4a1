/** Builds the input of one fair-sharing cycle: the free resources of each node, and the frameworks and pods that compete for them. */

import type { Resources } from '../model/container.ts'
import type { NodeId } from '../model/node.ts'
import { takesNewPods } from '../rules/nodes/capacity.ts'
import { type Amount, add, NOTHING, subtract } from '../share/amount.ts'
import { lastStarts, useByNamespace } from '../share/namespace-use.ts'
import { reservationsOf } from '../share/reservations.ts'
import type { ShareInput, Taker, Tenant } from '../share/tenant.ts'
import { tenantOfRole, tenantsOf } from '../share/tenants.ts'
import type { State } from '../state/state.ts'
import { endingOn } from './ending-pods.ts'
import { isRefused, type Offer, type Seeker, type Standing } from './offer.ts'
import { type FreeRoom, freeOn } from './room.ts'
import type { UnusedRoom } from './unused-room.ts'
import type { WaitingPods } from './waiting-pods.ts'

/** For this long, a framework's next task is expected to need the same resources as its last one. */
const NEEDS_MS = 10_000

type Demand = {
  readonly seekers: ReadonlyMap<string, Seeker>
  /** Outstanding offers, and accepted ones whose pods are not placed yet. Both count as used by their framework. */
  readonly held: readonly Offer[]
  readonly waiting: WaitingPods
  /** By consumer: the node whose free resources are held back for its large pod or task. */
  readonly awaited: ReadonlyMap<string, NodeId>
  readonly unused: UnusedRoom
}

/** Returns null if no node has free resources. */
export const buildShareInput = (standing: Standing, room: FreeRoom, demand: Demand): ShareInput | null => {
  const { state, nowMs, seed } = standing
  const nodes = freeNodes(standing, room)
  if (nodes.length === 0) return null
  const tenants = tenantsOf(state)
  const used = useByFramework(state, demand)
  const total = { cpuMillis: 0, memoryBytes: 0 }
  for (const { capacity } of standing.nodes.nodes) add(total, capacity)
  const takers = [...frameworkTakers(standing, demand, used), ...podTakers(nowMs, demand, tenants, used)]
  return { total, nodes, tenants: withOffers(tenants, demand.held), takers, seed }
}

const freeNodes = ({ state, nodes }: Standing, room: FreeRoom): ShareInput['nodes'] => {
  const ending = endingOn(state)
  return nodes.nodes.flatMap(({ id }) => {
    if (!takesNewPods(state.nodes.get(id))) return []
    const { free } = room.on(id)
    if (free.cpuMillis <= 0 || free.memoryBytes <= 0) return []
    const later = ending.get(id)
    if (later === undefined) return [{ id, free }]
    const freeLater = freeOn(nodes, id)
    add(freeLater, later)
    for (const part of reservationsOf(state).get(id)?.parts ?? []) subtract(freeLater, part)
    return [{ id, free, freeLater }]
  })
}

/** One consumer for each role of each framework. Also deletes the filters that have expired. */
const frameworkTakers = (
  standing: Standing,
  { seekers, awaited }: Demand,
  used: ReadonlyMap<string, Resources>,
): readonly Taker[] => {
  const takers: Taker[] = []
  const starts = lastStarts(standing.state)
  for (const [framework, seeker] of seekers) {
    const last = starts.get(framework)
    const isRecent = last !== undefined && standing.nowMs - last.atMs < NEEDS_MS
    const { roles, suppressed, refused } = seeker
    for (const [key, { untilMs }] of refused) if (untilMs <= standing.nowMs) refused.delete(key)
    for (const role of roles)
      if (!suppressed.has(role))
        takers.push({
          id: `${framework} ${role}`,
          tenant: tenantOfRole(role),
          used: used.get(framework) ?? NOTHING,
          awaits: awaited.get(`${framework} ${role}`),
          ...(isRecent ? { needs: last.resources } : {}),
          refuses: (node, resources) => isRefused(seeker, standing, { role, node, resources }),
        })
  }
  return takers
}

const podTakers = (
  nowMs: number,
  { seekers, waiting, awaited, unused }: Demand,
  tenants: readonly Tenant[],
  used: ReadonlyMap<string, Resources>,
): readonly Taker[] =>
  [...waiting].map(([tenant, pods]) => {
    const own = { ...(tenants.find(({ name }) => name === tenant)?.used ?? NOTHING) }
    for (const [framework, { roles }] of seekers)
      if (roles.some(role => tenantOfRole(role) === tenant)) subtract(own, used.get(framework) ?? NOTHING)
    const refuses = (node: NodeId): boolean => unused.has(tenant, node, nowMs)
    return { id: tenant, tenant, used: own, waiting: pods, awaits: awaited.get(tenant), refuses }
  })

/** The resources that each subscribed framework uses, including its offers. */
const useByFramework = (state: State, { seekers, held }: Demand): ReadonlyMap<string, Resources> => {
  const known = useByNamespace(state)
  const used = new Map([...seekers.keys()].map(name => [name, { ...NOTHING, ...known.get(name) }]))
  for (const { framework, resources } of held) {
    const sum = used.get(framework)
    if (sum !== undefined) add(sum, resources)
  }
  return used
}

const withOffers = (tenants: readonly Tenant[], held: readonly Offer[]): readonly Tenant[] => {
  const offered = new Map<string, Amount>()
  for (const { role, resources } of held) {
    const tenant = tenantOfRole(role)
    const sum = offered.get(tenant) ?? { ...NOTHING }
    add(sum, resources)
    offered.set(tenant, sum)
  }
  const known = tenants.map(tenant => {
    const more = offered.get(tenant.name)
    offered.delete(tenant.name)
    if (more) add(more, tenant.used)
    return more ? { ...tenant, used: more } : tenant
  })
  return [...known, ...[...offered].map(([name, used]) => ({ name, weight: 1, used }))]
}
