/** Chooses new nodes for all volumes of a node that is drained or leaves. Groups stay together. */

import type { Resources } from '../model/container.ts'
import type { Node, NodeId } from '../model/node.ts'
import { VOLUME_KIND } from '../objects/kinds.ts'
import { fitsResources, freeOn } from '../rules/nodes/capacity.ts'
import { findVolumeGroups, groupCopyOf, type VolumeGroup } from '../rules/volumes/groups.ts'
import {
  buildConflictCheck,
  findExclusion,
  isUnavailable,
  pickLowest,
  requestsOfGroup,
} from '../rules/volumes/hosts.ts'
import { isPlainVolume } from '../rules/workloads/volume-policies.ts'
import { add, NOTHING } from '../share/amount.ts'
import type { State } from '../state/state.ts'

export type Evacuation =
  /** `to` is the group's own node if a move to the evacuated node is only cancelled. */
  | { readonly type: 'moves'; readonly moves: readonly { readonly group: VolumeGroup; readonly to: Node }[] }
  | { readonly type: 'blocked'; readonly volume: string; readonly reason: string }

const NAMED_MAX = 3

/**
 * Also redirects the moves whose target is the node. A move that is under way continues. Otherwise a standby is
 * preferred, because it already has the pods' images.
 */
export const planEvacuation = (state: State, id: NodeId): Evacuation => {
  const names = VOLUME_KIND.list(state)
    .filter(({ spec, status }) => !spec.shared && [spec.node, spec.movingTo, status?.move?.to].includes(id))
    .map(({ spec }) => spec.name)
  const others = [...state.nodes.values()].filter(node => node.id !== id && node.state !== 'left')
  const planned = new Map<NodeId, Resources & { count: number }>()
  const moves: { group: VolumeGroup; to: Node }[] = []
  for (const group of findVolumeGroups(state, names)) {
    const { spec, status } = group.volumes[0]!
    const blocked = (reason: string): Evacuation => ({ type: 'blocked', volume: spec.name, reason })
    if (group.volumes.some(row => row.status?.pending)) return blocked('it is being promoted or restored')
    const mounted = group.volumes.find(
      row => group.owner === id && !isPlainVolume(row.spec) && !row.spec.movingTo && !row.status?.move,
    )
    if (mounted !== undefined)
      return blocked(`${mounted.spec.name} has a driver or mount options, so Tutti does not manage its files`)
    const requests = requestsOfGroup(group)
    const findConflict = buildConflictCheck(state, group)
    const whyNot = (node: Node): string | null => {
      const why = findExclusion(group, node) ?? (isUnavailable(node) ? 'takes no new pods' : null)
      if (why !== null || node.id === group.owner) return why
      const earlier = planned.get(node.id)
      const fits = earlier === undefined || fitsResources(freeOn(state, node), earlier, requests)
      return findConflict(node) ?? (fits ? null : 'has too little free capacity for the pods')
    }
    const to = pickLowest(
      others.filter(node => whyNot(node) === null),
      node => [
        node.id !== group.owner,
        node.id !== (status?.move?.to ?? spec.movingTo),
        groupCopyOf(group, node.id) === null,
        planned.get(node.id)?.count ?? 0,
        -freeOn(state, node).memoryBytes,
      ],
    )
    if (to === undefined)
      return blocked(
        others
          .slice(0, NAMED_MAX)
          .map(node => `${node.name} ${whyNot(node)}`)
          .join('; ') || 'the cluster has no other node',
      )
    const sum = { ...(planned.get(to.id) ?? { ...NOTHING, count: 0 }) }
    add(sum, requests)
    planned.set(to.id, { ...sum, count: sum.count + 1 })
    moves.push({ group, to })
  }
  return { type: 'moves', moves }
}

/** Lists the volumes of which this standby has the only copy on a member, because their own node is not alive. */
export const findLastCopies = (state: State, id: NodeId): readonly string[] =>
  VOLUME_KIND.list(state).flatMap(({ spec, status }) => {
    const holders = status?.standbys.filter(({ copy }) => copy !== undefined).map(({ node }) => node) ?? []
    const isAlive = (node: NodeId | null): boolean =>
      node !== null && node !== id && state.nodes.get(node)?.state === 'alive'
    return holders.includes(id) && ![spec.node, ...holders].some(isAlive) ? [spec.name] : []
  })
