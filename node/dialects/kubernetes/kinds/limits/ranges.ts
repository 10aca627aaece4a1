/** The LimitRange kind: default, minimum and maximum resources for each container, pod and PersistentVolumeClaim. */
import { type Json, omitEmpty } from '../../../../api/manifests/json.ts'
import type { Amounts, LimitItem } from '../../../../api/operations/limits/documents.ts'
import { parseAmount } from '../../../../api/operations/limits/usage.ts'
import { CLUSTER_OPERATOR, VIEWER } from '../../../../api/operations/operation.ts'
import { CLAIM } from '../../admission/claim-range.ts'
import { NAME } from '../../core/columns.ts'
import { type FieldProblem, type Kind, type KubernetesDeps, kindNames } from '../../core/kind.ts'
import { type KubernetesObject, withSpec } from '../../core/object.ts'
import { storedKind } from '../../stored/stored-kind.ts'
import { forbiddenField, invalidValue, problemsIn, required } from '../../validation/problems.ts'

const itemsOf = ({ spec }: KubernetesObject): readonly LimitItem[] =>
  (spec as { readonly limits?: readonly LimitItem[] } | undefined)?.limits ?? []

/** As in Kubernetes, `default` defaults to `max`, and `defaultRequest` defaults to `default`, or else to `min`. */
const withItemDefaults = (item: LimitItem): LimitItem => {
  if (item.type !== 'Container') return item
  const limits = { ...item.max, ...item.default }
  const requests = { ...item.min, ...limits, ...item.defaultRequest }
  return { ...item, ...omitEmpty({ default: limits, defaultRequest: requests }) }
}

const withDefaults = (document: KubernetesObject): KubernetesObject =>
  withSpec(document, spec => ({ ...spec, limits: itemsOf(document).map(withItemDefaults) as Json }))

const TYPES = ['Container', 'Pod', CLAIM]

/** Rejects an item that would have no effect, given its `type`. */
const typeProblems = (item: LimitItem, path: string): readonly FieldProblem[] => {
  const { type = '', min, max } = item
  const lacksStorage = type === CLAIM && (min?.storage ?? max?.storage) === undefined
  const bounds = type === 'Pod' ? (['default', 'defaultRequest'] as const) : []
  return problemsIn(
    !type.includes('/') &&
      !TYPES.includes(type) &&
      invalidValue(`${path}.type`, type, 'must be a standard limit type or fully qualified'),
    lacksStorage &&
      required(
        `${path}.limits`,
        'either minimum or maximum storage value is required, but neither was provided',
      ),
    bounds
      .filter(bound => Object.keys(item[bound] ?? {}).length > 0)
      .map(bound => forbiddenField(`${path}.${bound}`, "may not be specified when `type` is 'Pod'")),
  )
}

type Bound = 'min' | 'defaultRequest' | 'default' | 'max'
const BOUND_NAMES: Readonly<Record<Bound, string>> = {
  min: 'min',
  defaultRequest: 'default request',
  default: 'default',
  max: 'max',
}
/** For each pair, `low` must not exceed `high`. A violation is reported on the field `at`. */
const PAIRS: readonly (readonly [low: Bound, high: Bound, at: Bound])[] = [
  ['min', 'max', 'min'],
  ['min', 'defaultRequest', 'defaultRequest'],
  ['defaultRequest', 'max', 'defaultRequest'],
  ['defaultRequest', 'default', 'defaultRequest'],
  ['min', 'default', 'default'],
  ['default', 'max', 'default'],
]

const itemProblems = (item: LimitItem, path: string): readonly FieldProblem[] => {
  const amounts = (bound: Bound): Amounts => item[bound] ?? {}
  const names = new Set(PAIRS.flatMap(([low]) => Object.keys(amounts(low))))
  return [...names].toSorted().flatMap(name =>
    PAIRS.flatMap(([low, high, at]) => {
      const [less, more] = [amounts(low)[name], amounts(high)[name]]
      if (less === undefined || more === undefined || parseAmount(name, less) <= parseAmount(name, more))
        return []
      const limit = low === 'defaultRequest' && high === 'default' ? 'default limit' : BOUND_NAMES[high]
      const why = `${BOUND_NAMES[low]} value ${less} is greater than ${limit} value ${more}`
      return [invalidValue(`${path}.${at}[${name}]`, amounts(at)[name], why)]
    }),
  )
}

export const rangeKind = (deps: KubernetesDeps): Kind => ({
  ...storedKind(deps, {
    ...kindNames('v1', 'LimitRange', { shortNames: ['limits'] }),
    columns: [NAME, { name: 'Created At', cell: ({ metadata }) => metadata.creationTimestamp ?? '' }],
  }),
  // Writes require a cluster-wide role, so that a tenant cannot raise its own limits.
  access: { read: VIEWER, write: CLUSTER_OPERATOR },
  withDefaults,
  problemsOf: document =>
    itemsOf(document).flatMap((item, index) => {
      const path = `spec.limits[${index}]`
      return [...typeProblems(item, path), ...itemProblems(item, path)]
    }),
})
