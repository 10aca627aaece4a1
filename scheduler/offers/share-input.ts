/** Builds the input of one fair-sharing cycle: the free resources of each node, and the frameworks and pods that compete for them. */

import type { Resources } from '../model/container.ts'
import type { NodeId } from '../model/node.ts'
import { takesNewPods } from '../rules/nodes/capacity.ts'
import { add, NOTHING, subtract } from '../share/amount.ts'
import { lastStarts, useByNamespace } from '../share/namespace-use.ts'
import { usableOf } from '../share/offer-size.ts'
import { reservationsOf } from '../share/reservations.ts'
import type { Consumer, ShareInput, Tenant } from '../share/tenant.ts'
import { tenantOfRole, tenantsOf } from '../share/tenants.ts'
import type { State } from '../state/state.ts'
import { endingOn } from './ending-pods.ts'
import { type FreeCapacity, freeOn } from './free-capacity.ts'
import { isRefused, type Offer, type OfferContext, type Subscriber } from './offer.ts'
import type { UnusedGrants } from './unused-grants.ts'
import type { WaitingPods } from './waiting-pods.ts'

/** For this long, a framework's next task is expected to need the same resources as its last one. */
const NEEDS_MS = 10_000

type Demand = {
  readonly subscribers: ReadonlyMap<string, Subscriber>
  /** Offers without a response. */
  readonly offers: Iterable<Offer>
  /** The resources of tasks whose pods are not placed yet. */
  readonly accepted: Iterable<Offer>
  readonly waiting: WaitingPods
  /** By consumer: the node whose free resources are held back for its large pod or task. */
  readonly awaited: ReadonlyMap<string, NodeId>
  readonly unused: UnusedGrants
}

/** Resources that a framework holds without a pod. `counted` is the part that counts towards its share. */
type Hold = { readonly offer: Offer; readonly counted: Resources }

/** Returns null if no node has free resources. */
export const buildShareInput = (
  context: OfferContext,
  room: FreeCapacity,
  demand: Demand,
): ShareInput | null => {
  const { state, seed } = context
  const nodes = freeNodes(context, room)
  if (nodes.length === 0) return null
  const tenants = tenantsOf(state)
  const total = { cpuMillis: 0, memoryBytes: 0 }
  for (const { capacity } of context.nodes.nodes) add(total, capacity)
  const holds = listHolds(state, demand, total)
  const used = useByFramework(state, demand, holds)
  const consumers = [...frameworkConsumers(context, demand, used), ...podConsumers(context, demand, tenants)]
  return { total, nodes, tenants: withHolds(tenants, holds), consumers, seed }
}

/**
 * An offer counts only as far as its framework can use it. An offer of one free CPU often includes most of the node's memory. If all of that
 * counted until the framework responds, services would get whatever becomes free meanwhile, and they never give it back.
 */
const listHolds = (state: State, { offers, accepted }: Demand, total: Resources): readonly Hold[] => {
  const starts = lastStarts(state)
  const holds: Hold[] = []
  for (const offer of accepted) holds.push({ offer, counted: offer.resources })
  for (const offer of offers) {
    const shape = starts.get(offer.framework)?.resources ?? NOTHING
    holds.push({ offer, counted: usableOf(offer.resources, shape, total) })
  }
  return holds
}

const freeNodes = ({ state, nodes }: OfferContext, room: FreeCapacity): ShareInput['nodes'] => {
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
const frameworkConsumers = (
  context: OfferContext,
  { subscribers, awaited }: Demand,
  used: ReadonlyMap<string, Resources>,
): readonly Consumer[] => {
  const consumers: Consumer[] = []
  const starts = lastStarts(context.state)
  for (const [framework, subscriber] of subscribers) {
    const last = starts.get(framework)
    const isRecent = last !== undefined && context.nowMs - last.atMs < NEEDS_MS
    const { roles, suppressed, refused } = subscriber
    for (const [key, { untilMs }] of refused) if (untilMs <= context.nowMs) refused.delete(key)
    for (const role of roles)
      if (!suppressed.has(role))
        consumers.push({
          id: `${framework} ${role}`,
          tenant: tenantOfRole(role),
          used: used.get(framework) ?? NOTHING,
          awaits: awaited.get(`${framework} ${role}`),
          ...(isRecent ? { needs: last.resources } : {}),
          refuses: (node, resources) => isRefused(subscriber, context, { role, node, resources }),
        })
  }
  return consumers
}

const podConsumers = (
  { state, nowMs }: OfferContext,
  { subscribers, waiting, awaited, unused }: Demand,
  tenants: readonly Tenant[],
): readonly Consumer[] =>
  [...waiting].map(([tenant, pods]) => {
    const own = { ...(tenants.find(({ name }) => name === tenant)?.used ?? NOTHING) }
    for (const [framework, { roles }] of subscribers)
      if (roles.some(role => tenantOfRole(role) === tenant))
        subtract(own, useByNamespace(state).get(framework) ?? NOTHING)
    const refuses = (node: NodeId): boolean => unused.has(tenant, node, nowMs)
    return { id: tenant, tenant, used: own, waiting: pods, awaits: awaited.get(tenant), refuses }
  })

/** What counts towards the share of each subscribed framework. */
const useByFramework = (
  state: State,
  { subscribers }: Demand,
  holds: readonly Hold[],
): ReadonlyMap<string, Resources> => {
  const known = useByNamespace(state)
  const used = new Map([...subscribers.keys()].map(name => [name, { ...NOTHING, ...known.get(name) }]))
  for (const { offer, counted } of holds) {
    const sum = used.get(offer.framework)
    if (sum !== undefined) add(sum, counted)
  }
  return used
}

const withHolds = (tenants: readonly Tenant[], holds: readonly Hold[]): readonly Tenant[] => {
  const byName = new Map(tenants.map(tenant => [tenant.name, tenant]))
  for (const [name, own] of Map.groupBy(holds, ({ offer }) => tenantOfRole(offer.role))) {
    const tenant = byName.get(name) ?? { name, weight: 1, used: NOTHING }
    const [used, counted] = [{ ...tenant.used }, { ...tenant.used }]
    for (const hold of own) {
      add(used, hold.offer.resources)
      add(counted, hold.counted)
    }
    byName.set(name, { ...tenant, used, counted })
  }
  return [...byName.values()]
}
