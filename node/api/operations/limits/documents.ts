/**
 * The stored limits of a namespace: ResourceQuotas for all pods together, and LimitRanges for each pod. They apply to
 * clients of every API.
 */
import { defineKind, type Quota, type State } from '../../../../scheduler/index.ts'

export const QUOTA_KIND = defineKind<{ readonly spec?: QuotaDocument }>('resourcequotas', 'kubernetes')
const LIMIT_RANGE_KIND = defineKind<{ readonly spec?: { readonly limits?: readonly LimitItem[] } }>(
  'limitranges',
  'kubernetes',
)
export const PRIORITY_CLASS_KIND = defineKind<PriorityClass>('priorityclasses', 'kubernetes')

type PriorityClass = { readonly value?: number; readonly globalDefault?: boolean }

/** Quantities such as `500m` and `1Gi`, by resource name. */
export type Amounts = Readonly<Record<string, string>>

/** The `spec` of a Kubernetes ResourceQuota. */
type QuotaDocument = {
  readonly hard?: Amounts
  readonly scopes?: readonly string[]
  readonly scopeSelector?: {
    readonly matchExpressions?: readonly { readonly scopeName: string; readonly operator: string }[]
  }
}

export type LimitItem = {
  readonly type: string
  readonly min?: Amounts
  readonly max?: Amounts
  readonly default?: Amounts
  readonly defaultRequest?: Amounts
  readonly maxLimitRequestRatio?: Amounts
}

export const quotaIn = ({ hard = {}, scopes = [], scopeSelector }: QuotaDocument): Quota => ({
  hard,
  scopes: [...scopes, ...(scopeSelector?.matchExpressions ?? []).map(({ scopeName }) => scopeName)],
})

export type NamedQuota = Quota & { readonly name: string }

/** Returns a namespace's quotas, named without the namespace. */
export const quotasOf = (state: State, namespace: string): readonly NamedQuota[] =>
  QUOTA_KIND.list(state, namespace).map(row => ({
    name: row.spec.name.slice(row.spec.name.indexOf('/') + 1),
    ...(row.spec.quota ?? quotaIn(QUOTA_KIND.documentOf(row)?.spec ?? {})),
  }))

/** Returns all entries of a namespace's LimitRanges. */
export const limitItemsOf = (state: State, namespace: string): readonly LimitItem[] =>
  LIMIT_RANGE_KIND.list(state, namespace).flatMap(row => LIMIT_RANGE_KIND.documentOf(row)?.spec?.limits ?? [])
