/** Reading, writing and removing objects that are workloads. */
import { DEFAULT_NAMESPACE, isTemplate, type State, type Workload } from '../../../../../scheduler/index.ts'
import type { Json, JsonMap } from '../../../../api/manifests/json.ts'
import { acceptDocument } from '../../../../api/manifests/shared-workload.ts'
import { OPERATOR, VIEWER } from '../../../../api/operations/operation.ts'
import { Failure } from '../../../../diagnostics/errors.ts'
import type { Kind, KubernetesDeps, WriteInput } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { uidOf } from '../../core/row-metadata.ts'
import { transactional } from '../../requests/transaction.ts'
import { scaleWritten } from '../autoscale/scale.ts'
import { hasAutoscalers } from '../autoscale/targets.ts'
import { withClassPriority } from '../pod-spec/priority-class.ts'
import { podWarnings } from '../pod-spec/warnings.ts'
import { keepClaims } from '../volumes/claim-templates.ts'
import { isOrphaning, noteRemoval, removalChangeOf } from '../workloads/removals.ts'
import { withoutSelector } from '../workloads/selector.ts'
import { findWorkload, freeWorkloadName, kindOfWorkload, workloadsOfKind } from '../workloads/workloads.ts'
import type { Controller, DesiredState } from './controller.ts'
import { completeDocument, podSpecOf, podSpecPathOf, withPodSpec } from './defaults.ts'
import { objectOf } from './object-of.ts'
import { untilPodsEnded } from './pods-ended.ts'
import { subresourcesOf } from './subresources.ts'

export const workloadKind = (deps: KubernetesDeps, controller: Controller): Kind => {
  const { operations, gateway, clock } = deps
  const { translation, selectorOf, desiredStateOf = asWritten, hasScale, ...named } = controller
  const { withRow, statusOf, ...kind } = named
  const show = (state: State, workload: Workload): KubernetesObject =>
    objectOf(state, workload, controller, clock.wallMs())

  /** Pauses or resumes updates. */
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
      for (const workload of rows) yield show(state, workload)
    },
    get(state, namespace, name) {
      const workload = findWorkload(state, kind.kind, namespace, name)
      return workload === null || isOrphaning(state, workload) ? null : show(state, workload)
    },
    *changes(state, { changes }) {
      for (const { before, after } of changedWorkloads(changes)) {
        const own = (row: Workload | null): KubernetesObject | null =>
          row !== null && kindOfWorkload(row) === kind.kind && !isOrphaning(state, row)
            ? show(state, row)
            : null
        yield { before: own(before), after: own(after) }
      }
      for (const each of changes) {
        const change = removalChangeOf(state, each)
        if (change === null || change.before.object === change.after.object) continue
        if (kindOfWorkload(change.workload) !== kind.kind) continue
        const object = show(state, change.workload)
        yield change.after.object ? { before: object, after: null } : { before: null, after: object }
      }
    },
    async put({ request, document: received, lock: asOf, isDryRun }) {
      const { name, namespace = DEFAULT_NAMESPACE } = received.metadata
      const state = gateway.state()
      const found = findWorkload(state, kind.kind, namespace, name)
      const isAdopted = found !== null && isOrphaning(state, found)
      // A new Job runs again, so it gets pods of its own.
      const present = isAdopted && found.spec.kind === 'batch' && !isTemplate(found.spec) ? null : found
      const lock = isAdopted && present !== null ? present.modifiedIndex : asOf
      const asked =
        present === null || selectorOf === null
          ? received
          : withoutSelector(received, selectorOf(present, uidOf(state, present, kind.plural)))
      const { document, isPaused, ...desired } = desiredStateOf(asked, present)
      // Finalizers keep the object, and not its pods.
      const isStopped = desired.isStopped || received.metadata.deletionTimestamp !== undefined
      const ofPods = podWarnings(state, podSpecOf(document), podSpecPathOf(document))
      if (isDryRun) return [...acceptDocument(translation, present, document as Json).warnings, ...ofPods]
      const row = present?.spec.name ?? freeWorkloadName(state, kind.kind, namespace, name)
      const wasPaused = present?.isPaused ?? false
      // The pause comes first, so that this change replaces no pod.
      const paused = present !== null && isPaused && !wasPaused
      if (paused) checkLock(present, lock)
      const input = {
        name: row,
        translation,
        document: document as Json,
        lock: paused ? (await steer(request, row, 'pause')).index : lock,
        ...(isStopped ? { stopped: true as const } : {}),
      }
      const { warnings } = await operations.workloads.applyDocument.run(request, input)
      if (present === null && isPaused) await steer(request, row, 'pause')
      if (!isPaused && wasPaused) await steer(request, row, 'resume')
      if (isAdopted && present !== null) await noteRemoval(deps, request, row, () => ({}))
      const ofScaling = hasScale ? await scaleWritten(deps, request, present, row) : []
      return [...warnings, ...ofPods, ...ofScaling]
    },
    async remove({ request, object: { metadata }, propagation, isDryRun }) {
      const { name, namespace = DEFAULT_NAMESPACE } = metadata
      const workload = findWorkload(gateway.state(), kind.kind, namespace, name)
      if (workload === null || isDryRun) return
      const row = workload.spec.name
      if (propagation === 'Orphan') {
        await noteRemoval(deps, request, row, present => ({ ...present, object: true }))
        // Its runs go on, and no other one begins.
        if (isTemplate(workload.spec)) await operations.workloads.stop.run(request, { name: row })
        return
      }
      await keepClaims(deps, request, workload)
      await operations.workloads.remove.run(request, { name: row })
      if (propagation === 'Foreground') await untilPodsEnded(gateway, row, request.signal)
    },
  }
  /** Most writes are a single command. */
  const isOneRow = ({ document }: WriteInput): boolean => {
    const { name, namespace = DEFAULT_NAMESPACE } = document.metadata
    const state = gateway.state()
    const present = findWorkload(state, kind.kind, namespace, name)
    return (
      !desiredStateOf(document, present).isPaused &&
      !present?.isPaused &&
      !(present && isOrphaning(state, present)) &&
      !(hasScale && hasAutoscalers(state, namespace))
    )
  }
  const whole = transactional(deps, own, isOneRow)
  return { ...whole, subresources: subresourcesOf(deps, whole, hasScale) }
}

const asWritten = (document: KubernetesObject): DesiredState => ({
  document,
  isPaused: false,
  isStopped: false,
})

const checkLock = ({ spec, modifiedIndex }: Workload, lock: number | null): void => {
  if (lock !== null && modifiedIndex > lock)
    throw new Failure('E_CONFLICT', `workload ${spec.name} was changed by somebody else meanwhile`)
}

type WorkloadChange = { readonly before: Workload | null; readonly after: Workload | null }
type RowChanges = Parameters<Kind['changes']>[1]['changes']

/** One change for each workload: an entry may write a row several times. */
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
