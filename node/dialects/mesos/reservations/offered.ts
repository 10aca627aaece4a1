/** What of the reserved resources of a node is free for an offer. Pure. */
import {
  defineKind,
  type Node,
  type NodeId,
  type Offer,
  podsOfNode,
  RESERVATION_KIND,
  type State,
} from '../../../../scheduler/index.ts'
import { type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { documentOf } from '../tasks/document.ts'
import { isDone } from '../tasks/ends.ts'
import { type Entry, reservedEntries, volumeOf, without } from './entries.ts'

/** The scheduler reads the amounts in the row. The document has the resources as frameworks sent them. */
export const ENTRIES_KIND = defineKind<readonly Entry[]>(RESERVATION_KIND.name, 'mesos')
const MIB = 1024 ** 2
const GIGABYTE = 1e9

/** Of all roles. */
export const entriesOn = (state: Pick<State, 'objects'>, node: NodeId): readonly Entry[] =>
  ENTRIES_KIND.read(state, node) ?? []

/** In MiB, without what is reserved. Pods share the disk of their node, and none start there when it is full. 0: the node has not told its size. */
export const freeDiskOf = (state: Pick<State, 'objects'>, { id, attributes }: Node): number => {
  const all = Math.floor((Number(attributes?.['node.disk'] ?? 0) * GIGABYTE) / MIB)
  return entriesOn(state, id).reduce((left, { name, value }) => (name === 'disk' ? left - value : left), all)
}

/** Those that no task of the node names. */
export const unnamedEntries = (
  state: State,
  node: NodeId,
  pods = podsOfNode(state, node),
): readonly Entry[] => {
  const mounted = new Set(pods.flatMap(({ volumes = [] }) => volumes))
  let left: readonly Entry[] = entriesOn(state, node).filter(
    entry => entry.disk === undefined || !mounted.has(volumeOf(node, entry)),
  )
  for (const name of left.length === 0 ? [] : new Set(pods.map(({ workload }) => workload))) {
    const row = state.workloads.get(name)
    const tasks = (row && documentOf(row)?.tasks) ?? []
    for (const entry of tasks.flatMap(({ resources }) => reservedEntries(resources)))
      left = without(left, entry)
  }
  return left
}

export const offeredEntries = (state: State, { node, role, reserved }: Offer): readonly Entry[] => {
  if (reserved === undefined) return []
  const room = new Map([
    ['cpus', reserved.cpuMillis / 1_000],
    ['mem', Math.floor((1_000 * reserved.memoryBytes) / MIB) / 1_000],
  ])
  return unnamedEntries(state, node).flatMap(entry => {
    if (entry.role !== role) return []
    const value = Math.min(entry.value, room.get(entry.name) ?? entry.value)
    if (room.has(entry.name)) room.set(entry.name, room.get(entry.name)! - value)
    return value > 0 ? [{ ...entry, value }] : []
  })
}

/** Throws E_INVALID for a volume that is not there, that another task has, or that belongs to none of the framework's `roles`. */
export const checkVolumes = (
  state: State,
  node: NodeId,
  tasks: readonly JsonMap[],
  roles: readonly string[],
): void => {
  const foreign = tasks
    .flatMap(task => [task, mapOf(task.executor)].flatMap(({ resources }) => reservedEntries(resources)))
    .find(({ disk, role }) => disk !== undefined && !roles.includes(role))
  if (foreign !== undefined)
    throw invalid({
      message: `the volume ${mapOf(foreign.disk, 'persistence').id} belongs to the role ${foreign.role}, which the framework lacks`,
      try: 'the resource as an offer has it',
    })
  // A framework learns that a task has finished before the pod has ended, and may launch the next one at once.
  const running = podsOfNode(state, node).filter(pod => !isDone(pod))
  let free = unnamedEntries(state, node, running)
  for (const entry of tasks.flatMap(({ resources }) => reservedEntries(resources))) {
    if (entry.disk === undefined) continue
    const left = without(free, entry)
    if (left.length === free.length)
      throw invalid({
        message: `the agent has no free volume ${mapOf(entry.disk, 'persistence').id} like this`,
        why: 'another task uses it, or it was not created',
        try: 'the resource as an offer has it',
      })
    free = left
  }
}
