/** StatefulSets. */

import { isSame, type Workload } from '../../../../../../scheduler/index.ts'
import { type JsonMap, mapOf, omitUnset } from '../../../../../api/manifests/json.ts'
import { type Kind, kindNames } from '../../../core/kind.ts'
import { type KubernetesObject, withSpec } from '../../../core/object.ts'
import { forbiddenField, problemsIn } from '../../../validation/problems.ts'
import { all, atLeast, check, fields, label, must, oneOf, type Rules } from '../../../validation/rules.ts'
import { hashOfPod, revisionsOf } from '../../workloads/revisions.ts'
import { byWorkload } from '../../workloads/selector.ts'
import { containerColumns, readyColumn } from '../columns.ts'
import type { Controller, ControllerView } from '../controller.ts'
import { rollingByDefault } from '../defaults.ts'
import { isOnDelete, withPauseShown } from '../on-delete.ts'
import { countPods, livePodsOf } from '../pod-counts.ts'
import { amountOfPresent, endless, isZero, SERVICE_RULES } from '../spec-rules.ts'
import { stoppedAtZero, withStopShown } from '../stopped.ts'
import { STATEFUL_SETS } from './translation.ts'

/** All else of `spec` stays as it was. */
const CHANGEABLE = [
  'replicas',
  'ordinals',
  'template',
  'updateStrategy',
  'persistentVolumeClaimRetentionPolicy',
  'minReadySeconds',
  'revisionHistoryLimit',
]

const kept = oneOf('Retain', 'Delete')

const RULES: Rules = {
  podManagementPolicy: oneOf('OrderedReady', 'Parallel'),
  updateStrategy: fields({
    type: oneOf('RollingUpdate', 'OnDelete'),
    rollingUpdate: all(
      (value, path, { type }) =>
        value && type === 'OnDelete' ? [forbiddenField(path, 'is not for the type OnDelete')] : [],
      fields({
        partition: atLeast(0),
        maxUnavailable: all(
          amountOfPresent,
          must(value => !isZero(value), 'cannot be 0'),
        ),
      }),
    ),
  }),
  persistentVolumeClaimRetentionPolicy: fields({ whenDeleted: kept, whenScaled: kept }),
  ...SERVICE_RULES,
  // Its containers mount what volumeClaimTemplates declare.
  template: endless,
}

const fixedPart = (spec: JsonMap): JsonMap =>
  Object.fromEntries(Object.entries(spec).filter(([name]) => !CHANGEABLE.includes(name)))

const problemsOf: NonNullable<Kind['problemsOf']> = (document, before) => {
  const spec = mapOf(document, 'spec')
  const isFixed = before === null || isSame(fixedPart(spec), fixedPart(mapOf(before, 'spec')))
  const why =
    "updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', 'updateStrategy', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden"
  return problemsIn(
    before === null && label(document.metadata.name, 'metadata.name', {}),
    check(spec, RULES, 'spec'),
    !isFixed && forbiddenField('spec', why),
  )
}

const withDefaults = (spec: JsonMap): JsonMap => {
  const strategy = mapOf(spec, 'updateStrategy')
  const hasRules = strategy.type === undefined || strategy.rollingUpdate !== undefined
  return {
    replicas: 1,
    podManagementPolicy: 'OrderedReady',
    revisionHistoryLimit: 10,
    ...spec,
    persistentVolumeClaimRetentionPolicy: {
      whenDeleted: 'Retain',
      whenScaled: 'Retain',
      ...mapOf(spec, 'persistentVolumeClaimRetentionPolicy'),
    },
    updateStrategy: hasRules ? rollingByDefault(strategy, { partition: 0 }) : strategy,
  }
}

/** The revision that most pods have while an update runs, and the one that it leads to. */
const statusOf = ({ state, workload, object, nowMs }: ControllerView): JsonMap => {
  const pods = livePodsOf(state, workload)
  const counts = countPods(pods, workload, nowMs)
  const revisions = revisionsOf(workload)
  const present = revisions.at(-1)!
  const old = revisions.findLast(
    ({ hash, isPresent }) => !isPresent && pods.some(pod => hashOfPod(workload, pod) === hash),
  )
  return {
    observedGeneration: object.metadata.generation!,
    replicas: counts.all,
    availableReplicas: counts.available,
    ...omitUnset({
      readyReplicas: counts.ready,
      currentReplicas: old === undefined ? counts.all : counts.all - counts.updated,
      updatedReplicas: counts.updated,
    }),
    currentRevision: (old ?? present).name,
    updateRevision: present.name,
    collisionCount: 0,
  }
}

export const STATEFUL_SET: Controller = {
  ...kindNames('apps/v1', 'StatefulSet', { shortNames: ['sts'], categories: ['all'] }),
  translation: STATEFUL_SETS,
  selectorOf: byWorkload,
  columns: [readyColumn, ...containerColumns],
  withDefaults: document => withSpec(document, withDefaults),
  problemsOf,
  desiredStateOf: (document: KubernetesObject, present: Workload | null) => ({
    ...stoppedAtZero(document, present),
    isPaused: isOnDelete(document),
  }),
  withRow: (object, workload) => withPauseShown(withStopShown(object, workload), workload),
  statusOf,
  hasScale: true,
}
