/** Sets and clears a workload's `autoscale` setting from its HorizontalPodAutoscaler (HPA). */
import { type Autoscale, isSame, type Workload } from '../../../../../scheduler/index.ts'
import { omitUndefined } from '../../../../api/manifests/json.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { Failure } from '../../../../diagnostics/errors.ts'
import type { KubernetesDeps } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { desiredScalingOf } from './desired-scaling.ts'
import { specOf } from './document.ts'
import { autoscalersOf, otherHpas } from './targets.ts'

type Deps = Pick<KubernetesDeps, 'gateway' | 'operations'>

/** As in Kubernetes, autoscaling is disabled for a workload with zero replicas until a client scales it up. */
export const isAtZero = ({ spec, stopped }: Workload): boolean => spec.count === 0 || stopped

/** Preserves the `connections` and `query` targets, which an HPA cannot express and only other APIs set. */
const withNative = (desired: Autoscale | null, { spec }: Workload): Autoscale | null => {
  const { connections, query } = spec.autoscale ?? {}
  return desired && { ...desired, ...omitUndefined({ connections, query }) }
}

const write = async (
  { operations }: Deps,
  { caller, signal, requestId }: ApiRequest,
  { spec }: Workload,
  autoscale: Autoscale | null,
): Promise<void> => {
  if (isSame(spec.autoscale ?? null, autoscale)) return
  const call = { caller, signal, requestId: `${requestId}.${autoscale === null ? 'hold' : 'autoscale'}` }
  try {
    await operations.workloads.autoscale.run(call, { name: spec.name, autoscale })
  } catch (thrown) {
    // Ignore a workload that was deleted concurrently.
    if (!(thrown instanceof Failure && thrown.code === 'E_NOT_FOUND')) throw thrown
  }
}

export const applyHpa = async (
  deps: Deps,
  request: ApiRequest,
  workload: Workload,
  object: KubernetesObject,
): Promise<void> => {
  const { autoscale } = desiredScalingOf(specOf(object), workload.spec.pod)
  if (!isAtZero(workload)) await write(deps, request, workload, withNative(autoscale, workload))
}

/**
 * Called when the HPA is deleted or retargeted. Applies another HPA of the same workload, or else disables autoscaling.
 */
export const detachHpa = async (
  deps: Deps,
  request: ApiRequest,
  workload: Workload,
  object: KubernetesObject,
): Promise<void> => {
  const [other] = otherHpas(deps.gateway.state(), workload, object)
  if (other === undefined) await write(deps, request, workload, null)
  else await applyHpa(deps, request, workload, other.object)
}

/**
 * Reapplies a workload's HPA after a Kubernetes client wrote the workload. An HPA that was created before its target
 * then takes effect, and targets that depend on resource requests are recomputed. `before` is null for a new workload.
 * Returns warnings.
 */
export const reapplyHpa = async (
  deps: Deps,
  request: ApiRequest,
  before: Workload | null,
  name: string,
): Promise<readonly string[]> => {
  const state = deps.gateway.state()
  const workload = state.workloads.get(name)
  const [autoscaler] = workload === undefined ? [] : autoscalersOf(state, workload)
  if (workload === undefined || autoscaler === undefined) return []
  const { object } = autoscaler
  const desired = before && desiredScalingOf(specOf(object), before.spec.pod).autoscale
  const followsHpa =
    before === null || isAtZero(before) || isSame(before.spec.autoscale ?? null, withNative(desired, before))
  // Another API changed `autoscale` after the HPA was applied. Do not overwrite that change.
  if (!followsHpa) return []
  try {
    await applyHpa(deps, request, workload, object)
    return []
  } catch (thrown) {
    if (!(thrown instanceof Failure)) throw thrown
    return [`the HorizontalPodAutoscaler ${object.metadata.name} has no effect on it: ${thrown.message}`]
  }
}
