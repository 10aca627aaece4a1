/**
 * Tombstones for objects that a Kubernetes client deleted but whose data Tutti still needs: a controller whose pods
 * keep running (`--cascade=orphan`), old revisions of a Deployment, and terminated pods of a Job. Each workload has at
 * most one such record, which clients cannot see and which is deleted with the workload.
 */
import type { ClusterObject, Pod, RowChange, State, Workload } from '../../../../../scheduler/index.ts'
import { WRITE_TIMEOUT_MS } from '../../../../api/operations/operation.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { Failure } from '../../../../diagnostics/errors.ts'
import type { KubernetesDeps } from '../../core/kind.ts'
import { defineRows } from '../../core/object.ts'
import { kindOfWorkload } from './workloads.ts'

const REMOVALS_KIND = defineRows<Removals>('removals')
/** Limits retries after conflicts with other clients that update the same record. */
const ATTEMPTS_MAX = 8

export type Removals = {
  /** The controller object was deleted. */
  readonly object?: true
  /** The Deployment's ReplicaSets were deleted too. */
  readonly sets?: true
  /** The numbers of the Deployment's revisions whose ReplicaSet was deleted. */
  readonly revisions?: readonly number[]
  /** The IDs of deleted pods. */
  readonly pods?: readonly string[]
}

const recorded = (row: ClusterObject | null | undefined): Removals => REMOVALS_KIND.documentOf(row) ?? {}

type Objects = Pick<State, 'objects'>

export const removalsOf = (state: Objects, workload: string): Removals =>
  recorded(REMOVALS_KIND.get(state, workload))

/** Whether the controller object was deleted with `--cascade=orphan`, so that only its pods remain. */
export const isOrphaning = (state: Objects, { spec }: Pick<Workload, 'spec'>): boolean =>
  removalsOf(state, spec.name).object === true

/** Whether the workload's pods have no visible owner. */
export const hasOrphanPods = (state: Objects, workload: Workload): boolean => {
  const { object, sets } = removalsOf(state, workload.spec.name)
  return (kindOfWorkload(workload) === 'Deployment' ? sets : object) === true
}

export const isRemovedPod = (state: Objects, { id, workload }: Pick<Pod, 'id' | 'workload'>): boolean =>
  removalsOf(state, workload).pods?.includes(id) === true

export type RemovalChange = {
  readonly workload: Workload
  readonly before: Removals
  readonly after: Removals
}

/** Null if the change is not to a tombstone record, or if the record was deleted with its workload. */
export const removalChangeOf = (state: State, change: RowChange): RemovalChange | null => {
  if (change.table !== 'object') return null
  const { before, after } = change
  const row = after ?? before
  const workload = REMOVALS_KIND.is(row) ? state.workloads.get(row.spec.name) : undefined
  return workload === undefined ? null : { workload, before: recorded(before), after: recorded(after) }
}

const isConflict = (thrown: unknown): boolean => thrown instanceof Failure && thrown.code === 'E_CONFLICT'

/** Updates a workload's tombstones with optimistic locking. `change` is called again after a conflict. */
export const noteRemoval = async (
  { gateway, operations }: Pick<KubernetesDeps, 'gateway' | 'operations'>,
  request: ApiRequest,
  name: string,
  change: (current: Removals) => Removals,
): Promise<void> => {
  for (let count = 1; ; count++) {
    const row = REMOVALS_KIND.get(gateway.state(), name)
    const lock = row?.modifiedIndex ?? 0
    const input = { name, document: change(recorded(row)), lock, owner: `workload/${name}` }
    try {
      await operations.store(REMOVALS_KIND).put(request, input)
      return
    } catch (thrown) {
      if (!isConflict(thrown) || count === ATTEMPTS_MAX) throw thrown
      await gateway.read('linear', WRITE_TIMEOUT_MS)
    }
  }
}
