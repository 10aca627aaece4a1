/** Translates between a HorizontalPodAutoscaler (HPA) spec and a workload's `autoscale` setting. Pure. */
import { type Autoscale, cpuOf, isSame, memoryOf, type PodTemplate } from '../../../../../scheduler/index.ts'
import { type Json, omitUndefined } from '../../../../api/manifests/json.ts'
import { readQuantity } from '../../../../api/manifests/kubernetes-quantity.ts'
import { merge, mergeRules } from '../../../../api/manifests/merge.ts'
import { type AutoscalerSpec, type Metric, type Rules, resourceMetric } from './document.ts'

export type DesiredScaling = {
  /** Null if the HPA has no metric that Tutti supports. */
  readonly autoscale: Autoscale | null
  /** One warning, without a final period, for each setting that has no effect. */
  readonly problems: readonly string[]
}

type Read = { readonly percent: number } | { readonly problem: string }

const PERCENT_MAX = 1_000

/** Kubernetes' default scaling policies. */
const DEFAULT_POLICIES: Readonly<Record<keyof NonNullable<AutoscalerSpec['behavior']>, Json>> = {
  scaleUp: [
    { type: 'Pods', value: 4, periodSeconds: 15 },
    { type: 'Percent', value: 100, periodSeconds: 15 },
  ],
  scaleDown: [{ type: 'Percent', value: 100, periodSeconds: 15 }],
}

/**
 * Converts a metric's target to a percentage of the pod's request. `pod` is null if the scale target does not exist.
 */
const targetPercent = ({ type, resource }: Metric, pod: PodTemplate | null): Read => {
  if (type !== 'Resource' || resource === undefined)
    return {
      problem: `metrics of the type ${type} are not supported; tutti autoscale accepts Prometheus queries`,
    }
  const { name, target } = resource
  if (name !== 'cpu' && name !== 'memory') return { problem: `the resource ${name} is not measured` }
  const { averageUtilization, averageValue } = target
  if (averageUtilization === undefined && averageValue === undefined)
    return { problem: `the target of ${name} must be averageUtilization or averageValue` }
  // Without a pod template there is no request to compare the target with.
  if (pod === null) return { percent: averageUtilization ?? 100 }
  const requested = name === 'cpu' ? cpuOf(pod) / 1_000 : memoryOf(pod)
  if (requested === null)
    return { problem: 'a memory target requires containers with a memory request or limit' }
  const percent = averageUtilization ?? Math.round((readQuantity(averageValue, name) / requested) * 100)
  if (percent >= 1 && percent <= PERCENT_MAX) return { percent }
  const share = `${percent} % of what a pod requests`
  return { problem: `the target of ${name} is ${share}, and must be 1 to ${PERCENT_MAX} %` }
}

const ruleWarnings = (name: 'scaleUp' | 'scaleDown', rules: Rules | undefined): readonly string[] => {
  const {
    policies = DEFAULT_POLICIES[name],
    selectPolicy = 'Max',
    stabilizationWindowSeconds = 0,
  } = rules ?? {}
  const isDefault = isSame(policies, DEFAULT_POLICIES[name]) && selectPolicy === 'Max'
  const policyWarning = `the policies of ${name} are not supported: the replica count changes in one step`
  const windowWarning = 'stabilizationWindowSeconds of scaleUp is not supported: scale-up is immediate'
  const isLate = name === 'scaleUp' && stabilizationWindowSeconds > 0
  return [...(isDefault ? [] : [policyWarning]), ...(isLate ? [windowWarning] : [])]
}

export const desiredScalingOf = (
  { minReplicas = 1, maxReplicas, metrics = [], behavior = {} }: AutoscalerSpec,
  pod: PodTemplate | null,
): DesiredScaling => {
  const reads = metrics.map(metric => ({ name: metric.resource?.name, read: targetPercent(metric, pod) }))
  /** The lowest target for a resource takes precedence, because it requires the most replicas. */
  const lowest = (name: string): number | undefined => {
    const known = reads.flatMap(({ name: own, read }) =>
      own === name && 'percent' in read ? read.percent : [],
    )
    return known.length === 0 ? undefined : Math.min(...known)
  }
  const [cpuPercent, memoryPercent] = [lowest('cpu'), lowest('memory')]
  const { stabilizationWindowSeconds: seconds } = behavior.scaleDown ?? {}
  const problems = [
    ...reads.flatMap(({ read }) => ('problem' in read ? read.problem : [])),
    ...ruleWarnings('scaleUp', behavior.scaleUp),
    ...ruleWarnings('scaleDown', behavior.scaleDown),
  ]
  if (cpuPercent === undefined && memoryPercent === undefined) return { autoscale: null, problems }
  const downAfterMs = seconds === undefined ? undefined : seconds * 1_000
  const targets = omitUndefined({ cpuPercent, memoryPercent, downAfterMs })
  return { autoscale: { min: minReplicas, max: maxReplicas, ...targets }, problems }
}

/** Renders an `autoscale` setting as the equivalent fields of an HPA spec. */
const toHpaSpec = ({ min, max, cpuPercent, memoryPercent, downAfterMs }: Autoscale): Json =>
  ({
    minReplicas: min,
    maxReplicas: max,
    metrics: [
      ...(cpuPercent === undefined ? [] : [resourceMetric('cpu', cpuPercent)]),
      ...(memoryPercent === undefined ? [] : [resourceMetric('memory', memoryPercent)]),
    ],
    ...(downAfterMs === undefined
      ? {}
      : { behavior: { scaleDown: { stabilizationWindowSeconds: Math.round(downAfterMs / 1_000) } } }),
  }) as unknown as Json

const RULES = mergeRules({ metrics: 'atomic' })

/** Three-way merge: updates the HPA spec with the changes that other APIs made to the workload's `autoscale`. */
export const withChanges = (spec: AutoscalerSpec, desired: Autoscale, current: Autoscale): AutoscalerSpec =>
  merge(toHpaSpec(desired), spec as unknown as Json, toHpaSpec(current), RULES) as unknown as AutoscalerSpec
