/** HorizontalPodAutoscalers, in both versions that clients send. Each sets `autoscale` of the workload that it means. */

import { namespaceOf, type State, type Workload } from '../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../api/manifests/json.ts'
import { shortList } from '../../core/columns.ts'
import {
  type Column,
  type Kind,
  type KindFactory,
  type KubernetesDeps,
  kindNames,
  type ObjectChange,
  type WriteInput,
} from '../../core/kind.ts'
import { type KubernetesObject, pathOf } from '../../core/object.ts'
import { indexOfVersion } from '../../core/row-metadata.ts'
import { transactional } from '../../requests/transaction.ts'
import { storedKind } from '../../stored/stored-kind.ts'
import { desiredScalingOf, withChanges } from './desired-scaling.ts'
import { type Metric, type MetricStatus, specOf, toNew, toOld, withDefaults } from './document.ts'
import { autoscalerProblems } from './problems.ts'
import { endScaling, scaleBy } from './scale.ts'
import { autoscalerStatus, withCurrent } from './status.ts'
import { AUTOSCALERS, othersOf, targetOf } from './targets.ts'

const SHOWN_MAX = 2

type Current = NonNullable<MetricStatus['resource']>['current']
type Status = { readonly currentReplicas?: number; readonly currentMetrics?: readonly MetricStatus[] }

const statusOf = ({ status }: KubernetesObject): Status => (status ?? {}) as unknown as Status

const metricText = ({ resource }: Metric, current: Current): string => {
  if (resource === undefined) return '<unknown>'
  const { averageUtilization, averageValue } = resource.target
  const of = (value: string | undefined, target: string): string =>
    `${resource.name}: ${value ?? '<unknown>'}/${target}`
  if (averageValue !== undefined) return of(current.averageValue, averageValue)
  const share = current.averageUtilization
  return of(share === undefined ? undefined : `${share}%`, `${averageUtilization}%`)
}

const targets = (object: KubernetesObject): string => {
  const { metrics = [] } = specOf(object)
  const { currentMetrics = [] } = statusOf(object)
  const texts = metrics.map((metric, at) => metricText(metric, currentMetrics[at]?.resource?.current ?? {}))
  return shortList(texts, SHOWN_MAX, ', ') || '<none>'
}

const COLUMNS: readonly Column[] = [
  {
    name: 'Reference',
    cell(object) {
      const { kind, name } = specOf(object).scaleTargetRef
      return `${kind}/${name}`
    },
  },
  { name: 'Targets', cell: targets },
  { name: 'MinPods', cell: object => String(specOf(object).minReplicas ?? '<unset>') },
  { name: 'MaxPods', cell: object => String(specOf(object).maxReplicas) },
  { name: 'Replicas', cell: object => String(statusOf(object).currentReplicas ?? 0) },
]

type OldSpec = { readonly targetCPUUtilizationPercentage?: number } & JsonMap

/** The same of v1, which has one target. */
const OLD_COLUMNS: readonly Column[] = COLUMNS.map(column => {
  if (column.name !== 'Targets') return column
  return {
    ...column,
    cell({ spec, status }) {
      const { targetCPUUtilizationPercentage: target } = spec as OldSpec
      const { currentCPUUtilizationPercentage: current } = (status ?? {}) as JsonMap
      if (target === undefined) return '<none>'
      return `cpu: ${current === undefined ? '<unknown>' : `${current}%`}/${target}%`
    },
  }
})

const NAMES = kindNames('autoscaling/v2', 'HorizontalPodAutoscaler', {
  plural: AUTOSCALERS,
  shortNames: ['hpa'],
  categories: ['all'],
})

/** As it is now: other clients change the same workload. */
const shown = (state: State, object: KubernetesObject): KubernetesObject => {
  const workload = targetOf(state, object)
  const spec = specOf(object)
  const wish = desiredScalingOf(spec, workload?.spec.pod ?? null)
  const present = workload?.spec.autoscale
  const version = Math.max(indexOfVersion(object.metadata.resourceVersion!), workload?.modifiedIndex ?? 0)
  return {
    ...object,
    metadata: { ...object.metadata, resourceVersion: String(version) },
    spec: (present && wish.autoscale ? withChanges(spec, wish.autoscale, present) : spec) as never,
    status: autoscalerStatus(object, workload, wish),
  }
}

/** What of a workload its autoscaler shows. */
const isOther = (before: Workload | null, after: Workload | null): boolean =>
  before?.spec.count !== after?.spec.count ||
  before?.spec.autoscale !== after?.spec.autoscale ||
  before?.stopped !== after?.stopped

const autoscalerKind = (deps: KubernetesDeps): Kind => {
  const { gateway } = deps
  const stored = storedKind(deps, NAMES)

  const put = async (input: WriteInput): Promise<readonly string[]> => {
    const { request, document, before, isDryRun } = input
    const target = () => targetOf(gateway.state(), document)
    const [present, former] = [target(), before && targetOf(gateway.state(), before)]
    const { problems } = desiredScalingOf(specOf(document), present?.spec.pod ?? null)
    const [other] = present === null ? [] : othersOf(gateway.state(), present, document)
    const shared =
      other && `${other.object.metadata.name} scales the same pods, and the last one written holds`
    const warnings = [...problems, ...(shared === undefined ? [] : [shared])].map(
      problem => `${NAMES.kind} ${document.metadata.name}: ${problem}`,
    )
    if (isDryRun) return warnings
    // First, because what a workload refuses must not be kept.
    if (present !== null) await scaleBy(deps, request, present, document)
    await stored.put!(input)
    const arrived = present === null ? target() : null
    if (arrived !== null) await scaleBy(deps, request, arrived, document)
    if (former !== null && former.spec.name !== (present ?? arrived)?.spec.name) {
      await endScaling(deps, request, former, document)
    }
    return warnings
  }

  return transactional(deps, {
    ...stored,
    columns: COLUMNS,
    withDefaults,
    problemsOf: autoscalerProblems,
    *list(state, namespace) {
      for (const object of stored.list(state, namespace)) yield shown(state, object)
    },
    get(state, namespace, name) {
      const object = stored.get(state, namespace, name)
      return object && shown(state, object)
    },
    *changes(state, entry) {
      const told = new Set<string>()
      for (const { before, after } of stored.changes(state, entry)) {
        told.add(pathOf((after ?? before)?.metadata ?? {}))
        yield { before: before && shown(state, before), after: after && shown(state, after) }
      }
      yield* followed(state, entry, told)
    },
    reveal: (request, object) => withCurrent(deps, request, object),
    revealsCells: true,
    put,
    async remove(input) {
      const { request, object, isDryRun } = input
      const workload = targetOf(gateway.state(), object)
      if (workload !== null && !isDryRun) await endScaling(deps, request, workload, object)
      await stored.remove!(input)
    },
  })

  /** Those whose workload has changed. */
  function* followed(
    state: State,
    { changes }: Parameters<Kind['changes']>[1],
    told: ReadonlySet<string>,
  ): Generator<ObjectChange> {
    const namespaces = new Set<string>()
    for (const change of changes)
      if (change.table === 'workload' && isOther(change.before, change.after))
        namespaces.add(namespaceOf((change.after ?? change.before)!.spec.name))
    for (const namespace of namespaces)
      for (const stale of stored.list(state, namespace)) {
        const object = shown(state, stale)
        if (!told.has(pathOf(object.metadata))) yield { before: object, after: object }
      }
  }
}

export const autoscalerKinds: KindFactory = deps => {
  const kind = autoscalerKind(deps)
  const old = (object: KubernetesObject | null): KubernetesObject | null => object && toOld(object)
  /** The present object with what v1 cannot say. `before`: as v1. */
  const whole = (before: KubernetesObject | null): KubernetesObject | null =>
    before && kind.get(deps.gateway.state(), before.metadata.namespace ?? '', before.metadata.name)
  return [
    kind,
    {
      ...kind,
      version: 'v1',
      columns: OLD_COLUMNS,
      withDefaults: (object, before = null) => toOld(withDefaults(toNew(object, whole(before)))),
      problemsOf: (document, before) => kind.problemsOf!(toNew(document), before && toNew(before)),
      list: (state, namespace) => [...kind.list(state, namespace)].map(toOld),
      get: (state, namespace, name) => old(kind.get(state, namespace, name)),
      *changes(state, entry) {
        for (const { before, after } of kind.changes(state, entry))
          yield { before: old(before), after: old(after) }
      },
      reveal: async (request, object) => toOld(await kind.reveal!(request, toNew(object))),
      put(input) {
        const before = whole(input.before)
        return kind.put!({ ...input, before, document: toNew(input.document, before) })
      },
      remove: input => kind.remove!({ ...input, object: toNew(input.object) }),
    },
  ]
}
