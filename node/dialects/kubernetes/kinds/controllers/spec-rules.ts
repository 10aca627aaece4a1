/** Validation rules for `spec` fields that several controller kinds share. */

import { isSame } from '../../../../../scheduler/index.ts'
import { type Json, type JsonMap, mapOf } from '../../../../api/manifests/json.ts'
import type { FieldProblem, Kind } from '../../core/kind.ts'
import { type Requirement, requirementsOf, selects } from '../../selectors/match.ts'
import { invalidValue, problemsIn, required } from '../../validation/problems.ts'
import {
  absent,
  all,
  atLeast,
  check,
  fields,
  must,
  oneOf,
  type Problems,
  type Rule,
  type Rules,
} from '../../validation/rules.ts'
import { templateProblems } from '../pod-spec/problems.ts'

const requirementProblems = ({ operator, values = [] }: Requirement, path: string): Problems => {
  const hasValues = values.length > 0
  if (operator === 'In' || operator === 'NotIn')
    return hasValues
      ? []
      : [required(`${path}.values`, "must be specified when `operator` is 'In' or 'NotIn'")]
  if (operator === 'Exists' || operator === 'DoesNotExist')
    return hasValues ? [invalidValue(`${path}.values`, values, `must be empty for ${operator}`)] : []
  return [invalidValue(`${path}.operator`, operator, 'must be In, NotIn, Exists or DoesNotExist')]
}

/** Formats labels in Go syntax, as kube-apiserver's error messages do. */
const formatGoLabels = (labels: Json | undefined): string => {
  if (labels === undefined) return 'map[string]string(nil)'
  const entries = Object.entries(mapOf(labels)).toSorted(([a], [b]) => (a < b ? -1 : 1))
  return `map[string]string{${entries.map(entry => entry.map(text => JSON.stringify(text)).join(':')).join(', ')}}`
}

const formatGoRequirement = ({ key, operator, values }: Requirement): string => {
  const list = values === undefined ? '(nil)' : `{${values.map(value => JSON.stringify(value)).join(', ')}}`
  return `v1.LabelSelectorRequirement{Key:${JSON.stringify(key)}, Operator:${JSON.stringify(operator)}, Values:[]string${list}}`
}

const formatGoSelector = (selector: JsonMap): string => {
  const { matchLabels, matchExpressions } = selector
  const list = matchExpressions && `{${requirementsOf(selector).map(formatGoRequirement).join(', ')}}`
  return `v1.LabelSelector{MatchLabels:${formatGoLabels(matchLabels)}, MatchExpressions:[]v1.LabelSelectorRequirement${list ?? '(nil)'}}`
}

const invalidText = (field: string, text: string, why: string): FieldProblem => ({
  reason: 'FieldValueInvalid',
  field,
  message: `Invalid value: ${text}: ${why}`,
})

export const labelMismatch = (spec: JsonMap): FieldProblem =>
  invalidText(
    'spec.template.metadata.labels',
    formatGoLabels(mapOf(spec, 'template', 'metadata').labels),
    '`selector` does not match template `labels`',
  )

const selector: Rule = (value, path, spec) => {
  if (value == null) return [required(path), labelMismatch(spec)]
  const own = mapOf(value)
  const requirements = requirementsOf(own)
  if (Object.keys(mapOf(own, 'matchLabels')).length + requirements.length === 0)
    return [invalidValue(path, value, 'must select pods by a label')]
  const wrong = requirements.flatMap((one, at) => requirementProblems(one, `${path}.matchExpressions[${at}]`))
  if (wrong.length > 0) return wrong
  return selects(own, mapOf(spec, 'template', 'metadata', 'labels')) ? [] : [labelMismatch(spec)]
}

export const template: Rule = (value, path) => templateProblems(mapOf(value), path)

/** Rules for the template of long-running pods, which always restart. */
export const longRunning = fields({
  spec: fields({
    restartPolicy: oneOf('Always'),
    activeDeadlineSeconds: absent('only the pods of Jobs have a deadline'),
  }),
})

/** Rules for all controllers of long-running pods. */
export const SERVICE_RULES: Rules = {
  replicas: atLeast(0),
  selector,
  template: all(template, longRunning),
  minReadySeconds: atLeast(0),
}

export const isZero = (amount: Json | undefined): boolean => Number.parseInt(String(amount), 10) === 0

/** An integer or a percentage (IntOrString). */
export const amount = all(
  must(
    value => typeof value === 'number' || /^\d+%$/.test(String(value)),
    'must be an integer or a percentage such as 25%',
  ),
  must(value => typeof value !== 'number' || value >= 0, 'must be greater than or equal to 0'),
)
/** Like `amount`, but a percentage may not exceed 100%. */
export const cappedAmount = all(
  amount,
  must(
    value => typeof value === 'number' || !(Number.parseInt(String(value), 10) > 100),
    'must not be greater than 100%',
  ),
)

/** Builds the validator of a kind whose selector is immutable. */
export const checkedBy =
  (rules: Rules): NonNullable<Kind['problemsOf']> =>
  (document, before) => {
    const [after, old] = [mapOf(document, 'spec'), mapOf(before ?? document, 'spec').selector]
    const isChanged = old !== undefined && !isSame(after.selector, old)
    return problemsIn(
      check(after, rules, 'spec'),
      isChanged &&
        invalidText('spec.selector', formatGoSelector(mapOf(after, 'selector')), 'field is immutable'),
    )
  }
