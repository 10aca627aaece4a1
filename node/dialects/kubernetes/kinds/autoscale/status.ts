/** Builds the status of a HorizontalPodAutoscaler, with Kubernetes' reasons and messages where they exist. */
import { cpuOf, isReady, memoryOf, type Workload } from '../../../../../scheduler/index.ts'
import { type Json, type JsonMap, omitEmpty } from '../../../../api/manifests/json.ts'
import { formatBytes, formatCpu } from '../../../../api/manifests/kubernetes-quantity.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import type { KubernetesDeps } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { timeOf } from '../../core/row-metadata.ts'
import type { DesiredScaling } from './desired-scaling.ts'
import { specOf } from './document.ts'
import { isAtZero } from './scale.ts'
import { SCALED, targetOf } from './targets.ts'

/** The rounded mean of the non-null values. Null if there are none. */
const averageOf = (values: readonly (number | null)[]): number | null => {
  const known = values.filter(value => value !== null)
  return known.length === 0 ? null : Math.round(known.reduce((sum, value) => sum + value, 0) / known.length)
}

/** Current usage by resource name. */
type Use = Readonly<Record<string, JsonMap | null>>

/** Adds `status.currentMetrics`, from the usage that nodes report for the target's ready pods. */
export const withMetrics = async (
  { gateway, operations }: KubernetesDeps,
  request: ApiRequest,
  object: KubernetesObject,
): Promise<KubernetesObject> => {
  const workload = targetOf(gateway.state(), object)
  if (workload === null) return object
  const { name, pod: template } = workload.spec
  const pods = await operations.stats.pods.run(request, pod => pod.workload === name && isReady(pod))
  const use = (field: 'cpuMillis' | 'memoryBytes', total: number | null, text: (value: number) => string) => {
    const average = averageOf(
      pods.map(({ containers }) => {
        const known = containers.flatMap(container => container.use?.[field] ?? [])
        return known.length === 0 ? null : known.reduce((sum, value) => sum + value, 0)
      }),
    )
    if (average === null) return null
    const share = total === null ? {} : { averageUtilization: Math.round((average / total) * 100) }
    return { ...share, averageValue: text(average) }
  }
  const uses: Use = {
    cpu: use('cpuMillis', cpuOf(template), formatCpu),
    memory: use('memoryBytes', memoryOf(template), bytes => formatBytes(Math.ceil(bytes / 1_024) * 1_024)),
  }
  // Clients match `currentMetrics` to `spec.metrics` by position.
  const currentMetrics = (specOf(object).metrics ?? []).map(({ type, resource }): Json => {
    const current = resource && uses[resource.name]
    return current ? { type, resource: { name: resource.name, current } } : { type }
  })
  const { connections, query } = workload.spec.autoscale ?? {}
  const isKnown =
    (connections ?? query) !== undefined || currentMetrics.some(metric => 'resource' in (metric as JsonMap))
  const { conditions, ...status } = object.status as Status
  const effective = isKnown ? conditions : conditions?.map(withoutMetrics)
  return { ...object, status: { ...status, ...(effective && { conditions: effective }), currentMetrics } }
}

type Status = JsonMap & { readonly conditions?: readonly JsonMap[] }

/** Sets ScalingActive to False: the replica count does not change while no metrics are available. */
const withoutMetrics = (condition: JsonMap): JsonMap =>
  condition.type === 'ScalingActive' && condition.status === 'True'
    ? {
        ...condition,
        status: 'False',
        reason: 'FailedGetResourceMetric',
        message:
          'the HPA was unable to compute the replica count: did not receive metrics for targeted pods (pods might be unready)',
      }
    : condition

type Condition = readonly [isTrue: boolean, reason: string, message: string]

const ableToScale = (object: KubernetesObject, workload: Workload | null): Condition => {
  if (workload !== null)
    return [true, 'SucceededGetScale', "the HPA controller was able to get the target's current scale"]
  const { apiVersion = '', kind, name } = specOf(object).scaleTargetRef
  const resource = SCALED.get(kind)
  const why =
    resource === undefined
      ? `no matches for kind "${kind}" in version "${apiVersion}"`
      : `${resource} "${name}" not found`
  const message = `the HPA controller was unable to get the target's current scale: ${why}`
  return [false, 'FailedGetScale', message]
}

const scalingActive = (workload: Workload, { autoscale, problems }: DesiredScaling): Condition => {
  if (isAtZero(workload))
    return [false, 'ScalingDisabled', 'scaling is disabled since the replica count of the target is zero']
  const { autoscaled, spec } = workload
  if (spec.autoscale !== undefined) {
    const last =
      autoscaled && `last changed from ${autoscaled.from} to ${autoscaled.to}: ${autoscaled.reason}`
    return [true, 'ValidMetricFound', last ?? 'the replica count has not needed to change']
  }
  if (autoscale === null) return [false, 'InvalidMetricSourceType', problems.join('; ')]
  const message =
    'another client disabled autoscaling of the target; delete and recreate this object to resume'
  return [false, 'ScalingDisabled', message]
}

export const autoscalerStatus = (
  object: KubernetesObject,
  workload: Workload | null,
  desired: DesiredScaling,
): JsonMap => {
  const conditions: Readonly<Record<string, Condition | null>> = {
    AbleToScale: ableToScale(object, workload),
    ScalingActive: workload && scalingActive(workload, desired),
    FullyEffective:
      desired.problems.length === 0 ? null : [false, 'NotSupported', desired.problems.join('; ')],
  }
  const count = workload === null || workload.stopped ? 0 : workload.spec.count
  const since =
    workload === null
      ? (object.metadata.creationTimestamp ?? null)
      : timeOf(workload.modifiedAtMs ?? workload.createdAtMs ?? 0)
  return {
    ...(workload?.autoscaled === undefined ? {} : { lastScaleTime: timeOf(workload.autoscaled.atMs) }),
    currentReplicas: count,
    desiredReplicas: count,
    conditions: Object.entries(omitEmpty(conditions)).map(
      ([type, [isTrue, reason, message]]): Json => ({
        type,
        status: isTrue ? 'True' : 'False',
        lastTransitionTime: since,
        reason,
        message,
      }),
    ),
  }
}
