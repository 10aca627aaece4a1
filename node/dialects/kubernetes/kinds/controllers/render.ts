/** Renders a Tutti workload as a Kubernetes controller object. Pure. */
import { memoized, namespaceOf, type State, type Workload } from '../../../../../scheduler/index.ts'
import { isAsWritten, renderDocument, type Translation } from '../../../../api/manifests/shared-workload.ts'
import { apiVersionOf } from '../../core/kind.ts'
import type { KubernetesObject, Metadata, OwnerReference } from '../../core/object.ts'
import { uidOf, withOutput } from '../../core/row-metadata.ts'
import { isOrphaning } from '../workloads/removals.ts'
import { withSelector } from '../workloads/selector.ts'
import { kindOfWorkload, objectNameOf, ownerRowOf } from '../workloads/workloads.ts'
import { controllerOfKind } from './all.ts'
import type { Controller } from './controller.ts'
import { completeDocument, withPullPolicies } from './defaults.ts'

export const renderObject = (
  state: State,
  workload: Workload,
  controller: Controller,
  nowMs: number,
): KubernetesObject => {
  const cache = cacheOf(controller)
  const object = cache.get(workload) ?? renderWithoutStatus(state, workload, controller)
  // An owner reference also depends on the owner's row.
  if (workload.owner === undefined) cache.set(workload, object)
  return { ...object, status: controller.statusOf({ state, workload, object, nowMs }) }
}

/** Caches objects by row, because the response to one write is the start of the next. Rows are immutable. */
const cacheOf = memoized((_: Controller) => new WeakMap<Workload, KubernetesObject>())

const renderWithoutStatus = (state: State, workload: Workload, controller: Controller): KubernetesObject => {
  const { translation, selectorOf, withRow, kind } = controller
  const rendered = withPullPolicies(renderDocument(translation, workload) as KubernetesObject)
  const own = { ...rendered.metadata, generation: generationOf(workload, rendered.metadata, translation) }
  const metadata = metadataOf(state, workload, own as Metadata, controller)
  const named = { ...rendered, apiVersion: apiVersionOf(controller), kind, metadata }
  const selecting =
    selectorOf === null ? named : withSelector(named, selectorOf(workload, metadata.uid ?? ''))
  return completeDocument(controller, withRow?.(selecting, workload) ?? selecting)
}

/**
 * Computes `metadata.generation`: the number of spec changes by Kubernetes clients, plus one if other APIs have changed
 * the workload since the last of them.
 */
const generationOf = (
  workload: Workload,
  { generation }: Partial<Metadata> = {},
  translation: Translation,
): number =>
  generation === undefined ? workload.generation : generation + (isAsWritten(translation, workload) ? 0 : 1)

const metadataOf = (state: State, workload: Workload, base: Metadata, { plural }: Controller): Metadata => {
  const row = base.ownerReferences === undefined ? ownerRowOf(state, workload) : undefined
  const owner = row === undefined || isOrphaning(state, row) ? null : referenceTo(state, row)
  const metadata = {
    ...base,
    name: objectNameOf(workload),
    namespace: namespaceOf(workload.spec.name),
    ...(owner && { ownerReferences: [owner] }),
  }
  return withOutput(state, metadata, workload, plural)
}

/** Builds an owner reference to the workload's object. Null for a bare pod, which is not a controller. */
export const referenceTo = (state: State, workload: Workload): OwnerReference | null => {
  const controller = controllerOfKind(kindOfWorkload(workload))
  if (controller === null) return null
  const { kind, plural } = controller
  return {
    apiVersion: apiVersionOf(controller),
    kind,
    name: objectNameOf(workload),
    uid: uidOf(state, workload, plural),
    controller: true,
    blockOwnerDeletion: true,
  }
}
