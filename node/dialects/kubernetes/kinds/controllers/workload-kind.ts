/** Implements list, get, watch, write and delete for a controller kind, on top of Tutti workloads. */

import { DEFAULT_NAMESPACE, isTemplate, type State, type Workload } from '../../../../../scheduler/index.ts'
import type { Json, JsonMap } from '../../../../api/manifests/json.ts'
import { acceptDocument } from '../../../../api/manifests/shared-workload.ts'
import { OPERATOR, VIEWER } from '../../../../api/operations/operation.ts'
import { Failure } from '../../../../diagnostics/errors.ts'
import type { Kind, KubernetesDeps, WriteInput } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { uidOf } from '../../core/row-metadata.ts'
import { transactional } from '../../requests/transaction.ts'
import { reapplyHpa } from '../autoscale/scale.ts'
import { hasAutoscalers } from '../autoscale/targets.ts'
import { withClassPriority } from '../pod-spec/priority-class.ts'
import { podWarnings } from '../pod-spec/warnings.ts'
import { claimTemplateWarnings } from '../volumes/binding.ts'
import { retainClaims } from '../volumes/claim-templates.ts'
import { isOrphaning, noteRemoval, removalChangeOf } from '../workloads/removals.ts'
import { withoutSelector } from '../workloads/selector.ts'
import { findWorkload, freeWorkloadName, kindOfWorkload, workloadsOfKind } from '../workloads/workloads.ts'
import type { Controller, DesiredState } from './controller.ts'
import { completeDocument, podSpecOf, podSpecPathOf, withPodSpec } from './defaults.ts'
import { untilPodsEnded } from './pods-ended.ts'
import { renderObject } from './render.ts'
import { subresourcesOf } from './subresources.ts'

export const workloadKind = (deps: KubernetesDeps, controller: Controller): Kind => {
  const { operations, gateway, clock } = deps
  const { translation, selectorOf, desiredStateOf = asWritten, hasScale, ...named } = controller
  const { withRow, statusOf, ...kind } = named
  const render = (state: State, workload: Workload): KubernetesObject =>
    renderObject(state, workload, controller, clock.wallMs())

  /** Pauses or resumes rollouts. */
  const steer = (request: WriteInput['request'], name: string, action: 'pause' | 'resume') =>
    operations.workloads.steer.run(request, { name, action })

  const own: Kind = {
    ...kind,
    withDefaults(document, before) {
      const old = before == null ? {} : podSpecOf(before)
      const change = (spec: JsonMap): JsonMap => withClassPriority(gateway.state(), spec, old)
      return completeDocument(controller, withPodSpec(document, change))
    },
    access: { read: VIEWER, write: OPERATOR },
    *list(state, namespace) {
      const rows = [...workloadsOfKind(state, kind.kind, namespace)].filter(row => !isOrphaning(state, row))
      for (const workload of rows) yield render(state, workload)
    },
    get(state, namespace, name) {
      const workload = findWorkload(state, kind.kind, namespace, name)
      return workload === null || isOrphaning(state, workload) ? null : render(state, workload)
    },
    *changes(state, { changes }) {
      for (const { before, after } of changedWorkloads(changes)) {
        const own = (row: Workload | null): KubernetesObject | null =>
          row !== null && kindOfWorkload(row) === kind.kind && !isOrphaning(state, row)
            ? render(state, row)
            : null
        yield { before: own(before), after: own(after) }
      }
      for (const each of changes) {
        const change = removalChangeOf(state, each)
        if (change === null || change.before.object === change.after.object) continue
        if (kindOfWorkload(change.workload) !== kind.kind) continue
        const object = render(state, change.workload)
        yield change.after.object ? { before: object, after: null } : { before: null, after: object }
      }
    },
    async put({ request, document: received, lock: asOf, isDryRun }) {
      const { name, namespace = DEFAULT_NAMESPACE } = received.metadata
      const state = gateway.state()
      const found = findWorkload(state, kind.kind, namespace, name)
      const isAdopted = found !== null && isOrphaning(state, found)
      // A recreated Job must run again, so it does not adopt the orphaned pods of its predecessor.
      const current = isAdopted && found.spec.kind === 'batch' && !isTemplate(found.spec) ? null : found
      const lock = isAdopted && current !== null ? current.modifiedIndex : asOf
      const requested =
        current === null || selectorOf === null
          ? received
          : withoutSelector(received, selectorOf(current, uidOf(state, current, kind.plural)))
      const { document, isPaused, ...desired } = desiredStateOf(requested, current)
      // Finalizers delay the deletion of the object, but its pods stop immediately.
      const isStopped = desired.isStopped || received.metadata.deletionTimestamp !== undefined
      const podIssues = [
        ...podWarnings(state, podSpecOf(document), podSpecPathOf(document)),
        ...claimTemplateWarnings(state, document),
      ]
      if (isDryRun) return [...acceptDocument(translation, current, document as Json).warnings, ...podIssues]
      const row = current?.spec.name ?? freeWorkloadName(state, kind.kind, namespace, name)
      const wasPaused = current?.isPaused ?? false
      // Pause before applying the document, so that this change replaces no pod.
      const paused = current !== null && isPaused && !wasPaused
      if (paused) checkLock(current, lock)
      const input = {
        name: row,
        translation,
        document: document as Json,
        lock: paused ? (await steer(request, row, 'pause')).index : lock,
        ...(isStopped ? { stopped: true as const } : {}),
      }
      const { warnings } = await operations.workloads.applyDocument.run(request, input)
      if (current === null && isPaused) await steer(request, row, 'pause')
      if (!isPaused && wasPaused) await steer(request, row, 'resume')
      if (isAdopted && current !== null) await noteRemoval(deps, request, row, () => ({}))
      const hpaIssues = hasScale ? await reapplyHpa(deps, request, current, row) : []
      return [...warnings, ...podIssues, ...hpaIssues]
    },
    async remove({ request, object: { metadata }, propagation, isDryRun }) {
      const { name, namespace = DEFAULT_NAMESPACE } = metadata
      const workload = findWorkload(gateway.state(), kind.kind, namespace, name)
      if (workload === null || isDryRun) return
      const row = workload.spec.name
      if (propagation === 'Orphan') {
        await noteRemoval(deps, request, row, current => ({ ...current, object: true }))
        // Stop a CronJob: its active Jobs continue, and no new Job starts.
        if (isTemplate(workload.spec)) await operations.workloads.stop.run(request, { name: row })
        return
      }
      await retainClaims(deps, request, workload)
      await operations.workloads.remove.run(request, { name: row })
      if (propagation === 'Foreground') await untilPodsEnded(gateway, row, request.signal)
    },
  }
  /** Whether the write is a single log command, as most are, and so needs no transaction. */
  const isSingleCommand = ({ document }: WriteInput): boolean => {
    const { name, namespace = DEFAULT_NAMESPACE } = document.metadata
    const state = gateway.state()
    const current = findWorkload(state, kind.kind, namespace, name)
    return (
      !desiredStateOf(document, current).isPaused &&
      !current?.isPaused &&
      !(current && isOrphaning(state, current)) &&
      !(hasScale && hasAutoscalers(state, namespace))
    )
  }
  const atomic = transactional(deps, own, isSingleCommand)
  return { ...atomic, subresources: subresourcesOf(deps, atomic, hasScale) }
}

const asWritten = (document: KubernetesObject): DesiredState => ({
  document,
  isPaused: false,
  isStopped: false,
})

const checkLock = ({ spec, modifiedIndex }: Workload, lock: number | null): void => {
  if (lock !== null && modifiedIndex > lock)
    throw new Failure('E_CONFLICT', `workload ${spec.name} was modified concurrently`)
}

type WorkloadChange = { readonly before: Workload | null; readonly after: Workload | null }
type RowChanges = Parameters<Kind['changes']>[1]['changes']

/** Coalesces the changes of one log entry to one change per workload. An entry may write a workload several times. */
export const changedWorkloads = (changes: RowChanges): Iterable<WorkloadChange> => {
  const rows = new Map<string, WorkloadChange>()
  for (const { table, before, after } of changes) {
    if (table !== 'workload') continue
    const { name } = (after ?? before)!.spec
    const first = rows.get(name)
    rows.set(name, { before: first === undefined ? before : first.before, after })
  }
  return rows.values()
}
