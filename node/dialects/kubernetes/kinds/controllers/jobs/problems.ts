/** Validates a Job. */
import { isSame } from '../../../../../../scheduler/index.ts'
import { type JsonMap, mapOf } from '../../../../../api/manifests/json.ts'
import type { Kind } from '../../../core/kind.ts'
import { immutable, invalidValue, required } from '../../../validation/problems.ts'
import { all, atLeast, check, must, oneOf, type Problems, type Rules } from '../../../validation/rules.ts'
import { labelMismatch, template } from '../spec-rules.ts'

/** The `spec` fields that cannot be updated, because pods were already started with them. */
const IMMUTABLE = ['completions', 'selector', 'completionMode', 'podFailurePolicy', 'backoffLimitPerIndex']

const indexedOnly = all(
  atLeast(0),
  must((_, { completionMode }) => completionMode === 'Indexed', 'requires indexed completion mode'),
)

/** These rules also apply to a CronJob's `jobTemplate`. */
export const JOB_RULES: Rules = {
  parallelism: atLeast(0),
  completions: (value, path, { completionMode }) =>
    value === undefined && completionMode === 'Indexed'
      ? [required(path, 'when completion mode is Indexed')]
      : atLeast(0)(value, path, {}),
  activeDeadlineSeconds: atLeast(0),
  backoffLimit: atLeast(0),
  ttlSecondsAfterFinished: atLeast(0),
  backoffLimitPerIndex: indexedOnly,
  maxFailedIndexes: indexedOnly,
  completionMode: oneOf('NonIndexed', 'Indexed'),
  podReplacementPolicy: oneOf('Failed', 'TerminatingOrFailed'),
  template: all(template, (value, path) => {
    const { restartPolicy = 'Always' } = mapOf(value, 'spec')
    const field = `${path}.spec.restartPolicy`
    return restartPolicy === 'Always'
      ? [required(field, 'valid values: "OnFailure", "Never"')]
      : oneOf('OnFailure', 'Never')(restartPolicy, field, {})
  }),
}

/** The server generates a new Job's selector, unless `manualSelector` is true. */
const newSelectorProblems = (spec: JsonMap): Problems => {
  const { selector, manualSelector } = spec
  const isForbidden = selector !== undefined && manualSelector !== true
  if (isForbidden)
    return [invalidValue('spec.selector', selector, 'may not be specified without manualSelector')]
  if (manualSelector !== true) return []
  if (selector === undefined) return [required('spec.selector')]
  const labels = mapOf(spec, 'template', 'metadata', 'labels')
  const isMatch = Object.entries(mapOf(selector, 'matchLabels')).every(
    ([key, value]) => labels[key] === value,
  )
  return isMatch ? [] : [labelMismatch(spec)]
}

const changeProblems = (after: JsonMap, before: JsonMap): Problems =>
  [...IMMUTABLE, 'template']
    .filter(name => !isSame(after[name], before[name]))
    .map(name => immutable(`spec.${name}`, after[name]))

export const jobProblems: NonNullable<Kind['problemsOf']> = (document, before) => {
  const spec = mapOf(document, 'spec')
  return [
    ...check(spec, JOB_RULES, 'spec'),
    ...(before === null ? newSelectorProblems(spec) : changeProblems(spec, mapOf(before, 'spec'))),
  ]
}
