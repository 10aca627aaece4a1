/** Derives a pod's owner reference, and the labels that its controller would add in Kubernetes. Pure. */
import type { Labels, Pod, State, Workload } from '../../../../../scheduler/index.ts'
import { type JsonMap, mapOf } from '../../../../api/manifests/json.ts'
import { renderDocument } from '../../../../api/manifests/shared-workload.ts'
import type { OwnerReference } from '../../core/object.ts'
import { uidOf } from '../../core/row-metadata.ts'
import { hasOrphanPods } from '../workloads/removals.ts'
import { hashOfPod } from '../workloads/revisions.ts'
import { kindOfWorkload, objectNameOf } from '../workloads/workloads.ts'
import { controllerOfKind } from './all.ts'
import type { Controller } from './controller.ts'
import { jobLabels } from './jobs/labels.ts'
import { referenceTo } from './render.ts'

export type PodOwner = {
  /** Null if the pod is an orphan: its owner was deleted with `--cascade=orphan`. */
  readonly reference: OwnerReference | null
  /** Labels in addition to those of the pod template. */
  readonly labels: Labels
}

/** Null for a bare pod, which has no controller. */
export const ownerOfPod = (state: State, workload: Workload, pod: Pod): PodOwner | null => {
  const owner = controllerOfPod(state, workload, pod)
  return owner && hasOrphanPods(state, workload) ? { ...owner, reference: null } : owner
}

const controllerOfPod = (state: State, workload: Workload, pod: Pod): PodOwner | null => {
  const controller = controllerOfKind(kindOfWorkload(workload))
  const reference = referenceTo(state, workload)
  if (controller === null || reference === null) return null
  const labels = selectedLabels(workload, controller, reference.uid)
  const hash = hashOfPod(workload, pod) ?? 'unknown'
  const isDeployment = controller.kind === 'Deployment'
  return {
    reference: isDeployment ? { ...reference, ...replicaSetNames(state, workload, hash) } : reference,
    labels: {
      ...labels,
      ...labelsByKind(controller.kind, { name: objectNameOf(workload), uid: reference.uid, hash, pod }),
    },
  }
}

type PodNames = { readonly name: string; readonly uid: string; readonly hash: string; readonly pod: Pod }

/** `name` and `uid` are those of the controller, and `hash` is the pod template hash. */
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

/** The labels that the controller's selector requires. Pods show them even if another API created the workload. */
const selectedLabels = (workload: Workload, { translation, selectorOf }: Controller, uid: string): Labels => {
  const selector = mapOf(renderDocument(translation, workload) as JsonMap, 'spec').selector as
    | JsonMap
    | undefined
  if (selector === undefined) return selectorOf?.(workload, uid).matchLabels ?? {}
  const labels = selector.matchLabels ?? (selector.matchExpressions === undefined ? selector : {})
  return labels as Labels
}

/** Identifies the ReplicaSet that represents one pod template of a Deployment. */
export const replicaSetNames = (
  state: State,
  workload: Workload,
  hash: string,
): Pick<OwnerReference, 'kind' | 'name' | 'uid'> => ({
  kind: 'ReplicaSet',
  name: `${objectNameOf(workload)}-${hash}`,
  uid: uidOf(state, workload, `replicasets ${hash}`),
})
