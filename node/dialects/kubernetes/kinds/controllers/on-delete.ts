/**
 * The `OnDelete` update strategy: a pod gets the new template only after a client deletes the pod. Tutti implements it
 * as a paused rollout.
 */
import type { Workload } from '../../../../../scheduler/index.ts'
import { mapOf } from '../../../../api/manifests/json.ts'
import { type KubernetesObject, withSpec } from '../../core/object.ts'

const ON_DELETE = 'OnDelete'

export const isOnDelete = (document: KubernetesObject): boolean =>
  mapOf(document, 'spec', 'updateStrategy').type === ON_DELETE

/** Makes the strategy type match the workload's pause flag, because other APIs can pause and resume rollouts. */
export const withPause = (object: KubernetesObject, { isPaused }: Workload): KubernetesObject => {
  if ((isPaused === true) === isOnDelete(object)) return object
  return withSpec(object, spec => ({
    ...spec,
    updateStrategy: { type: isPaused ? ON_DELETE : 'RollingUpdate' },
  }))
}
