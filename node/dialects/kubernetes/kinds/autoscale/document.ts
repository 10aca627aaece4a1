/** HorizontalPodAutoscaler types, defaults, and conversion between autoscaling/v1 and v2. Objects are stored as v2. */
import type { Json, JsonMap } from '../../../../api/manifests/json.ts'
import type { KubernetesObject } from '../../core/object.ts'

export type Target = { readonly apiVersion?: string; readonly kind: string; readonly name: string }

export type Metric = {
  readonly type: string
  readonly resource?: {
    readonly name: string
    readonly target: { readonly averageUtilization?: number; readonly averageValue?: string }
  }
}

export type MetricStatus = {
  readonly resource?: {
    readonly name: string
    readonly current: { readonly averageUtilization?: number; readonly averageValue?: string }
  }
}

export type Rules = {
  readonly stabilizationWindowSeconds?: number
  readonly selectPolicy?: string
  readonly policies?: Json
}

export type AutoscalerSpec = {
  readonly scaleTargetRef: Target
  readonly minReplicas?: number
  readonly maxReplicas: number
  readonly metrics?: readonly Metric[]
  readonly behavior?: { readonly scaleUp?: Rules; readonly scaleDown?: Rules }
}

export const specOf = ({ spec }: KubernetesObject): AutoscalerSpec => spec as unknown as AutoscalerSpec

export const resourceMetric = (name: 'cpu' | 'memory', percent: number): Metric => ({
  type: 'Resource',
  resource: { name, target: { type: 'Utilization', averageUtilization: percent } as object },
})

const isCpuUtilization = ({ resource }: Metric): boolean =>
  resource?.name === 'cpu' && resource.target.averageUtilization !== undefined

/**
 * Converts v1 to v2. v1 can express only CPU utilization, so other metrics and `behavior` are carried over from
 * `before`, the stored v2 object.
 */
export const toV2 = (object: KubernetesObject, before: KubernetesObject | null = null): KubernetesObject => {
  const { targetCPUUtilizationPercentage: percent, ...spec } = (object.spec ?? {}) as JsonMap
  const { metrics: previous = [], behavior } = before === null ? { behavior: undefined } : specOf(before)
  const metrics = [
    ...(typeof percent === 'number' ? [resourceMetric('cpu', percent)] : []),
    ...previous.filter(metric => !isCpuUtilization(metric)),
  ]
  return {
    ...object,
    apiVersion: 'autoscaling/v2',
    spec: {
      ...spec,
      ...(metrics.length > 0 ? { metrics: metrics as unknown as Json } : {}),
      ...(behavior === undefined ? {} : { behavior: behavior as unknown as Json }),
    },
  }
}

export const toV1 = (object: KubernetesObject): KubernetesObject => {
  const { metrics = [], behavior: _, ...spec } = specOf(object)
  const percent = metrics.find(isCpuUtilization)?.resource?.target.averageUtilization
  const target = percent === undefined ? {} : { targetCPUUtilizationPercentage: percent }
  const { conditions, currentMetrics = [], ...status } = (object.status ?? {}) as JsonMap
  const current = (currentMetrics as readonly MetricStatus[]).find(({ resource }) => resource?.name === 'cpu')
    ?.resource?.current.averageUtilization
  const use = current === undefined ? {} : { currentCPUUtilizationPercentage: current }
  return {
    ...object,
    apiVersion: 'autoscaling/v1',
    spec: { ...(spec as unknown as JsonMap), ...target },
    status: { ...status, ...use },
  }
}

const DEFAULT_PERCENT = 80

export const withDefaults = (object: KubernetesObject): KubernetesObject => {
  const { metrics = [], ...spec } = (object.spec ?? {}) as JsonMap & { readonly metrics?: readonly Json[] }
  const effective = metrics.length > 0 ? metrics : [resourceMetric('cpu', DEFAULT_PERCENT) as unknown as Json]
  return { ...object, spec: { minReplicas: 1, ...spec, metrics: effective } }
}
