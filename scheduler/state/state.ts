/**
 * The replicated state. Only `apply` changes its tables, in place. Rows are immutable plain data, so readers may retain
 * a row and compare it by identity.
 */

import type { Cluster, Token } from '../model/access.ts'
import type { AuditTrails } from '../model/audit.ts'
import type { Node, NodeId } from '../model/node.ts'
import type { ClusterObject } from '../model/object.ts'
import type { Pod, PodId } from '../model/pod.ts'
import type { Workload } from '../model/workload.ts'
import type { Outcome } from './commands.ts'

/**
 * Returns a row's value in a secondary index, or undefined to omit the row. The function must be pure and defined once,
 * because the table keeps one index per function object.
 */
export type IndexFunction = (row: ClusterObject) => string | undefined

export type ObjectReader = Pick<ReadonlyMap<string, ClusterObject>, 'get' | 'has' | 'size'> & {
  /**
   * Returns the rows with this index value, oldest first. It returns the same array until one of those rows changes, so
   * `memoized` can use the array as a key.
   */
  select(index: IndexFunction, value: string): readonly ClusterObject[]
  /** Returns the index values that have at least one row. */
  indexValues(index: IndexFunction): Pick<ReadonlySet<string>, 'has' | 'keys'>
}

export type State = {
  /** The index and term of the last applied log entry. */
  readonly index: number
  readonly term: number
  readonly cluster: Cluster | null
  readonly nodes: ReadonlyMap<NodeId, Node>
  /**
   * Tombstones: the names of nodes that left and whose rows were deleted, by id, oldest first. At most
   * DEPARTED_KEPT_MAX.
   */
  readonly departed: ReadonlyMap<NodeId, string>
  readonly tokens: ReadonlyMap<string, Token>
  readonly workloads: ReadonlyMap<string, Workload>
  readonly pods: ReadonlyMap<PodId, Pod>
  /** The cluster objects by `objectKey`, such as `config/prod/db`. Read them through their kind (`defineKind`). */
  readonly objects: ObjectReader
  /** Secondary index: the ids of a workload's pods, including retained terminated pods, oldest first. */
  readonly podsByWorkload: ReadonlyMap<string, ReadonlySet<PodId>>
  /**
   * Secondary index by workload and slot number: the ids of a slot's pods, including retained terminated pods, oldest
   * first. Read it through `podsOfSlot`.
   */
  readonly podsBySlot: ReadonlyMap<string, ReadonlyMap<number, readonly PodId[]>>
  /** Secondary index: the ids of a node's non-terminated pods. */
  readonly podsByNode: ReadonlyMap<NodeId, ReadonlySet<PodId>>
  /**
   * The deduplication table: the outcomes of recent requests by request id, oldest first. A retry gets the stored
   * outcome. At most REQUESTS_KEPT_MAX.
   */
  readonly requests: ReadonlyMap<string, Outcome>
  /** The index of the last entry whose outcome was evicted from `requests`. */
  readonly forgottenIndex: number
  readonly audit: AuditTrails
}
