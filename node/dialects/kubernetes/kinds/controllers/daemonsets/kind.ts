/** The DaemonSet kind, stored as a Tutti workload of kind `global` (one pod per node). */

import { countDesired, type UpdatePolicy, type WorkloadSpec } from '../../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../../api/manifests/document-reader.ts'
import { type JsonMap, mapOf, omitDefault, omitEmpty, omitUnset } from '../../../../../api/manifests/json.ts'
import { kindNames } from '../../../core/kind.ts'
import { withAnnotation, withoutAnnotation, withSpec } from '../../../core/object.ts'
import { invalidValue } from '../../../validation/problems.ts'
import { all, atLeast, fields, oneOf, type Rules } from '../../../validation/rules.ts'
import { byWorkload } from '../../workloads/selector.ts'
import { amountAtOnce, parallelismOf, readAmount } from '../amounts.ts'
import { containerColumns, count, formatSelector, selectorColumn } from '../columns.ts'
import type { Controller, ControllerView } from '../controller.ts'
import { rollingByDefault } from '../defaults.ts'
import { isOnDelete, withPause } from '../on-delete.ts'
import { countPods, livePodsOf } from '../pod-counts.ts'
import { cappedAmount, checkedBy, isZero, SERVICE_RULES } from '../spec-rules.ts'
import { serviceTranslation } from '../translation.ts'

const NONE = { count: 0 } as const
const ONE = { count: 1 } as const

const readUpdate = (spec: DocumentReader, current: WorkloadSpec | null): UpdatePolicy => {
  const rolling = spec.map('updateStrategy').map('rollingUpdate')
  const surge = readAmount(rolling, 'maxSurge', NONE)
  const hasSurge = ('count' in surge ? surge.count : surge.percent) > 0
  return {
    ...parallelismOf(hasSurge ? surge : readAmount(rolling, 'maxUnavailable', ONE), current),
    order: hasSurge ? 'start-first' : 'stop-first',
    onFailure: 'wait',
    progressDeadlineMs: null,
  }
}

const writeUpdate = (update: UpdatePolicy): JsonMap => {
  const all = amountAtOnce(update)
  const hasSurge = update.order === 'start-first'
  const rollingUpdate = omitEmpty(hasSurge ? { maxSurge: all } : { maxUnavailable: omitDefault(all, 1) })
  return { updateStrategy: omitEmpty({ rollingUpdate }) }
}

const DAEMON_SETS = serviceTranslation({
  kind: 'global',
  fields: {
    'updateStrategy.type': 'stored',
    'updateStrategy.rollingUpdate.maxSurge': ['update.order', 'update.parallelism'],
    'updateStrategy.rollingUpdate.maxUnavailable': ['update.parallelism', 'update.parallelismPercent'],
    revisionHistoryLimit: 'stored',
  },
  readUpdate,
  writeUpdate,
})

const GENERATION = 'deprecated.daemonset.template.generation'

const rollingUpdate = fields({
  maxUnavailable: cappedAmount,
  maxSurge: all(cappedAmount, (value, path, { maxUnavailable }) => {
    if (isZero(value) !== isZero(maxUnavailable)) return []
    return [invalidValue(path, value, 'exactly one of maxSurge and maxUnavailable must be 0')]
  }),
})

const RULES: Rules = {
  ...SERVICE_RULES,
  updateStrategy: fields({
    type: oneOf('RollingUpdate', 'OnDelete'),
    rollingUpdate: (value, path, around) =>
      around.type === 'RollingUpdate' ? rollingUpdate(value, path, around) : [],
  }),
  revisionHistoryLimit: atLeast(0),
}

const statusOf = ({ state, workload, object, nowMs }: ControllerView): JsonMap => {
  const counts = countPods(livePodsOf(state, workload), workload, nowMs)
  const desired = countDesired(state, workload)
  return {
    currentNumberScheduled: Math.min(counts.all, desired),
    numberMisscheduled: 0,
    desiredNumberScheduled: desired,
    numberReady: counts.ready,
    observedGeneration: object.metadata.generation!,
    ...omitUnset({
      updatedNumberScheduled: counts.updated,
      numberAvailable: counts.available,
      numberUnavailable: Math.max(0, desired - counts.available),
    }),
  }
}

export const DAEMON_SET: Controller = {
  ...kindNames('apps/v1', 'DaemonSet', { shortNames: ['ds'], categories: ['all'] }),
  translation: DAEMON_SETS,
  selectorOf: byWorkload,
  columns: [
    count('Desired', 'status', 'desiredNumberScheduled'),
    count('Current', 'status', 'currentNumberScheduled'),
    count('Ready', 'status', 'numberReady'),
    count('Up-to-date', 'status', 'updatedNumberScheduled'),
    count('Available', 'status', 'numberAvailable'),
    {
      name: 'Node Selector',
      cell: object => {
        const template = mapOf(object, 'spec', 'template')
        return formatSelector({ matchLabels: mapOf(template, 'spec', 'nodeSelector') })
      },
    },
    ...containerColumns,
    selectorColumn,
  ],
  withDefaults: document =>
    withSpec(document, spec => ({
      revisionHistoryLimit: 10,
      ...spec,
      updateStrategy: rollingByDefault(spec.updateStrategy, { maxSurge: 0, maxUnavailable: 1 }),
    })),
  problemsOf: checkedBy(RULES),
  // A DaemonSet cannot express that a workload is stopped, so an update preserves that state.
  desiredStateOf: (document, current) => ({
    document: withoutAnnotation(document, GENERATION),
    isPaused: isOnDelete(document),
    isStopped: current?.stopped ?? false,
  }),
  withRow: (object, workload) =>
    withAnnotation(withPause(object, workload), GENERATION, String(workload.generation)),
  statusOf,
  hasScale: false,
}
