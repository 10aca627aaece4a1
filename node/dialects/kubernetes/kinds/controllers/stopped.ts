/** A workload that another client has stopped keeps its count. Kubernetes has no stop, so it shows no replicas. */
import type { Workload } from '../../../../../scheduler/index.ts'
import { mapOf } from '../../../../api/manifests/json.ts'
import { type KubernetesObject, withSpec } from '../../core/object.ts'
import type { DesiredState } from './controller.ts'

export const withStopShown = (object: KubernetesObject, { stopped }: Workload): KubernetesObject =>
  stopped ? withSpec(object, spec => ({ ...spec, replicas: 0 })) : object

/** It stays stopped, with its count, until a client wants replicas. */
export const stoppedAtZero = (
  document: KubernetesObject,
  present: Workload | null,
): Pick<DesiredState, 'document' | 'isStopped'> => {
  if (!present?.stopped || mapOf(document, 'spec').replicas !== 0) return { document, isStopped: false }
  const { count } = present.spec
  return { document: withSpec(document, spec => ({ ...spec, replicas: count })), isStopped: true }
}
