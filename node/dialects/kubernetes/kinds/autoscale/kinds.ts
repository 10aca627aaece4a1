/**
 * The HorizontalPodAutoscaler (HPA) kind, in autoscaling/v1 and v2. There is no HPA controller: writing an HPA sets
 * `autoscale` on its scale target, and Tutti's own autoscaler does the scaling. Reads derive the status from the target
 * workload, and merge in the changes that other APIs made to its `autoscale`.
 */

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
import { type Metric, type MetricStatus, specOf, toV1, toV2, withDefaults } from './document.ts'
import { autoscalerProblems } from './problems.ts'
import { applyHpa, detachHpa } from './scale.ts'
import { autoscalerStatus, withMetrics } from './status.ts'
import { AUTOSCALERS, otherHpas, targetOf } from './targets.ts'

const TARGETS_MAX = 2

type Current = NonNullable<MetricStatus['resource']>['current']
type Status = { readonly currentReplicas?: number; readonly currentMetrics?: readonly MetricStatus[] }

const statusOf = ({ status }: KubernetesObject): Status => (status ?? {}) as unknown as Status

const formatMetric = ({ resource }: Metric, current: Current): string => {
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
  const texts = metrics.map((metric, at) => formatMetric(metric, currentMetrics[at]?.resource?.current ?? {}))
  return shortList(texts, TARGETS_MAX, ', ') || '<none>'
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

/** The columns for autoscaling/v1, which has only a CPU target. */
const V1_COLUMNS: readonly Column[] = COLUMNS.map(column => {
  if (column.name !== 'Targets') return column
  return {
    ...column,
    cell({ spec, status }) {
      const { targetCPUUtilizationPercentage: target } = spec as JsonMap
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

/** Renders a stored HPA with the current state of its target, which other APIs can also change. */
const render = (state: State, object: KubernetesObject): KubernetesObject => {
  const workload = targetOf(state, object)
  const spec = specOf(object)
  const desired = desiredScalingOf(spec, workload?.spec.pod ?? null)
  const current = workload?.spec.autoscale
  const version = Math.max(indexOfVersion(object.metadata.resourceVersion!), workload?.modifiedIndex ?? 0)
  return {
    ...object,
    metadata: { ...object.metadata, resourceVersion: String(version) },
    spec: (current && desired.autoscale ? withChanges(spec, desired.autoscale, current) : spec) as never,
    status: autoscalerStatus(object, workload, desired),
  }
}

/** Whether a workload changed in a field that its HPA displays. */
const affectsHpa = (before: Workload | null, after: Workload | null): boolean =>
  before?.spec.count !== after?.spec.count ||
  before?.spec.autoscale !== after?.spec.autoscale ||
  before?.stopped !== after?.stopped

const autoscalerKind = (deps: KubernetesDeps): Kind => {
  const { gateway } = deps
  const stored = storedKind(deps, NAMES)

  const put = async (input: WriteInput): Promise<readonly string[]> => {
    const { request, document, before, isDryRun } = input
    const target = () => targetOf(gateway.state(), document)
    const [current, previous] = [target(), before && targetOf(gateway.state(), before)]
    const { problems } = desiredScalingOf(specOf(document), current?.spec.pod ?? null)
    const [other] = current === null ? [] : otherHpas(gateway.state(), current, document)
    const shared =
      other && `${other.object.metadata.name} scales the same pods, and the last one written takes precedence`
    const warnings = [...problems, ...(shared === undefined ? [] : [shared])].map(
      problem => `${NAMES.kind} ${document.metadata.name}: ${problem}`,
    )
    if (isDryRun) return warnings
    // Update the workload first, so that an HPA whose settings the workload rejects is not stored.
    if (current !== null) await applyHpa(deps, request, current, document)
    await stored.put!(input)
    const arrived = current === null ? target() : null
    if (arrived !== null) await applyHpa(deps, request, arrived, document)
    if (previous !== null && previous.spec.name !== (current ?? arrived)?.spec.name)
      await detachHpa(deps, request, previous, document)
    return warnings
  }

  return transactional(deps, {
    ...stored,
    columns: COLUMNS,
    withDefaults,
    problemsOf: autoscalerProblems,
    *list(state, namespace) {
      for (const object of stored.list(state, namespace)) yield render(state, object)
    },
    get(state, namespace, name) {
      const object = stored.get(state, namespace, name)
      return object && render(state, object)
    },
    *changes(state, entry) {
      const emitted = new Set<string>()
      for (const { before, after } of stored.changes(state, entry)) {
        emitted.add(pathOf((after ?? before)?.metadata ?? {}))
        yield { before: before && render(state, before), after: after && render(state, after) }
      }
      yield* targetChanges(state, entry, emitted)
    },
    reveal: (request, object) => withMetrics(deps, request, object),
    revealsCells: true,
    put,
    async remove(input) {
      const { request, object, isDryRun } = input
      const workload = targetOf(gateway.state(), object)
      if (workload !== null && !isDryRun) await detachHpa(deps, request, workload, object)
      await stored.remove!(input)
    },
  })

  /** Yields a watch event for each HPA in a namespace where a workload changed, except for those in `emitted`. */
  function* targetChanges(
    state: State,
    { changes }: Parameters<Kind['changes']>[1],
    emitted: ReadonlySet<string>,
  ): Generator<ObjectChange> {
    const namespaces = new Set<string>()
    for (const change of changes)
      if (change.table === 'workload' && affectsHpa(change.before, change.after))
        namespaces.add(namespaceOf((change.after ?? change.before)!.spec.name))
    for (const namespace of namespaces)
      for (const stale of stored.list(state, namespace)) {
        const object = render(state, stale)
        if (!emitted.has(pathOf(object.metadata))) yield { before: object, after: object }
      }
  }
}

export const autoscalerKinds: KindFactory = deps => {
  const kind = autoscalerKind(deps)
  const asV1 = (object: KubernetesObject | null): KubernetesObject | null => object && toV1(object)
  /** Returns the stored v2 form of the v1 object `before`, including the fields that v1 cannot express. */
  const storedV2 = (before: KubernetesObject | null): KubernetesObject | null =>
    before && kind.get(deps.gateway.state(), before.metadata.namespace ?? '', before.metadata.name)
  return [
    kind,
    {
      ...kind,
      version: 'v1',
      columns: V1_COLUMNS,
      withDefaults: (object, before = null) => toV1(withDefaults(toV2(object, storedV2(before)))),
      problemsOf: (document, before) => kind.problemsOf!(toV2(document), before && toV2(before)),
      list: (state, namespace) => [...kind.list(state, namespace)].map(toV1),
      get: (state, namespace, name) => asV1(kind.get(state, namespace, name)),
      *changes(state, entry) {
        for (const { before, after } of kind.changes(state, entry))
          yield { before: asV1(before), after: asV1(after) }
      },
      reveal: async (request, object) => toV1(await kind.reveal!(request, toV2(object))),
      put(input) {
        const before = storedV2(input.before)
        return kind.put!({ ...input, before, document: toV2(input.document, before) })
      },
      remove: input => kind.remove!({ ...input, object: toV2(input.object) }),
    },
  ]
}
