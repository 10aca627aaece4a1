/**
 * The replicated state. Only `apply` changes its tables, in place. Rows are immutable, so readers may keep a row and compare it by identity.
 * All content is plain data.
 */

import type { Cluster, Token } from '../model/access.ts'
import type { AuditTrails } from '../model/audit.ts'
import type { Node, NodeId } from '../model/node.ts'
import type { ClusterObject } from '../model/object.ts'
import type { Pod, PodId } from '../model/pod.ts'
import type { Workload } from '../model/workload.ts'
import type { Outcome } from './commands.ts'

/** The value under which an index lists a row; undefined: not listed. It must be pure, and a constant: the table keeps an index per function. */
export type IndexFunction = (row: ClusterObject) => string | undefined

export type ObjectReader = Pick<ReadonlyMap<string, ClusterObject>, 'get' | 'has' | 'size'> & {
  /** In the order of the table, oldest first. Returns the same array until one of its rows changes, so `memoized` can use it as a key. */
  select(index: IndexFunction, value: string): readonly ClusterObject[]
  /** The values that have at least one row. */
  indexValues(index: IndexFunction): Pick<ReadonlySet<string>, 'has' | 'keys'>
}

export type State = {
  /** Index and term of the last applied entry. */
  readonly index: number
  readonly term: number
  readonly cluster: Cluster | null
  readonly nodes: ReadonlyMap<NodeId, Node>
  /** Names of nodes that left and whose rows are gone, by id; oldest first, at most DEPARTED_KEPT_MAX. */
  readonly departed: ReadonlyMap<NodeId, string>
  readonly tokens: ReadonlyMap<string, Token>
  readonly workloads: ReadonlyMap<string, Workload>
  readonly pods: ReadonlyMap<PodId, Pod>
  /** Cluster objects by `objectKey`: `config/prod/db`. Read them through their kind (`defineKind`). */
  readonly objects: ObjectReader
  /** Secondary index: the ids of all kept pods of a workload, oldest first. */
  readonly podsByWorkload: ReadonlyMap<string, ReadonlySet<PodId>>
  /** Secondary index by `slotKey` (`web.2`): the ids of all kept pods of a slot, oldest first. */
  readonly podsBySlot: ReadonlyMap<string, ReadonlySet<PodId>>
  /** Secondary index: the ids of the pods of a node that have not ended. */
  readonly podsByNode: ReadonlyMap<NodeId, ReadonlySet<PodId>>
  /** Outcomes of recent requests by request id, oldest first, at most REQUESTS_KEPT_MAX: a retry gets the first outcome. */
  readonly requests: ReadonlyMap<string, Outcome>
  /** The last entry whose outcome is no longer in `requests`. */
  readonly forgottenIndex: number
  /** The audit trail. */
  readonly audit: AuditTrails
}
