/** The object that a pod belongs to, and the labels by which clients find its pods. Pure. */
import type { Labels, Pod, State, Workload } from '../../../../../scheduler/index.ts'
import { type JsonMap, mapOf } from '../../../../api/manifests/json.ts'
import { renderDocument } from '../../../../api/manifests/shared-workload.ts'
import type { OwnerReference } from '../../core/object.ts'
import { uidOf } from '../../core/row-metadata.ts'
import { hasLonePods } from '../workloads/removals.ts'
import { hashOfPod } from '../workloads/revisions.ts'
import { kindOfWorkload, objectNameOf } from '../workloads/workloads.ts'
import { controllerOfKind } from './all.ts'
import type { Controller } from './controller.ts'
import { jobLabels } from './jobs/labels.ts'
import { referenceTo } from './object-of.ts'

export type PodOwner = {
  /** Null: it was removed without its pods. */
  readonly reference: OwnerReference | null
  /** Beside those of its template. */
  readonly labels: Labels
}

/** Null: the workload is no controller, but a pod of its own. */
export const ownerOfPod = (state: State, workload: Workload, pod: Pod): PodOwner | null => {
  const owner = controllerOfPod(state, workload, pod)
  return owner && hasLonePods(state, workload) ? { ...owner, reference: null } : owner
}

const controllerOfPod = (state: State, workload: Workload, pod: Pod): PodOwner | null => {
  const controller = controllerOfKind(kindOfWorkload(workload))
  const reference = referenceTo(state, workload)
  if (controller === null || reference === null) return null
  const labels = selectedLabels(workload, controller, reference.uid)
  const hash = hashOfPod(workload, pod) ?? 'unknown'
  const isOfSet = controller.kind === 'Deployment'
  return {
    reference: isOfSet ? { ...reference, ...replicaSetNames(state, workload, hash) } : reference,
    labels: {
      ...labels,
      ...labelsByKind(controller.kind, { name: objectNameOf(workload), uid: reference.uid, hash, pod }),
    },
  }
}

type PodNames = { readonly name: string; readonly uid: string; readonly hash: string; readonly pod: Pod }

/** `name`: of the workload. `hash`: of its template. */
const labelsByKind = (kind: string, { name, uid, hash, pod }: PodNames): Labels => {
  switch (kind) {
    case 'Deployment':
      return { 'pod-template-hash': hash }
    case 'StatefulSet':
      return {
        'apps.kubernetes.io/pod-index': String(pod.slot - 1),
        'controller-revision-hash': `${name}-${hash}`,
        'statefulset.kubernetes.io/pod-name': `${name}-${pod.slot - 1}`,
      }
    case 'DaemonSet':
      return { 'controller-revision-hash': hash, 'pod-template-generation': String(pod.generation) }
    case 'Job':
      return jobLabels(name, uid)
    default:
      return {}
  }
}

/** Pods show the labels that the selector of their workload requires, whoever has written the workload. */
const selectedLabels = (workload: Workload, { translation, selectorOf }: Controller, uid: string): Labels => {
  const selector = mapOf(renderDocument(translation, workload) as JsonMap, 'spec').selector as
    | JsonMap
    | undefined
  if (selector === undefined) return selectorOf?.(workload, uid).matchLabels ?? {}
  const labels = selector.matchLabels ?? (selector.matchExpressions === undefined ? selector : {})
  return labels as Labels
}

/** Each template of a Deployment has a ReplicaSet. */
export const replicaSetNames = (
  state: State,
  workload: Workload,
  hash: string,
): Pick<OwnerReference, 'kind' | 'name' | 'uid'> => ({
  kind: 'ReplicaSet',
  name: `${objectNameOf(workload)}-${hash}`,
  uid: uidOf(state, workload, `replicasets ${hash}`),
})
