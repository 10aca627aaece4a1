/** PodDisruptionBudgets, which limit how many of the selected pods may be evicted at the same time. */
import { namespaceOf, type Pod, type State, selectedPods } from '../../../../../scheduler/index.ts'
import { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import type { Json, JsonMap } from '../../../../api/manifests/json.ts'
import { type Kind, type KubernetesDeps, kindNames } from '../../core/kind.ts'
import { defineRows, type KubernetesObject } from '../../core/object.ts'
import { HARD, readExpressions } from '../../selectors/selectors.ts'
import { rowNameOf, storedKind } from '../../stored/stored-kind.ts'

const NAMES = kindNames('policy/v1', 'PodDisruptionBudget', { shortNames: ['pdb'] })
const BUDGET_KIND = defineRows(NAMES.plural)

type BudgetSpec = {
  readonly minAvailable?: number | string
  readonly maxUnavailable?: number | string
  readonly selector?: JsonMap
}

const specOf = ({ spec }: KubernetesObject): BudgetSpec => (spec ?? {}) as BudgetSpec

type Budget = {
  readonly expectedPods: number
  readonly currentHealthy: number
  readonly desiredHealthy: number
  readonly disruptionsAllowed: number
}

/** Resolves a count such as `2`, or a percentage of `count` such as `50%`, rounded up. */
const amountOf = (value: number | string, count: number): number =>
  typeof value === 'number' ? value : Math.ceil((Number.parseInt(value, 10) / 100) * count)

const isHealthy = ({ state, health, desired }: Pod): boolean =>
  desired === 'running' && state === 'running' && health !== 'unhealthy' && health !== 'starting'

const selectPods = (state: State, object: KubernetesObject): readonly Pod[] => {
  const { metadata } = object
  const { selector = {} } = specOf(object)
  const constraints = readExpressions(new DocumentReader(selector, 'spec.selector'), HARD)
  const name = rowNameOf(NAMES, metadata.namespace ?? '', metadata.name)
  return selectedPods(
    state,
    { type: 'service', name, selector: constraints },
    ({ desired }) => desired === 'running',
  )
}

const computeBudget = (state: State, object: KubernetesObject): Budget => {
  const { minAvailable, maxUnavailable } = specOf(object)
  const pods = selectPods(state, object)
  const [expectedPods, currentHealthy] = [pods.length, pods.filter(isHealthy).length]
  const desiredHealthy =
    maxUnavailable === undefined
      ? amountOf(minAvailable ?? 0, expectedPods)
      : Math.max(0, expectedPods - amountOf(maxUnavailable, expectedPods))
  return {
    expectedPods,
    currentHealthy,
    desiredHealthy,
    disruptionsAllowed: expectedPods === 0 ? 0 : Math.max(0, currentHealthy - desiredHealthy),
  }
}

const statusOf = (object: KubernetesObject, state: State): Json => {
  const budget = computeBudget(state, object)
  const isEnough = budget.disruptionsAllowed > 0
  return {
    ...budget,
    observedGeneration: object.metadata.generation ?? 1,
    conditions: [
      {
        type: 'DisruptionAllowed',
        status: isEnough ? 'True' : 'False',
        reason: isEnough ? 'SufficientPods' : 'InsufficientPods',
        message: '',
        observedGeneration: object.metadata.generation ?? 1,
        lastTransitionTime: object.metadata.creationTimestamp ?? null,
      },
    ],
  }
}

const formatAmount = (value: number | string | undefined): string =>
  value === undefined ? 'N/A' : String(value)

/** Returns the first budget that evicting the pod would violate, or null if there is none. */
export const budgetAgainst = (state: State, pod: Pod): (Budget & { readonly name: string }) | null => {
  for (const row of BUDGET_KIND.list(state, namespaceOf(pod.workload))) {
    const object = BUDGET_KIND.documentOf(row)!
    if (!selectPods(state, object).some(({ id }) => id === pod.id)) continue
    const budget = computeBudget(state, object)
    // Evicting an unhealthy pod does not lower the healthy count, so the budget only has to be met already.
    const isEnough = isHealthy(pod)
      ? budget.disruptionsAllowed > 0
      : budget.currentHealthy >= budget.desiredHealthy
    if (!isEnough) return { ...budget, name: object.metadata.name }
  }
  return null
}

export const budgetKind = (deps: KubernetesDeps): Kind =>
  storedKind(deps, {
    ...NAMES,
    statusOf,
    columns: [
      { name: 'Min Available', cell: object => formatAmount(specOf(object).minAvailable) },
      { name: 'Max Unavailable', cell: object => formatAmount(specOf(object).maxUnavailable) },
      {
        name: 'Allowed Disruptions',
        type: 'integer',
        cell: ({ status }) => (status as unknown as Budget).disruptionsAllowed,
      },
    ],
  })
