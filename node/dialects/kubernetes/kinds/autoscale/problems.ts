/** Validates a HorizontalPodAutoscaler, with kube-apiserver's rules and messages. */
import { mapOf } from '../../../../api/manifests/json.ts'
import type { FieldProblem } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { forbiddenField, invalidValue, problemsIn, required } from '../../validation/problems.ts'
import { type Metric, specOf } from './document.ts'

/** `path` is the field path of the metric. */
const metricProblems = ({ type, resource }: Metric, path: string): readonly FieldProblem[] => {
  const at = `${path}.resource`
  if (type !== 'Resource')
    return problemsIn(resource && forbiddenField(at, 'must populate the given metric source only'))
  if (resource === undefined) return [required(at, 'must populate information for the given metric source')]
  const { averageUtilization: percent, averageValue } = mapOf(resource, 'target')
  const value = `${at}.target.averageValue`
  const utilization = `${at}.target.averageUtilization`
  const isBoth = percent !== undefined && averageValue !== undefined
  return problemsIn(
    !resource.name && required(`${at}.name`, 'must specify a resource name'),
    Number(percent) < 1 && invalidValue(utilization, percent, 'must be greater than 0'),
    (percent ?? averageValue) === undefined &&
      required(utilization, 'must set either a target raw value or a target utilization'),
    isBoth && forbiddenField(value, 'may not set both a target raw value and a target utilization'),
  )
}

export const autoscalerProblems = (object: KubernetesObject): readonly FieldProblem[] => {
  const { minReplicas = 1, maxReplicas = 0, scaleTargetRef, metrics = [] } = specOf(object)
  const invalidMax = (why: string): FieldProblem => invalidValue('spec.maxReplicas', maxReplicas, why)
  return problemsIn(
    minReplicas < 1 && invalidValue('spec.minReplicas', minReplicas, 'must be greater than or equal to 1'),
    maxReplicas < 1 && invalidMax('must be greater than 0'),
    maxReplicas < minReplicas && invalidMax('must be greater than or equal to `minReplicas`'),
    !scaleTargetRef?.kind && required('spec.scaleTargetRef.kind'),
    !scaleTargetRef?.name && required('spec.scaleTargetRef.name'),
    metrics.flatMap((metric, at) => metricProblems(metric, `spec.metrics[${at}]`)),
  )
}
