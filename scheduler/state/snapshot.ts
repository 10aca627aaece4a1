/** Converts the state to plain data and back, for snapshots and digests. */

import assert from 'node:assert'
import type { Cluster, Token } from '../model/access.ts'
import type { Node, NodeId } from '../model/node.ts'
import type { ClusterObject } from '../model/object.ts'
import { objectKey } from '../model/object-key.ts'
import type { Pod } from '../model/pod.ts'
import type { Workload } from '../model/workload.ts'
import { compareText, isSame } from '../primitives/canonical.ts'
import { restoreTrails, type TrailsData, trailsData } from './audit-trail.ts'
import type { Outcome } from './commands.ts'
import { allObjects } from './object-table.ts'
import { compareObjects, comparePods, compareWorkloads } from './order.ts'
import type { State } from './state.ts'
import { DEPARTED_KEPT_MAX, emptyTables, insertPod, REQUESTS_KEPT_MAX } from './tables.ts'

const FORMAT = 1

/**
 * Equal states give equal snapshots, because rows are sorted by creation and name. Secondary indexes are not included.
 */
export type SnapshotData = {
  readonly format: 1
  readonly index: number
  readonly term: number
  readonly cluster: Cluster | null
  readonly nodes: readonly Node[]
  readonly departed: readonly (readonly [id: NodeId, name: string])[]
  readonly tokens: readonly Token[]
  readonly workloads: readonly Workload[]
  readonly pods: readonly Pod[]
  /** Absent if there are no objects. */
  readonly objects?: readonly ClusterObject[]
  readonly requests: readonly (readonly [requestId: string, outcome: Outcome])[]
  /** Absent in old snapshots. */
  readonly forgottenIndex?: number
  /** Absent in old snapshots. */
  readonly audit?: TrailsData
}

/**
 * Takes a shallow copy: rows are immutable, so only the tables are copied. The result is cheap to take, and may be
 * encoded later.
 */
export const snapshotOf = (state: State): SnapshotData => ({
  format: FORMAT,
  index: state.index,
  term: state.term,
  cluster: state.cluster,
  nodes: [...state.nodes.values()].sort((a, b) => a.joinedIndex - b.joinedIndex || compareText(a.id, b.id)),
  departed: [...state.departed],
  tokens: [...state.tokens.values()].sort((a, b) => compareText(a.id, b.id)),
  workloads: [...state.workloads.values()].sort(compareWorkloads),
  pods: [...state.pods.values()].sort(comparePods),
  ...(state.objects.size > 0 ? { objects: [...allObjects(state).values()].sort(compareObjects) } : {}),
  requests: [...state.requests],
  forgottenIndex: state.forgottenIndex,
  audit: trailsData(state.audit),
})

/**
 * Throws an AssertionError that names the violated invariant if `data` did not come from `snapshotOf` in this format.
 */
export const restoreState = (data: unknown): State => {
  assert(typeof data === 'object' && data !== null, 'a snapshot is a record')
  const snapshot = data as SnapshotData
  assert.equal(snapshot.format, FORMAT, 'a snapshot of a known format')
  for (const table of ['nodes', 'departed', 'tokens', 'workloads', 'pods', 'requests'] as const)
    assert(Array.isArray(snapshot[table]), `table ${table} is a list`)
  assert(Number.isSafeInteger(snapshot.index) && snapshot.index >= 0, 'an index counts entries')
  assert(Number.isSafeInteger(snapshot.term) && snapshot.term >= 0, 'a term counts elections')
  assert(snapshot.requests.length <= REQUESTS_KEPT_MAX, 'the table of requests is bounded')
  assert(snapshot.departed.length <= DEPARTED_KEPT_MAX, 'the table of departed nodes is bounded')

  const tables = emptyTables()
  tables.index = snapshot.index
  tables.term = snapshot.term
  tables.cluster = snapshot.cluster
  fill(tables.nodes, snapshot.nodes, node => node.id)
  for (const [id, name] of snapshot.departed) tables.departed.set(id, name)
  fill(tables.tokens, snapshot.tokens, token => token.id)
  fill(tables.workloads, snapshot.workloads, workload => workload.spec.name)
  fill(tables.objects, snapshot.objects ?? [], object => objectKey(object.spec))
  for (const [requestId, outcome] of snapshot.requests) tables.requests.set(requestId, outcome)
  tables.forgottenIndex = snapshot.forgottenIndex ?? 0
  tables.audit = restoreTrails(snapshot.audit)
  const intern = createInterner(tables)
  for (const pod of [...snapshot.pods].sort(comparePods)) {
    assert(tables.nodes.has(pod.node), 'the node of a pod is known')
    assert(pod.modifiedIndex <= tables.index, 'no row is newer than the state')
    insertPod(tables, intern(pod))
  }
  return tables
}

/**
 * Returns a function that interns pod fields, to save memory. Pods created by one plan share most field values, but
 * decoding a snapshot gives each pod its own strings and arrays.
 */
const createInterner = ({ nodes }: Pick<State, 'nodes'>): ((pod: Pod) => Pod) => {
  /** The most recently seen pod of each workload. */
  const known = new Map<string, Pod>()
  return pod => {
    const last = known.get(pod.workload)
    const shared: Record<string, unknown> = { ...pod, node: nodes.get(pod.node)!.id }
    for (const key in last) {
      const value = last[key as keyof Pod]
      if (typeof value !== 'number' && key !== 'node' && isSame(value, shared[key])) shared[key] = value
    }
    known.set(pod.workload, shared as Pod)
    return shared as Pod
  }
}

const fill = <K, Row extends object>(
  table: Pick<Map<K, Row>, 'has' | 'set'>,
  rows: readonly Row[],
  keyOf: (row: Row) => K,
): void => {
  for (const row of rows) {
    assert(typeof row === 'object' && row !== null, 'a row is a record')
    assert(!table.has(keyOf(row)), 'a key is used once')
    table.set(keyOf(row), row)
  }
}
