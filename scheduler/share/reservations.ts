/**
 * Mesos reservations: node resources that are reserved for a role. The usage of a role's frameworks on a node is
 * charged to the reservation first. The rest of the reservation is kept free for those frameworks.
 */

import type { Resources } from '../model/container.ts'
import { isEnded } from '../model/lifecycle.ts'
import type { NodeId } from '../model/node.ts'
import type { ReservedPart } from '../model/object.ts'
import type { Pod } from '../model/pod.ts'
import type { ObjectRow } from '../objects/kind.ts'
import { RESERVATION_KIND } from '../objects/kinds.ts'
import { memoized } from '../objects/memoized.ts'
import type { State } from '../state/state.ts'
import { podsOfNode } from '../state/tables.ts'
import { frameworkRolesOf } from './tenants.ts'

export const reservationKey = (node: NodeId): string => RESERVATION_KIND.key(node)

export type Reservation = {
  /** The log index of the reservation's last change. */
  readonly index: number
  readonly parts: readonly ReservedPart[]
}

type Reservations = ReadonlyMap<NodeId, Reservation>

export const reservationsOf = (state: Pick<State, 'objects'>): Reservations =>
  readReservations(RESERVATION_KIND.list(state))

const readReservations = memoized((rows: readonly ObjectRow[]): Reservations => {
  const found = new Map<NodeId, Reservation>()
  for (const { spec, modifiedIndex } of rows)
    if (spec.reserved !== undefined)
      found.set(spec.name as NodeId, { index: modifiedIndex, parts: spec.reserved })
  return found
})

/**
 * Returns the log index of the last change to a node's reservations. Undefined if the role has reserved nothing on that
 * node.
 */
export const reservationIndexOf = (
  state: Pick<State, 'objects'>,
  { node, role }: { readonly node: NodeId; readonly role: string },
): number | undefined => {
  const reservation = reservationsOf(state).get(node)
  return reservation?.parts.some(part => part.role === role) ? reservation.index : undefined
}

/** Lists the volumes that the node's pods currently mount. */
export const usedVolumes = (state: State, node: NodeId): readonly string[] =>
  podsOfNode(state, node).flatMap(({ volumes = [] }) => volumes)

type Use = Pick<Pod, 'workload' | 'resources'>

/** Returns the unused remainder of each reservation on a node. */
export const unusedParts = (
  state: State,
  node: NodeId,
  uses: readonly Use[] = podsOfNode(state, node).filter(pod => !isEnded(pod.state)),
): readonly ReservedPart[] => {
  const { parts = [] } = reservationsOf(state).get(node) ?? {}
  const left = parts.map(part => ({ ...part }))
  for (const { workload, resources } of left.length === 0 ? [] : uses) {
    const roles = frameworkRolesOf(state, workload)
    const rest = { cpuMillis: resources.cpuMillis, memoryBytes: resources.memoryBytes }
    for (const part of left.filter(({ role }) => roles.includes(role)))
      for (const key of ['cpuMillis', 'memoryBytes'] as const) {
        const taken = Math.min(part[key], rest[key])
        part[key] -= taken
        rest[key] -= taken
      }
  }
  return left
}

const sumOf = (parts: readonly Resources[]): Resources => ({
  cpuMillis: parts.reduce((sum, { cpuMillis }) => sum + cpuMillis, 0),
  memoryBytes: parts.reduce((sum, { memoryBytes }) => sum + memoryBytes, 0),
})

/** Sums the unused reservations on a node, which other workloads must leave free. */
export const unusedOn = (state: State, node: NodeId, uses?: readonly Use[]): Resources =>
  sumOf(unusedParts(state, node, uses))

export const unusedReservations = (state: State): ReadonlyMap<NodeId, Resources> =>
  new Map([...reservationsOf(state).keys()].map(node => [node, unusedOn(state, node)]))

/**
 * Whether the workload belongs to a framework with a role that has a reservation. Such a workload's resources came from
 * an offer, so placement withholds no reservation from it.
 */
export const hasReservation = (state: State, workload: string): boolean => {
  const reservations = reservationsOf(state)
  if (reservations.size === 0) return false
  const roles = frameworkRolesOf(state, workload)
  return reservations.values().some(({ parts }) => parts.some(({ role }) => roles.includes(role)))
}
