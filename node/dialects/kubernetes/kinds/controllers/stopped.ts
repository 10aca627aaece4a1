/**
 * A workload that another API stopped keeps its count. Kubernetes has no stopped state, so the object shows
 * `replicas: 0`.
 */
import type { Workload } from '../../../../../scheduler/index.ts'
import { mapOf } from '../../../../api/manifests/json.ts'
import { type KubernetesObject, withSpec } from '../../core/object.ts'
import type { DesiredState } from './controller.ts'

export const withStopped = (object: KubernetesObject, { stopped }: Workload): KubernetesObject =>
  stopped ? withSpec(object, spec => ({ ...spec, replicas: 0 })) : object

/** Writing `replicas: 0` to a stopped workload leaves it stopped and preserves its count. Any other value starts it. */
export const stoppedAtZero = (
  document: KubernetesObject,
  current: Workload | null,
): Pick<DesiredState, 'document' | 'isStopped'> => {
  if (!current?.stopped || mapOf(document, 'spec').replicas !== 0) return { document, isStopped: false }
  const { count } = current.spec
  return { document: withSpec(document, spec => ({ ...spec, replicas: count })), isStopped: true }
}
