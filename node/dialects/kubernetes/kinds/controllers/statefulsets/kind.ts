/** The StatefulSet kind. */

import { isSame } from '../../../../../../scheduler/index.ts'
import { type JsonMap, listOf, mapOf, omitUnset } from '../../../../../api/manifests/json.ts'
import { withoutPolicyAnnotations } from '../../../../../api/manifests/volume-policy-text.ts'
import { type Kind, kindNames } from '../../../core/kind.ts'
import { withSpec } from '../../../core/object.ts'
import { forbiddenField, problemsIn } from '../../../validation/problems.ts'
import { all, atLeast, check, fields, label, must, oneOf, type Rules } from '../../../validation/rules.ts'
import { hashOfPod, revisionsOf } from '../../workloads/revisions.ts'
import { byWorkload } from '../../workloads/selector.ts'
import { containerColumns, readyColumn } from '../columns.ts'
import type { Controller, ControllerView } from '../controller.ts'
import { rollingByDefault } from '../defaults.ts'
import { isOnDelete, withPause } from '../on-delete.ts'
import { countPods, livePodsOf } from '../pod-counts.ts'
import { cappedAmount, isZero, longRunning, SERVICE_RULES } from '../spec-rules.ts'
import { stoppedAtZero, withStopped } from '../stopped.ts'
import { STATEFUL_SETS } from './translation.ts'

/** All other `spec` fields are immutable. */
const MUTABLE = [
  'replicas',
  'ordinals',
  'template',
  'updateStrategy',
  'persistentVolumeClaimRetentionPolicy',
  'minReadySeconds',
  'revisionHistoryLimit',
]

const retention = oneOf('Retain', 'Delete')

const RULES: Rules = {
  podManagementPolicy: oneOf('OrderedReady', 'Parallel'),
  updateStrategy: fields({
    type: oneOf('RollingUpdate', 'OnDelete'),
    rollingUpdate: all(
      (value, path, { type }) =>
        value && type === 'OnDelete'
          ? [forbiddenField(path, 'may not be specified when type is OnDelete')]
          : [],
      fields({
        partition: atLeast(0),
        maxUnavailable: all(
          cappedAmount,
          must(value => !isZero(value), 'cannot be 0'),
        ),
      }),
    ),
  }),
  persistentVolumeClaimRetentionPolicy: fields({ whenDeleted: retention, whenScaled: retention }),
  ...SERVICE_RULES,
  // Skips general template validation, which would reject mounts of volumes from `volumeClaimTemplates`.
  template: longRunning,
}

/** Unlike in Kubernetes, a claim template's backup and replication annotations can change. */
const immutableClaim = (claim: JsonMap): JsonMap => {
  const annotations = withoutPolicyAnnotations(
    mapOf(claim, 'metadata', 'annotations') as Record<string, string>,
  )
  return { ...claim, metadata: { ...mapOf(claim, 'metadata'), annotations } }
}

const immutablePart = (spec: JsonMap): JsonMap => ({
  ...Object.fromEntries(Object.entries(spec).filter(([name]) => !MUTABLE.includes(name))),
  volumeClaimTemplates: listOf(spec.volumeClaimTemplates).map(claim => immutableClaim(mapOf(claim))),
})

const problemsOf: NonNullable<Kind['problemsOf']> = (document, before) => {
  const spec = mapOf(document, 'spec')
  const isAllowed = before === null || isSame(immutablePart(spec), immutablePart(mapOf(before, 'spec')))
  const why =
    "updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', 'updateStrategy', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden"
  return problemsIn(
    before === null && label(document.metadata.name, 'metadata.name', {}),
    check(spec, RULES, 'spec'),
    !isAllowed && forbiddenField('spec', why),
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

/**
 * During a rollout, `currentRevision` is the newest old revision that still has pods, and `updateRevision` is the
 * target.
 */
const statusOf = ({ state, workload, object, nowMs }: ControllerView): JsonMap => {
  const pods = livePodsOf(state, workload)
  const counts = countPods(pods, workload, nowMs)
  const revisions = revisionsOf(workload)
  const current = revisions.at(-1)!
  const old = revisions.findLast(
    ({ hash, isCurrent }) => !isCurrent && pods.some(pod => hashOfPod(workload, pod) === hash),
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
    currentRevision: (old ?? current).name,
    updateRevision: current.name,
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
  desiredStateOf: (document, current) => ({
    ...stoppedAtZero(document, current),
    isPaused: isOnDelete(document),
  }),
  withRow: (object, workload) => withPause(withStopped(object, workload), workload),
  statusOf,
  hasScale: true,
}
