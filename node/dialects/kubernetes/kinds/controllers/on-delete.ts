/** `updateStrategy` of the type `OnDelete`: a pod gets the new template when a client removes it. So updates are paused. */
import type { Workload } from '../../../../../scheduler/index.ts'
import { mapOf } from '../../../../api/manifests/json.ts'
import { type KubernetesObject, withSpec } from '../../core/object.ts'

const ON_DELETE = 'OnDelete'

export const isOnDelete = (document: KubernetesObject): boolean =>
  mapOf(document, 'spec', 'updateStrategy').type === ON_DELETE

/** Other clients pause updates and let them go on. */
export const withPauseShown = (
  object: KubernetesObject,
  { isPaused }: Pick<Workload, 'isPaused'>,
): KubernetesObject => {
  if ((isPaused === true) === isOnDelete(object)) return object
  return withSpec(object, spec => ({
    ...spec,
    updateStrategy: { type: isPaused ? ON_DELETE : 'RollingUpdate' },
  }))
}
