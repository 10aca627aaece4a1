/** Computes which reserved resources of a node are unused and can be offered. Pure. */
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
import { type Entry, reservedEntries, volumeOf, without } from '../model/reservations.ts'
import { documentOf } from '../tasks/document.ts'
import { isDone } from '../tasks/terminal.ts'

/**
 * One object per node. Tutti's scheduler reads only the object's `reserved` amounts; its document holds the resources
 * as frameworks sent them.
 */
export const ENTRIES_KIND = defineKind<readonly Entry[]>(RESERVATION_KIND.name, 'mesos')
const MIB = 1024 ** 2
const GIGABYTE = 1e9

/** Returns the node's reservation entries for all roles. */
export const entriesOn = (state: Pick<State, 'objects'>, node: NodeId): readonly Entry[] =>
  ENTRIES_KIND.read(state, node) ?? []

/**
 * Returns the node's unreserved disk in MiB. The size counts as 0 until the node has reported it. Usage is not
 * subtracted: pods share the node's disk, and none start there when it is full.
 */
export const freeDiskOf = (state: Pick<State, 'objects'>, { id, attributes }: Node): number => {
  const all = Math.floor((Number(attributes?.['node.disk'] ?? 0) * GIGABYTE) / MIB)
  return entriesOn(state, id).reduce((left, { name, value }) => (name === 'disk' ? left - value : left), all)
}

/** Returns the node's reservation entries minus what the tasks in `pods` use. */
export const unusedEntries = (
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
  const remaining = new Map([
    ['cpus', reserved.cpuMillis / 1_000],
    ['mem', Math.floor((1_000 * reserved.memoryBytes) / MIB) / 1_000],
  ])
  return unusedEntries(state, node).flatMap(entry => {
    if (entry.role !== role) return []
    const value = Math.min(entry.value, remaining.get(entry.name) ?? entry.value)
    if (remaining.has(entry.name)) remaining.set(entry.name, remaining.get(entry.name)! - value)
    return value > 0 ? [{ ...entry, value }] : []
  })
}

/**
 * Throws E_INVALID if a persistent volume does not exist, is used by another task, or belongs to none of the
 * framework's `roles`.
 */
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
  // Ignore pods whose containers have exited: a framework gets TASK_FINISHED before the pod terminates, and may launch
  // the next task at once.
  const running = podsOfNode(state, node).filter(pod => !isDone(pod))
  let free = unusedEntries(state, node, running)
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
