/**
 * The ReplicaSet kind. Combines standalone ReplicaSets with those that are derived from the revisions of Deployments.
 */

import { isEnded, podsOfWorkload, type State, type Workload } from '../../../../../../scheduler/index.ts'
import { forbidden } from '../../../core/errors.ts'
import {
  changesBetween,
  type Kind,
  type KubernetesDeps,
  type ObjectChange,
  type RemoveInput,
} from '../../../core/kind.ts'
import type { KubernetesObject, Metadata } from '../../../core/object.ts'
import { transactional } from '../../../requests/transaction.ts'
import {
  noteRemoval,
  type RemovalChange,
  type Removals,
  removalChangeOf,
  removalsOf,
} from '../../workloads/removals.ts'
import { revisionsOf } from '../../workloads/revisions.ts'
import { kindOfWorkload, objectNameOf, workloadsOfKind } from '../../workloads/workloads.ts'
import { untilEnded } from '../pods-ended.ts'
import { changedWorkloads, workloadKind } from '../workload-kind.ts'
import { REPLICA_SET } from './kind.ts'
import { podsOfRevision, replicaSetsOf } from './revision-sets.ts'

/**
 * Deletes a ReplicaSet of a Deployment. The ReplicaSet of the current revision is recreated immediately, with new pods,
 * unless the Deployment was deleted with `--cascade=orphan`. An older revision disappears, and is no longer available
 * for rollback.
 */
const removeSet = async (
  deps: KubernetesDeps,
  deployment: Workload,
  { request, object, graceSeconds, propagation, isDryRun }: RemoveInput,
): Promise<void> => {
  const { gateway, operations } = deps
  const state = gateway.state()
  const { name } = deployment.spec
  const revision = revisionsOf(deployment).findLast(
    ({ hash }) => object.metadata.name === `${objectNameOf(deployment)}-${hash}`,
  )
  if (isDryRun || revision === undefined) return
  const isOwned = removalsOf(state, name).object !== true
  const isOrphan = propagation === 'Orphan'
  if (!revision.isCurrent)
    await noteRemoval(deps, request, name, ({ revisions = [], ...rest }) => ({
      ...rest,
      revisions: [...revisions, revision.number],
    }))
  else if (!isOwned && isOrphan)
    await noteRemoval(deps, request, name, current => ({ ...current, sets: true }))
  // The Deployment adopts the orphaned pods again, so they keep running.
  if (isOrphan) return
  const pods = podsOfRevision(state, deployment, revision.hash)
  if (revision.isCurrent && !isOwned) await operations.workloads.remove.run(request, { name })
  else
    for (const pod of pods)
      await operations.containers.removePod.run(request, {
        pod: pod.id,
        graceMs: graceSeconds === null ? undefined : graceSeconds * 1_000,
      })
  if (propagation !== 'Foreground') return
  const ids = new Set(pods.map(({ id }) => id))
  await untilEnded(gateway, request.signal, () =>
    podsOfWorkload(gateway.state(), name).every(pod => !ids.has(pod.id) || isEnded(pod.state)),
  )
}

const OWNER = 'Deployment'

export const replicaSetKind = (deps: KubernetesDeps): Kind => {
  const own = workloadKind(deps, REPLICA_SET)
  const nowMs = (): number => deps.clock.wallMs()

  const listDerived = (state: State, namespace: string | null): readonly KubernetesObject[] =>
    [...workloadsOfKind(state, OWNER, namespace)].flatMap(workload => replicaSetsOf(state, workload, nowMs()))

  /** Finds a derived ReplicaSet and its Deployment. Null if no Deployment has a ReplicaSet of this name. */
  const find = (state: State, { namespace = '', name }: Pick<Metadata, 'namespace' | 'name'>) => {
    for (const owner of workloadsOfKind(state, OWNER, namespace)) {
      const set = replicaSetsOf(state, owner, nowMs()).find(({ metadata }) => metadata.name === name)
      if (set !== undefined) return { owner, set }
    }
    return null
  }

  /** Throws 403 for a derived ReplicaSet, which changes only through its Deployment. */
  const checkStandalone = ({ metadata }: KubernetesObject): void => {
    const found = find(deps.gateway.state(), metadata)
    if (found === null) return
    const why = `it is a revision of deployments.apps "${objectNameOf(found.owner)}"; update the Deployment instead`
    throw forbidden(REPLICA_SET, metadata.name, why)
  }

  const kind: Kind = {
    ...own,
    list: (state, namespace) => [...own.list(state, namespace), ...listDerived(state, namespace)],
    get: (state, namespace, name) =>
      own.get(state, namespace, name) ?? find(state, { namespace, name })?.set ?? null,
    *changes(state, entry) {
      yield* own.changes(state, entry)
      for (const { before, after } of changedWorkloads(entry.changes)) {
        const sets = (row: Workload | null): readonly KubernetesObject[] =>
          row !== null && kindOfWorkload(row) === OWNER ? replicaSetsOf(state, row, nowMs()) : []
        yield* changesBetween(sets(before), sets(after))
      }
      for (const change of entry.changes)
        yield* removalChanges(state, removalChangeOf(state, change), nowMs())
    },
    async put(input) {
      if (input.before !== null) checkStandalone(input.before)
      return own.put!(input)
    },
    async remove(input) {
      const found = find(deps.gateway.state(), input.object.metadata)
      return found === null ? own.remove!(input) : removeSet(deps, found.owner, input)
    },
  }
  return transactional(deps, kind, () => true)
}

function* removalChanges(state: State, change: RemovalChange | null, nowMs: number): Generator<ObjectChange> {
  if (change === null || kindOfWorkload(change.workload) !== OWNER) return
  const sets = (removals: Removals) => replicaSetsOf(state, change.workload, nowMs, removals)
  yield* changesBetween(sets(change.before), sets(change.after))
}
