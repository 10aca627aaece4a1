/** What a HorizontalPodAutoscaler asks of a workload, and back. Pure. */
import { type Autoscale, cpuOf, isSame, memoryOf, type PodTemplate } from '../../../../../scheduler/index.ts'
import { type Json, omitUndefined } from '../../../../api/manifests/json.ts'
import { readQuantity } from '../../../../api/manifests/kubernetes-quantity.ts'
import { merge, mergeRules } from '../../../../api/manifests/merge.ts'
import { type AutoscalerSpec, type Metric, type Rules, resourceMetric } from './document.ts'

export type DesiredScaling = {
  /** Null: nothing is left that the cluster could go by. */
  readonly autoscale: Autoscale | null
  /** What has no effect: a sentence without a full stop each. */
  readonly problems: readonly string[]
}

type Read = { readonly percent: number } | { readonly problem: string }

const PERCENT_MAX = 1_000

/** What the original server does without rules. */
const USUAL_POLICIES: Readonly<Record<keyof NonNullable<AutoscalerSpec['behavior']>, Json>> = {
  scaleUp: [
    { type: 'Pods', value: 4, periodSeconds: 15 },
    { type: 'Percent', value: 100, periodSeconds: 15 },
  ],
  scaleDown: [{ type: 'Percent', value: 100, periodSeconds: 15 }],
}

/** `pod`: null while there is no workload. */
const percentOf = ({ type, resource }: Metric, pod: PodTemplate | null): Read => {
  if (type !== 'Resource' || resource === undefined)
    return { problem: `metrics of the type ${type} are not known; tutti autoscale takes Prometheus queries` }
  const { name, target } = resource
  if (name !== 'cpu' && name !== 'memory') return { problem: `the resource ${name} is not measured` }
  const { averageUtilization, averageValue } = target
  if (averageUtilization === undefined && averageValue === undefined)
    return { problem: `the target of ${name} is no average` }
  // There is nothing to compare with yet.
  if (pod === null) return { percent: averageUtilization ?? 100 }
  const whole = name === 'cpu' ? cpuOf(pod) / 1_000 : memoryOf(pod)
  if (whole === null)
    return { problem: 'memory needs containers with a request or limit to compare its use with' }
  const percent = averageUtilization ?? Math.round((readQuantity(averageValue, name) / whole) * 100)
  if (percent >= 1 && percent <= PERCENT_MAX) return { percent }
  const share = `${percent} % of what a pod requests`
  return { problem: `the target of ${name} is ${share}, and must be 1 to ${PERCENT_MAX} %` }
}

const rulesProblem = (name: 'scaleUp' | 'scaleDown', rules: Rules | undefined): readonly string[] => {
  const {
    policies = USUAL_POLICIES[name],
    selectPolicy = 'Max',
    stabilizationWindowSeconds = 0,
  } = rules ?? {}
  const isUsual = isSame(policies, USUAL_POLICIES[name]) && selectPolicy === 'Max'
  const ofPolicies = `the policies of ${name} are not known: as many pods start or stop at once as are needed`
  const ofWindow = 'stabilizationWindowSeconds of scaleUp is not known: more pods start at once'
  const isLate = name === 'scaleUp' && stabilizationWindowSeconds > 0
  return [...(isUsual ? [] : [ofPolicies]), ...(isLate ? [ofWindow] : [])]
}

export const desiredScalingOf = (
  { minReplicas = 1, maxReplicas, metrics = [], behavior = {} }: AutoscalerSpec,
  pod: PodTemplate | null,
): DesiredScaling => {
  const reads = metrics.map(metric => ({ name: metric.resource?.name, read: percentOf(metric, pod) }))
  /** The lowest target asks for most pods. */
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
    ...rulesProblem('scaleUp', behavior.scaleUp),
    ...rulesProblem('scaleDown', behavior.scaleDown),
  ]
  if (cpuPercent === undefined && memoryPercent === undefined) return { autoscale: null, problems }
  const downAfterMs = seconds === undefined ? undefined : seconds * 1_000
  const targets = omitUndefined({ cpuPercent, memoryPercent, downAfterMs })
  return { autoscale: { min: minReplicas, max: maxReplicas, ...targets }, problems }
}

/** The part of a spec that says what a workload does. */
const written = ({ min, max, cpuPercent, memoryPercent, downAfterMs }: Autoscale): Json =>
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

/** With what other clients have changed since. */
export const withChanges = (spec: AutoscalerSpec, wished: Autoscale, present: Autoscale): AutoscalerSpec =>
  merge(written(wished), spec as unknown as Json, written(present), RULES) as unknown as AutoscalerSpec
