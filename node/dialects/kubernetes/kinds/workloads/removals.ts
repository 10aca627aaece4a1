/**
 * What clients have removed although the cluster keeps it: the object of a workload whose pods stay (`--cascade=orphan`), earlier revisions of a
 * Deployment, and pods of a batch that have ended. A row of the state says so. No client sees it, and it goes with the workload.
 */
import type { ClusterObject, Pod, RowChange, State, Workload } from '../../../../../scheduler/index.ts'
import { WRITE_TIMEOUT_MS } from '../../../../api/operations/operation.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { Failure } from '../../../../diagnostics/errors.ts'
import type { KubernetesDeps } from '../../core/kind.ts'
import { defineRows } from '../../core/object.ts'
import { kindOfWorkload } from './workloads.ts'

const REMOVALS_KIND = defineRows<Removals>('removals')
/** Other clients may remove something of the same workload meanwhile. */
const ATTEMPTS_MAX = 8

export type Removals = {
  /** The object that the workload is. */
  readonly object?: true
  /** Of a Deployment: its ReplicaSets, too. */
  readonly sets?: true
  /** Of a Deployment: the numbers of revisions whose ReplicaSet is gone. */
  readonly revisions?: readonly number[]
  /** Ids of pods. */
  readonly pods?: readonly string[]
}

const recorded = (row: ClusterObject | null | undefined): Removals => REMOVALS_KIND.documentOf(row) ?? {}

type Objects = Pick<State, 'objects'>

export const removalsOf = (state: Objects, workload: string): Removals =>
  recorded(REMOVALS_KIND.get(state, workload))

/** Its object was removed, and its pods stay. */
export const isOrphaning = (state: Objects, { spec }: Pick<Workload, 'spec'>): boolean =>
  removalsOf(state, spec.name).object === true

/** Its pods belong to nothing that a client sees. */
export const hasLonePods = (state: Objects, workload: Workload): boolean => {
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

/** Null: the change is about something else, or went with the workload. */
export const removalChangeOf = (state: State, change: RowChange): RemovalChange | null => {
  if (change.table !== 'object') return null
  const { before, after } = change
  const row = after ?? before
  const workload = REMOVALS_KIND.is(row) ? state.workloads.get(row.spec.name) : undefined
  return workload === undefined ? null : { workload, before: recorded(before), after: recorded(after) }
}

const isConflict = (thrown: unknown): boolean => thrown instanceof Failure && thrown.code === 'E_CONFLICT'

/** `change`: from what is removed to what is removed then. Called again when another client was faster. */
export const noteRemoval = async (
  { gateway, operations }: Pick<KubernetesDeps, 'gateway' | 'operations'>,
  request: ApiRequest,
  name: string,
  change: (present: Removals) => Removals,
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
