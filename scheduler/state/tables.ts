/** The writable tables of the state, and the functions that keep their secondary indexes consistent. */

import assert from 'node:assert'
import type { Cluster, Token } from '../model/access.ts'
import type { Resources } from '../model/container.ts'
import { isEnded } from '../model/lifecycle.ts'
import type { Node, NodeId } from '../model/node.ts'
import type { Pod, PodId } from '../model/pod.ts'
import { isDesiredSlot } from '../model/slots.ts'
import type { Workload } from '../model/workload.ts'
import { emptyTrails, type WritableTrails } from './audit-trail.ts'
import { ChangeRecorder, type RowChange, Table } from './changes.ts'
import type { Outcome } from './commands.ts'
import { ObjectTable, type WritableObjects } from './object-table.ts'
import { comparePods, compareWorkloads } from './order.ts'
import type { State } from './state.ts'

/**
 * The size of the deduplication table. A node's retry after this many other requests is no longer recognized, and is
 * rejected as too old. If the client sends the write again as a new request, it is applied again.
 */
export const REQUESTS_KEPT_MAX = 10_000
/**
 * How many tombstones of departed nodes are retained. A node whose tombstone was evicted could join again with a valid
 * token.
 */
export const DEPARTED_KEPT_MAX = 10_000
/** How many terminated pods are retained for each desired slot (replica). A slot beyond the count retains one. */
export const ENDED_KEPT_PER_SLOT = 5

/** The writable interface of a table, for `apply`. */
export type Rows<Key, Row> = Map<Key, Row> & {
  isSorted(compare: (a: Row, b: Row) => number): boolean
  sort(compare: (a: Row, b: Row) => number): void
}

export type Tables = {
  index: number
  term: number
  cluster: Cluster | null
  /** Records every write to a row, including the cluster's row. */
  readonly recorder: ChangeRecorder
  readonly nodes: Rows<NodeId, Node>
  readonly departed: Map<NodeId, string>
  readonly tokens: Rows<string, Token>
  readonly workloads: Rows<string, Workload>
  readonly pods: Rows<PodId, Pod>
  readonly objects: WritableObjects
  readonly podsByWorkload: Map<string, Set<PodId>>
  readonly podsBySlot: Map<string, Map<number, readonly PodId[]>>
  readonly podsByNode: Map<NodeId, Set<PodId>>
  readonly requests: Map<string, Outcome>
  forgottenIndex: number
  audit: WritableTrails
}

/** Returns a slot's name, such as `web.2`. Users also refer to the slot's pod by this name. */
export const slotKey = (workload: string, slot: number): string => `${workload}.${slot}`

export const emptyTables = (): Tables => {
  const recorder = new ChangeRecorder()
  return {
    recorder,
    index: 0,
    term: 0,
    cluster: null,
    nodes: new Table('node', recorder),
    departed: new Map(),
    tokens: new Table('token', recorder),
    workloads: new Table('workload', recorder),
    pods: new Table('pod', recorder),
    objects: new ObjectTable('object', recorder),
    podsByWorkload: new Map(),
    podsBySlot: new Map(),
    podsByNode: new Map(),
    requests: new Map(),
    forgottenIndex: 0,
    audit: emptyTrails(),
  }
}

export const emptyState = (): State => emptyTables()

/** Casts the state to its writable type. Only the state machine (apply/) may write through it. */
export const tablesOf = (state: State): Tables => state as Tables

/** Returns the row changes of the last applied entry. Each change is returned only once. */
export const takeChanges = (state: State): readonly RowChange[] => tablesOf(state).recorder.take()

export const setCluster = (tables: Tables, cluster: Cluster): void => {
  tables.recorder.record('cluster', tables.cluster, cluster)
  tables.cluster = cluster
}

const addTo = <K>(index: Map<K, Set<PodId>>, key: K, id: PodId): Set<PodId> => {
  const ids = index.get(key) ?? new Set()
  if (ids.size === 0) index.set(key, ids)
  return ids.add(id)
}

const removeFrom = <K>(index: Map<K, Set<PodId>>, key: K, id: PodId): void => {
  const ids = index.get(key)
  if (!ids?.delete(id)) return
  if (ids.size === 0) index.delete(key)
}

/**
 * Caches `requestsOnNode` by the node's set in `podsByNode`, so a rebuilt or forked index starts without sums. A new pod
 * is added to the sum. Any other change drops the sum, so that the result never depends on the replica's history.
 */
const requestSums = new WeakMap<ReadonlySet<PodId>, { cpuMillis: number; memoryBytes: number }>()

/** Sums the requests of a node's non-terminated pods, oldest first. The result is valid until the next write. */
export const requestsOnNode = ({ pods, podsByNode }: Tables, node: NodeId): Resources => {
  const ids = podsByNode.get(node)
  const known = ids && requestSums.get(ids)
  if (known) return known
  const sum = { cpuMillis: 0, memoryBytes: 0 }
  if (ids === undefined) return sum
  for (const id of ids) addRequests(sum, pods.get(id)!)
  requestSums.set(ids, sum)
  return sum
}

const addRequests = (sum: { cpuMillis: number; memoryBytes: number }, { resources }: Pod): void => {
  sum.cpuMillis += resources.cpuMillis
  sum.memoryBytes += resources.memoryBytes
}

const forgetRequests = ({ podsByNode }: Tables, { node }: Pod): void => {
  const ids = podsByNode.get(node)
  if (ids) requestSums.delete(ids)
}

const addToNode = ({ podsByNode }: Tables, pod: Pod): void => {
  const sum = requestSums.get(addTo(podsByNode, pod.node, pod.id))
  if (sum) addRequests(sum, pod)
}

const removeFromNode = (tables: Tables, pod: Pod): void => {
  forgetRequests(tables, pod)
  removeFrom(tables.podsByNode, pod.node, pod.id)
}

/** Most slots have one pod, so their ids are in immutable arrays, which take a third of the memory of a set. */
const addToSlot = ({ podsBySlot }: Tables, { workload, slot, id }: Pod): void => {
  const slots = podsBySlot.get(workload) ?? new Map<number, readonly PodId[]>()
  if (slots.size === 0) podsBySlot.set(workload, slots)
  const ids = slots.get(slot)
  slots.set(slot, ids === undefined ? [id] : [...ids, id])
}

const removeFromSlot = ({ podsBySlot }: Tables, { workload, slot, id }: Pod): void => {
  const slots = podsBySlot.get(workload)
  const others = slots?.get(slot)?.filter(other => other !== id)
  if (slots === undefined || others === undefined) return
  if (others.length > 0) slots.set(slot, others)
  else slots.delete(slot)
  if (slots.size === 0) podsBySlot.delete(workload)
}

export const insertPod = (tables: Tables, pod: Pod): void => {
  assert(!tables.pods.has(pod.id), 'a pod id is used once')
  tables.pods.set(pod.id, pod)
  addToIndexes(tables, pod)
}

/** Adds a pod to the secondary indexes. `insertPod` already calls this. */
export const addToIndexes = (tables: Tables, pod: Pod): void => {
  addTo(tables.podsByWorkload, pod.workload, pod.id)
  addToSlot(tables, pod)
  if (!isEnded(pod.state)) addToNode(tables, pod)
}

export const deletePod = (tables: Tables, pod: Pod): void => {
  tables.pods.delete(pod.id)
  removeFrom(tables.podsByWorkload, pod.workload, pod.id)
  removeFromSlot(tables, pod)
  removeFromNode(tables, pod)
}

/**
 * Replaces a pod's row. A terminated pod leaves its node's index, and is deleted immediately if its workload no longer
 * exists.
 */
export const updatePod = (tables: Tables, pod: Pod): void => {
  const before = tables.pods.get(pod.id)
  assert(before !== undefined && !isEnded(before.state), 'only a live pod changes')
  assert(before.node === pod.node && before.slot === pod.slot, 'a pod never moves')
  tables.pods.set(pod.id, pod)
  if (pod.resources !== before.resources) forgetRequests(tables, pod)
  if (!isEnded(pod.state)) return
  removeFromNode(tables, pod)
  pruneRevision(tables, pod)
  pruneEnded(tables, pod)
}

/** Renames a workload and its pods, and sorts the tables again, because the name is part of the sort order. */
export const renameRows = (tables: Tables, name: string, renamed: Workload): void => {
  const workload = renamed.spec.name
  const pods = podsOfWorkload(tables, name)
  tables.workloads.delete(name)
  tables.workloads.set(workload, renamed)
  tables.workloads.sort(compareWorkloads)
  for (const pod of pods) {
    removeFrom(tables.podsByWorkload, name, pod.id)
    removeFromSlot(tables, pod)
  }
  for (const pod of pods) {
    const row = { ...pod, workload, modifiedIndex: tables.index }
    tables.pods.set(pod.id, row)
    addTo(tables.podsByWorkload, workload, pod.id)
    addToSlot(tables, row)
  }
  if (tables.pods.isSorted(comparePods)) return
  tables.pods.sort(comparePods)
  tables.podsByNode.clear()
  for (const pod of tables.pods.values()) if (!isEnded(pod.state)) addToNode(tables, pod)
}

/** Whether the workload has a non-terminated pod of this generation. */
export const hasLivePod = (state: State, workload: string, generation: number): boolean => {
  for (const id of state.podsByWorkload.get(workload) ?? []) {
    const pod = state.pods.get(id)!
    if (pod.generation === generation && !isEnded(pod.state)) return true
  }
  return false
}

/** Deletes the template of an older generation once its last pod has terminated. */
const pruneRevision = (tables: Tables, { workload: name, generation }: Pod): void => {
  const workload = tables.workloads.get(name)
  if (!workload?.past.some(past => past.generation === generation)) return
  if (hasLivePod(tables, name, generation)) return
  const past = workload.past.filter(other => other.generation !== generation)
  tables.workloads.set(name, { ...workload, past })
}

const pruneEnded = (tables: Tables, ended: Pod): void => {
  const workload = tables.workloads.get(ended.workload)
  if (!workload) return deletePod(tables, ended)
  const isDesired = workload.spec.kind === 'global' || isDesiredSlot(workload, ended.slot)
  const keptMax = isDesired ? ENDED_KEPT_PER_SLOT : 1
  const retained = podsOfSlot(tables, ended.workload, ended.slot).filter(pod => isEnded(pod.state))
  for (const pod of retained.slice(0, Math.max(0, retained.length - keptMax))) deletePod(tables, pod)
}

/** Returns a slot's pods, including retained terminated pods, oldest first. */
export const podsOfSlot = (state: State, workload: string, slot: number): Pod[] =>
  state.podsBySlot
    .get(workload)
    ?.get(slot)
    ?.map(id => state.pods.get(id)!) ?? []

/** Like `podsOfSlot`, for a `slotKey` such as `web.2`. Any other string has no pods. */
export const podsOfSlotKey = (state: State, key: string): Pod[] => {
  const dot = key.lastIndexOf('.')
  const [workload, slot] = [key.slice(0, dot), Number(key.slice(dot + 1))]
  return slotKey(workload, slot) === key ? podsOfSlot(state, workload, slot) : []
}

/** Returns a workload's pods, including retained terminated pods, oldest first. */
export const podsOfWorkload = (state: State, workload: string): Pod[] =>
  rowsOf(state, state.podsByWorkload.get(workload))

/** Returns a node's non-terminated pods. */
export const podsOfNode = (state: State, node: NodeId): Pod[] => rowsOf(state, state.podsByNode.get(node))

const rowsOf = (state: State, ids: ReadonlySet<PodId> | undefined): Pod[] => {
  const rows: Pod[] = []
  if (ids !== undefined) for (const id of ids) rows.push(state.pods.get(id)!)
  return rows
}

/** Deletes the terminated pods of a workload that was just deleted. */
export const deleteEndedPods = (tables: Tables, name: string): void => {
  for (const pod of podsOfWorkload(tables, name)) if (isEnded(pod.state)) deletePod(tables, pod)
}

/**
 * A long-lived iterator for each deduplication table, positioned at the oldest request. A new iterator would have to
 * skip thousands of deleted entries that the Map has not compacted yet.
 */
const oldestRequests = new WeakMap<Tables['requests'], Iterator<[string, Outcome]>>()

export const rememberRequest = (tables: Tables, requestId: string, outcome: Outcome): void => {
  const { requests } = tables
  requests.set(requestId, outcome)
  if (requests.size <= REQUESTS_KEPT_MAX) return
  const oldest = oldestRequests.get(requests) ?? requests.entries()
  oldestRequests.set(requests, oldest)
  while (requests.size > REQUESTS_KEPT_MAX) {
    const [evicted, { index }] = oldest.next().value as [string, Outcome]
    requests.delete(evicted)
    tables.forgottenIndex = index
  }
}
