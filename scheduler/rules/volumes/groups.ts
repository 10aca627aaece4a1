/**
 * Volume groups. Volumes of one node that a pod mounts together must stay together and consistent with each other. So
 * they share their standbys and copy ids, and are promoted and moved as one. Groups are derived, not stored.
 */

import { isEnded } from '../../model/lifecycle.ts'
import type { NodeId } from '../../model/node.ts'
import { desiredSlots } from '../../model/slots.ts'
import type { VolumeCopy } from '../../model/volume.ts'
import type { Workload } from '../../model/workload.ts'
import { VOLUME_KIND } from '../../objects/kinds.ts'
import type { State } from '../../state/state.ts'
import { podsOfWorkload } from '../../state/tables.ts'
import { COPY_EVERY_MS_DEFAULT, isReplicated } from '../workloads/volume-policies.ts'
import { hasSlotVolumes, hasVolumes, ownVolumes } from '../workloads/volumes.ts'
import { managedVolumes, type VolumeObject } from './status.ts'

export type VolumeGroup = {
  readonly owner: NodeId
  /** Sorted by name. There is at least one. */
  readonly volumes: readonly VolumeObject[]
  /** The workloads that mount the volumes, each with the number of its pods that do when it runs. */
  readonly users: ReadonlyMap<Workload, number>
  /** The strictest settings of the replicated members. They apply to the other members too. */
  readonly replicas: number
  readonly copyEveryMs: number
  /** Null unless every replicated member allows automatic failover. */
  readonly maxDataLossMs: number | null
}

/** The volumes that `count` pods of a workload mount. A pod of an earlier version counts as 0. */
type Use = { readonly workload: Workload; readonly count: number; readonly volumes: readonly string[] }

const usesOf = (state: State, workload: Workload): readonly Use[] => {
  const { spec, past } = workload
  if (!hasVolumes(spec) && !past.some(hasVolumes)) return []
  const running = podsOfWorkload(state, spec.name).flatMap(({ state: podState, volumes }) =>
    volumes === undefined || isEnded(podState) ? [] : [{ workload, count: 0, volumes }],
  )
  const desired = hasSlotVolumes(spec)
    ? desiredSlots(workload).map(slot => ({ workload, count: 1, volumes: ownVolumes(state, spec, slot) }))
    : [{ workload, count: spec.count, volumes: ownVolumes(state, spec, 1) }]
  return [...desired, ...running]
}

const indexUses = (state: State): ReadonlyMap<string, readonly Use[]> => {
  const index = new Map<string, Use[]>()
  for (const workload of state.workloads.values())
    for (const use of usesOf(state, workload))
      for (const name of use.volumes) if (!index.get(name)?.push(use)) index.set(name, [use])
  return index
}

/** Returns the groups that contain the named volumes, each once. Volumes without a node have no group. */
export const findVolumeGroups = (state: State, names: readonly string[]): readonly VolumeGroup[] => {
  if (names.length === 0) return []
  const index = indexUses(state)
  const seen = new Set<string>()
  const groups: VolumeGroup[] = []
  for (const first of names) {
    const owner = VOLUME_KIND.get(state, first)?.spec.node ?? null
    if (owner === null || seen.has(first)) continue
    const members = new Set([first])
    const uses = new Set<Use>()
    // A breadth-first search: iteration also visits the members that are added meanwhile.
    for (const name of members)
      for (const use of index.get(name) ?? []) {
        uses.add(use)
        for (const other of use.volumes)
          if (VOLUME_KIND.get(state, other)?.spec.node === owner) members.add(other)
      }
    for (const name of members) seen.add(name)
    const volumes = [...members].sort().map(name => VOLUME_KIND.get(state, name)!)
    groups.push(buildGroup(owner, volumes, uses))
  }
  return groups
}

const buildGroup = (owner: NodeId, volumes: readonly VolumeObject[], uses: Iterable<Use>): VolumeGroup => {
  const users = new Map<Workload, number>()
  for (const { workload, count } of uses) users.set(workload, (users.get(workload) ?? 0) + count)
  const policies = volumes.flatMap(({ spec: { policy } }) => (policy && isReplicated(policy) ? [policy] : []))
  const intervals = policies.map(({ copyEveryMs = COPY_EVERY_MS_DEFAULT }) => copyEveryMs)
  const losses = policies.flatMap(({ maxDataLossMs }) => maxDataLossMs ?? [])
  return {
    owner,
    volumes,
    users,
    replicas: Math.max(1, ...policies.map(({ replicas = 1 }) => replicas)),
    copyEveryMs: intervals.length === 0 ? COPY_EVERY_MS_DEFAULT : Math.min(...intervals),
    maxDataLossMs: losses.length > 0 && losses.length === policies.length ? Math.min(...losses) : null,
  }
}

export const findVolumeGroup = (state: State, name: string): VolumeGroup | null =>
  findVolumeGroups(state, [name])[0] ?? null

/** Lists the groups that require standbys, or still have some. */
export const findReplicatedGroups = (state: State): readonly VolumeGroup[] =>
  findVolumeGroups(
    state,
    managedVolumes(state)
      .filter(
        ({ spec, status }) =>
          isReplicated(spec.policy) || status?.standbys.length || status?.standbyProblem || status?.pending,
      )
      .map(({ spec }) => spec.name),
  )

/** Lists the nodes that are a standby of any member. */
export const standbyNodesOf = ({ volumes }: Pick<VolumeGroup, 'volumes'>): readonly NodeId[] => [
  ...new Set(volumes.flatMap(({ status }) => status?.standbys.map(({ node }) => node) ?? [])),
]

/** Returns the node's copy of the whole group. Null unless it has the same copy of every member. */
export const groupCopyOf = ({ volumes }: Pick<VolumeGroup, 'volumes'>, node: NodeId): VolumeCopy | null => {
  const copies = volumes.map(({ status }) => status?.standbys.find(one => one.node === node)?.copy)
  const [first] = copies
  return first !== undefined && copies.every(copy => copy?.id === first.id) ? first : null
}
