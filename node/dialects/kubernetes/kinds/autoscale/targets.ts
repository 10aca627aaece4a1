/** Finds the scale target of a HorizontalPodAutoscaler (HPA), and the HPAs of a workload. Pure. */
import { type ClusterObject, namespaceOf, type State, type Workload } from '../../../../../scheduler/index.ts'
import { defineRows, type KubernetesObject } from '../../core/object.ts'
import { findWorkload, kindOfWorkload, objectNameOf } from '../workloads/workloads.ts'
import { specOf } from './document.ts'

export const AUTOSCALERS = 'horizontalpodautoscalers'

/** Maps each scalable kind to its resource name in error messages. */
export const SCALED: ReadonlyMap<string, string> = new Map([
  ['Deployment', 'deployments.apps'],
  ['StatefulSet', 'statefulsets.apps'],
  ['ReplicaSet', 'replicasets.apps'],
  ['ReplicationController', 'replicationcontrollers'],
])

/** The workload that `scaleTargetRef` names. Null if it does not exist. */
export const targetOf = (state: State, object: KubernetesObject): Workload | null => {
  const { kind, name } = specOf(object).scaleTargetRef
  return SCALED.has(kind) ? findWorkload(state, kind, object.metadata.namespace ?? '', name) : null
}

const AUTOSCALER_KIND = defineRows(AUTOSCALERS)

export const hasAutoscalers = (state: State, namespace: string): boolean =>
  AUTOSCALER_KIND.list(state, namespace).length > 0

type Autoscaler = { readonly row: ClusterObject; readonly object: KubernetesObject }

/** The HPAs that target the workload, as autoscaling/v2 objects. */
export const autoscalersOf = (state: State, workload: Workload): readonly Autoscaler[] => {
  const [kind, name] = [kindOfWorkload(workload), objectNameOf(workload)]
  const namespace = namespaceOf(workload.spec.name)
  if (!SCALED.has(kind)) return []
  return AUTOSCALER_KIND.list(state, namespace)
    .map(row => ({ row, object: AUTOSCALER_KIND.documentOf(row)! }))
    .filter(({ object }) => {
      const { scaleTargetRef } = specOf(object)
      return scaleTargetRef.kind === kind && scaleTargetRef.name === name
    })
}

export const otherHpas = (
  state: State,
  workload: Workload,
  { metadata }: KubernetesObject,
): readonly Autoscaler[] =>
  autoscalersOf(state, workload).filter(({ object }) => object.metadata.name !== metadata.name)
