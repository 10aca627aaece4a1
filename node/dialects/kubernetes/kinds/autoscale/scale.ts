/** Gives workloads the limits and targets of HorizontalPodAutoscalers, and takes them away. */
import { type Autoscale, isSame, type Workload } from '../../../../../scheduler/index.ts'
import { omitUndefined } from '../../../../api/manifests/json.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { Failure } from '../../../../diagnostics/errors.ts'
import type { KubernetesDeps } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { desiredScalingOf } from './desired-scaling.ts'
import { specOf } from './document.ts'
import { autoscalersOf, othersOf } from './targets.ts'

type Deps = Pick<KubernetesDeps, 'gateway' | 'operations'>

/** As in Kubernetes, a workload without pods stays so until a client scales it. */
export const isAtZero = ({ spec, stopped }: Workload): boolean => spec.count === 0 || stopped

/** What only other clients can say stays. */
const complete = (wished: Autoscale | null, { spec }: Workload): Autoscale | null => {
  const { connections, query } = spec.autoscale ?? {}
  return wished && { ...wished, ...omitUndefined({ connections, query }) }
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
    // It was removed meanwhile.
    if (!(thrown instanceof Failure && thrown.code === 'E_NOT_FOUND')) throw thrown
  }
}

export const scaleBy = async (
  deps: Deps,
  request: ApiRequest,
  workload: Workload,
  object: KubernetesObject,
): Promise<void> => {
  const { autoscale } = desiredScalingOf(specOf(object), workload.spec.pod)
  if (!isAtZero(workload)) await write(deps, request, workload, complete(autoscale, workload))
}

/** The object goes, or means another workload from now on. */
export const endScaling = async (
  deps: Deps,
  request: ApiRequest,
  workload: Workload,
  object: KubernetesObject,
): Promise<void> => {
  const [other] = othersOf(deps.gateway.state(), workload, object)
  if (other === undefined) await write(deps, request, workload, null)
  else await scaleBy(deps, request, workload, other.object)
}

/**
 * After a client of Kubernetes has written a workload: an object that was there first takes effect, and one whose targets depend on what pods
 * request is read again. `before` null: the workload is new. Returns warnings.
 */
export const scaleWritten = async (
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
  const asked = before && desiredScalingOf(specOf(object), before.spec.pod).autoscale
  const isHeld =
    before === null || isAtZero(before) || isSame(before.spec.autoscale ?? null, complete(asked, before))
  // Another client has decided otherwise since.
  if (!isHeld) return []
  try {
    await scaleBy(deps, request, workload, object)
    return []
  } catch (thrown) {
    if (!(thrown instanceof Failure)) throw thrown
    return [`the HorizontalPodAutoscaler ${object.metadata.name} has no effect on it: ${thrown.message}`]
  }
}
