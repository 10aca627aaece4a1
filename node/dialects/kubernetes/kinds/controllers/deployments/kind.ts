/** The Deployment kind, stored as a Tutti workload of kind `service`. */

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
import { amount, cappedAmount, checkedBy, isZero, SERVICE_RULES } from '../spec-rules.ts'
import { stoppedAtZero, withStopped } from '../stopped.ts'
import { deploymentStatus } from './status.ts'
import { DEPLOYMENTS } from './translation.ts'

const RULES: Rules = {
  ...SERVICE_RULES,
  strategy: fields({
    type: oneOf('Recreate', 'RollingUpdate'),
    rollingUpdate: all(
      (value, path, { type }) =>
        value && type === 'Recreate'
          ? [forbiddenField(path, 'may not be specified when type is Recreate')]
          : [],
      fields({
        maxSurge: amount,
        maxUnavailable: all(
          cappedAmount,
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

const DEFAULT_PERCENT = '25%'

/** The annotation that Kubernetes' Deployment controller sets to the current revision number. */
export const REVISION = 'deployment.kubernetes.io/revision'

/** Drops `rollingUpdate` from a Recreate strategy. It is left over when another API changes the strategy type. */
const withoutRolling = (spec: JsonMap): JsonMap => {
  const { rollingUpdate: _, ...strategy } = mapOf(spec, 'strategy')
  return strategy.type === 'Recreate' ? { ...spec, strategy } : spec
}

const withRow = (object: KubernetesObject, workload: Workload): KubernetesObject => {
  const rendered = isWaiting(workload) ? object : withStopped(object, workload)
  const numbered = withAnnotation(rendered, REVISION, String(workload.generation))
  return withSpec(numbered, ({ paused: _, ...spec }) => ({
    ...withoutRolling(spec),
    ...(workload.isPaused ? { paused: true } : {}),
  }))
}

/** A Deployment that is created paused gets no pods until it is resumed. */
const desiredStateOf = (received: KubernetesObject, current: Workload | null): DesiredState => {
  const document = withoutAnnotation(received, REVISION)
  const isPaused = mapOf(document, 'spec').paused === true
  if (isPaused && (current === null || isWaiting(current))) return { document, isPaused, isStopped: true }
  return { ...stoppedAtZero(document, current), isPaused }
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
      strategy: rollingByDefault(spec.strategy, {
        maxUnavailable: DEFAULT_PERCENT,
        maxSurge: DEFAULT_PERCENT,
      }),
    })),
  problemsOf: checkedBy(RULES),
  desiredStateOf,
  withRow,
  hasScale: true,
  statusOf: deploymentStatus,
}
