/** How a HorizontalPodAutoscaler does, in the words of the original server where it has some. Pure. */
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

/** Null: of no pod is it known. */
const averageOf = (values: readonly (number | null)[]): number | null => {
  const known = values.filter(value => value !== null)
  return known.length === 0 ? null : Math.round(known.reduce((sum, value) => sum + value, 0) / known.length)
}

/** By resource. */
type Use = Readonly<Record<string, JsonMap | null>>

export const withCurrent = async (
  { gateway, operations }: KubernetesDeps,
  request: ApiRequest,
  object: KubernetesObject,
): Promise<KubernetesObject> => {
  const workload = targetOf(gateway.state(), object)
  if (workload === null) return object
  const { name, pod: template } = workload.spec
  const pods = await operations.stats.pods.run(request, pod => pod.workload === name && isReady(pod))
  const use = (field: 'cpuMillis' | 'memoryBytes', whole: number | null, text: (value: number) => string) => {
    const average = averageOf(
      pods.map(({ containers }) => {
        const known = containers.flatMap(container => container.use?.[field] ?? [])
        return known.length === 0 ? null : known.reduce((sum, value) => sum + value, 0)
      }),
    )
    if (average === null) return null
    const share = whole === null ? {} : { averageUtilization: Math.round((average / whole) * 100) }
    return { ...share, averageValue: text(average) }
  }
  const uses: Use = {
    cpu: use('cpuMillis', cpuOf(template), formatCpu),
    memory: use('memoryBytes', memoryOf(template), bytes => formatBytes(Math.ceil(bytes / 1_024) * 1_024)),
  }
  // Clients match them with the metrics of the spec by their order.
  const currentMetrics = (specOf(object).metrics ?? []).map(({ type, resource }): Json => {
    const current = resource && uses[resource.name]
    return current ? { type, resource: { name: resource.name, current } } : { type }
  })
  const { connections, query } = workload.spec.autoscale ?? {}
  const isKnown =
    (connections ?? query) !== undefined || currentMetrics.some(metric => 'resource' in (metric as JsonMap))
  const { conditions, ...status } = object.status as Status
  const told = isKnown ? conditions : conditions?.map(withoutFigures)
  return { ...object, status: { ...status, ...(told && { conditions: told }), currentMetrics } }
}

type Status = JsonMap & { readonly conditions?: readonly JsonMap[] }

/** The number of pods stays as it is meanwhile. */
const withoutFigures = (condition: JsonMap): JsonMap =>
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
    return [true, 'ValidMetricFound', last ?? 'the number of pods has been right so far']
  }
  if (autoscale === null) return [false, 'InvalidMetricSourceType', problems.join('; ')]
  const message =
    'another client has ended the scaling of the target; delete this object and create it again to go on'
  return [false, 'ScalingDisabled', message]
}

export const autoscalerStatus = (
  object: KubernetesObject,
  workload: Workload | null,
  wish: DesiredScaling,
): JsonMap => {
  const conditions: Readonly<Record<string, Condition | null>> = {
    AbleToScale: ableToScale(object, workload),
    ScalingActive: workload && scalingActive(workload, wish),
    FullyEffective: wish.problems.length === 0 ? null : [false, 'NotSupported', wish.problems.join('; ')],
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
