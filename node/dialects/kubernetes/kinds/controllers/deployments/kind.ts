/** Deployments: services whose pods an update replaces a few at a time. */

import type { Workload } from '../../../../../../scheduler/index.ts'
import { type JsonMap, mapOf } from '../../../../../api/manifests/json.ts'
import { kindNames } from '../../../core/kind.ts'
import { type KubernetesObject, withAnnotation, withoutAnnotation, withSpec } from '../../../core/object.ts'
import { forbiddenField } from '../../../validation/problems.ts'
import { all, atLeast, fields, must, oneOf, type Rules } from '../../../validation/rules.ts'
import { byWorkload } from '../../workloads/selector.ts'
import { containerColumns, count, readyColumn, selectorColumn } from '../columns.ts'
import type { Controller, DesiredState } from '../controller.ts'
import { rollingByDefault } from '../defaults.ts'
import { amount, amountOfPresent, checkedBy, isZero, SERVICE_RULES } from '../spec-rules.ts'
import { stoppedAtZero, withStopShown } from '../stopped.ts'
import { deploymentStatus } from './status.ts'
import { DEPLOYMENTS } from './translation.ts'

const RULES: Rules = {
  ...SERVICE_RULES,
  strategy: fields({
    type: oneOf('Recreate', 'RollingUpdate'),
    rollingUpdate: all(
      (value, path, { type }) =>
        value && type === 'Recreate' ? [forbiddenField(path, 'is not for the type Recreate')] : [],
      fields({
        maxSurge: amount,
        maxUnavailable: all(
          amountOfPresent,
          must(
            (value, { maxSurge }) => !isZero(value) || !isZero(maxSurge),
            'may not be 0 when maxSurge is 0',
          ),
        ),
      }),
    ),
  }),
  revisionHistoryLimit: atLeast(0),
  progressDeadlineSeconds: all(
    atLeast(0),
    must(
      (value, { minReadySeconds = 0 }) => Number(value) > Number(minReadySeconds),
      'must be greater than minReadySeconds',
    ),
  ),
}

const USUAL_SHARE = '25%'

/** The original server's controller writes it. */
export const REVISION = 'deployment.kubernetes.io/revision'

/** Another client has changed the type. */
const withoutRolling = (spec: JsonMap): JsonMap => {
  const { rollingUpdate: _, ...strategy } = mapOf(spec, 'strategy')
  return strategy.type === 'Recreate' ? { ...spec, strategy } : spec
}

const withRow = (object: KubernetesObject, workload: Workload): KubernetesObject => {
  const shown = isWaiting(workload) ? object : withStopShown(object, workload)
  const numbered = withAnnotation(shown, REVISION, String(workload.generation))
  return withSpec(numbered, ({ paused: _, ...spec }) => ({
    ...withoutRolling(spec),
    ...(workload.isPaused ? { paused: true } : {}),
  }))
}

/** A new one that is paused gets no pods yet. */
const desiredStateOf = (received: KubernetesObject, present: Workload | null): DesiredState => {
  const document = withoutAnnotation(received, REVISION)
  const isPaused = mapOf(document, 'spec').paused === true
  if (isPaused && (present === null || isWaiting(present))) return { document, isPaused, isStopped: true }
  return { ...stoppedAtZero(document, present), isPaused }
}

const isWaiting = ({ stopped, isPaused }: Workload): boolean => stopped && isPaused === true

export const DEPLOYMENT: Controller = {
  ...kindNames('apps/v1', 'Deployment', { shortNames: ['deploy'], categories: ['all'] }),
  translation: DEPLOYMENTS,
  selectorOf: byWorkload,
  columns: [
    readyColumn,
    count('Up-to-date', 'status', 'updatedReplicas'),
    count('Available', 'status', 'availableReplicas'),
    ...containerColumns,
    selectorColumn,
  ],
  withDefaults: document =>
    withSpec(document, spec => ({
      replicas: 1,
      revisionHistoryLimit: 10,
      progressDeadlineSeconds: 600,
      ...spec,
      strategy: rollingByDefault(spec.strategy, { maxUnavailable: USUAL_SHARE, maxSurge: USUAL_SHARE }),
    })),
  problemsOf: checkedBy(RULES),
  desiredStateOf,
  withRow,
  hasScale: true,
  statusOf: deploymentStatus,
}
