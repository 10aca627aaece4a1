/**
 * Room of nodes that belongs to roles of Mesos. What the frameworks of a role use on a node counts first as its reserved part. The rest of
 * that part stays free for them.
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
  /** Of its last change. */
  readonly index: number
  readonly parts: readonly ReservedPart[]
}

type Reservations = ReadonlyMap<NodeId, Reservation>

/** By node. */
export const reservationsOf = (state: Pick<State, 'objects'>): Reservations =>
  readReservations(RESERVATION_KIND.list(state))

const readReservations = memoized((rows: readonly ObjectRow[]): Reservations => {
  const found = new Map<NodeId, Reservation>()
  for (const { spec, modifiedIndex } of rows)
    if (spec.reserved !== undefined)
      found.set(spec.name as NodeId, { index: modifiedIndex, parts: spec.reserved })
  return found
})

/** Undefined: the role has reserved nothing there. */
export const reservationIndexOf = (
  state: Pick<State, 'objects'>,
  { node, role }: { readonly node: NodeId; readonly role: string },
): number | undefined => {
  const reservation = reservationsOf(state).get(node)
  return reservation?.parts.some(part => part.role === role) ? reservation.index : undefined
}

/** Volumes of the node that pods have now. */
export const usedVolumes = (state: State, node: NodeId): readonly string[] =>
  podsOfNode(state, node).flatMap(({ volumes = [] }) => volumes)

type Use = Pick<Pod, 'workload' | 'resources'>

/** What the role's frameworks leave of each reserved part. */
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

/** What others must leave free on a node. */
export const unusedOn = (state: State, node: NodeId, uses?: readonly Use[]): Resources =>
  sumOf(unusedParts(state, node, uses))

/** By node. */
export const unusedReservations = (state: State): ReadonlyMap<NodeId, Resources> =>
  new Map([...reservationsOf(state).keys()].map(node => [node, unusedOn(state, node)]))

/** It belongs to a framework one of whose roles has reserved room. Its room was offered to it, so nothing is kept from it. */
export const hasReservedRoom = (state: State, workload: string): boolean => {
  const reservations = reservationsOf(state)
  if (reservations.size === 0) return false
  const roles = frameworkRolesOf(state, workload)
  return reservations.values().some(({ parts }) => parts.some(({ role }) => roles.includes(role)))
}
