/** The ResourceQuota kind: limits on the total resources and object counts of a namespace. */
import { isSame, type Quota, type State, type Stored } from '../../../../../scheduler/index.ts'
import { type Json, type JsonMap, omitEmpty } from '../../../../api/manifests/json.ts'
import { parseQuantity } from '../../../../api/manifests/kubernetes-quantity.ts'
import { type Amounts, quotaIn } from '../../../../api/operations/limits/documents.ts'
import { isKnownScope, usedOf } from '../../../../api/operations/limits/quotas.ts'
import { formatAmount } from '../../../../api/operations/limits/usage.ts'
import { CLUSTER_OPERATOR, VIEWER } from '../../../../api/operations/operation.ts'
import { countsOf } from '../../admission/counts.ts'
import { AGE, NAME } from '../../core/columns.ts'
import { type FieldProblem, type Kind, type KubernetesDeps, kindNames } from '../../core/kind.ts'
import { type KubernetesObject, writtenIn } from '../../core/object.ts'
import { storedKind } from '../../stored/stored-kind.ts'
import { invalidValue } from '../../validation/problems.ts'

const COUNTS = new Set([
  'configmaps',
  'persistentvolumeclaims',
  'pods',
  'replicationcontrollers',
  'resourcequotas',
  'secrets',
  'services',
  'services.loadbalancers',
  'services.nodeports',
])
const AMOUNT =
  /^((requests|limits)\.)?(cpu|memory|ephemeral-storage)$|^requests\.storage$|^(requests\.)?hugepages-/

const quotaOf = ({ spec }: Partial<KubernetesObject>): Quota => quotaIn((spec ?? {}) as JsonMap)

type Status = { readonly hard?: Amounts; readonly used?: Amounts }

const formatUsage = ({ status }: KubernetesObject, isLimit: boolean): string => {
  const { hard = {}, used = {} } = (status ?? {}) as Status
  return Object.keys(hard)
    .filter(name => name.startsWith('limits.') === isLimit)
    .toSorted()
    .map(name => `${name}: ${used[name]}/${hard[name]}`)
    .join(', ')
}

const problemsOf = (document: KubernetesObject): readonly FieldProblem[] =>
  Object.entries(quotaOf(document).hard).flatMap(([name, text]) => {
    const field = `spec.hard[${name}]`
    const amount = parseQuantity(text) ?? 0
    if (!name.includes('/') && !COUNTS.has(name) && !AMOUNT.test(name))
      return [invalidValue(field, name, 'must be a standard resource for quota')]
    if (amount < 0) return [invalidValue(field, text, 'must be greater than or equal to 0')]
    return COUNTS.has(name) && !Number.isInteger(amount)
      ? [invalidValue(field, text, 'must be an integer')]
      : []
  })

export const quotaKind = (deps: KubernetesDeps, all: () => readonly Kind[]): Kind => {
  const statusOf = (object: KubernetesObject, state: State): Json => {
    const quota = quotaOf(object)
    const { hard } = quota
    const { namespace = '' } = object.metadata
    const used = { ...usedOf(state, namespace, quota), ...countsOf(state, all(), namespace, quota) }
    const texts = Object.keys(hard).map(name => [name, formatAmount(name, used[name] ?? 0)])
    return { hard, used: Object.fromEntries(texts) }
  }
  const stored = storedKind(deps, {
    ...kindNames('v1', 'ResourceQuota', { shortNames: ['quota'] }),
    statusOf,
    write: (request, row, document) =>
      deps.operations.quotas.put.run(request, { ...row, quota: quotaOf(document) }),
    // Overrides the stored spec if another API has changed the quota since the manifest was written.
    fieldsOf(row) {
      const { quota } = row.spec as Stored
      if (quota === undefined || isSame(quota, quotaOf(writtenIn(row)))) return {}
      return { spec: omitEmpty<Json>({ hard: quota.hard, scopes: quota.scopes }) }
    },
    columns: [
      NAME,
      AGE,
      { name: 'Request', cell: object => formatUsage(object, false) },
      { name: 'Limit', cell: object => formatUsage(object, true) },
    ],
  })
  return {
    ...stored,
    // Writes require a cluster-wide role, so that a tenant cannot raise its own quota.
    access: { read: VIEWER, write: CLUSTER_OPERATOR },
    problemsOf,
    async put(input) {
      const unknown = quotaOf(input.document).scopes.filter(scope => !isKnownScope(scope))
      const warnings = unknown.map(
        scope => `spec.scopes: Tutti does not support ${scope}, so this quota counts no pods`,
      )
      return [...(await stored.put!(input)), ...warnings]
    },
  }
}
