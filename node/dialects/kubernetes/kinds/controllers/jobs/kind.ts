/** The Job kind: Jobs that clients create, and the runs of CronJobs. */

import { isReady, podsOfWorkload, progressOfBatch, type Workload } from '../../../../../../scheduler/index.ts'
import { type JsonMap, mapOf, omitEmpty } from '../../../../../api/manifests/json.ts'
import { formatSpan } from '../../../core/columns.ts'
import { kindNames } from '../../../core/kind.ts'
import { type KubernetesObject, withSpec } from '../../../core/object.ts'
import { timeOf } from '../../../core/row-metadata.ts'
import type { AutoSelector } from '../../workloads/selector.ts'
import { objectNameOf } from '../../workloads/workloads.ts'
import { containerColumns, numberOf, selectorColumn } from '../columns.ts'
import type { Controller, ControllerView } from '../controller.ts'
import { livePodsOf } from '../pod-counts.ts'
import { CONTROLLER_UID, jobLabels, withoutPodLabels, withPodLabels } from './labels.ts'
import { jobProblems } from './problems.ts'
import { JOBS } from './translation.ts'

const DEADLINE = /^its deadline of /

const jobStatus = ({ state, workload }: ControllerView): JsonMap => {
  const { batch, stopped, createdIndex, generation, modifiedAtMs = 0 } = workload
  const live = batch?.end ? [] : livePodsOf(state, workload)
  const own = podsOfWorkload(state, workload.spec.name).filter(
    pod => pod.createdIndex > createdIndex && pod.generation === generation,
  )
  const failed = own.filter(pod => pod.state === 'failed').length
  const succeeded = batch?.end?.succeededCount ?? progressOfBatch(state, workload).succeededCount
  const endedAt = batch?.end && timeOf(batch.end.atMs)
  return omitEmpty({
    conditions: conditionsOf(workload, timeOf(modifiedAtMs)),
    startTime: batch === undefined || stopped ? null : timeOf(batch.startedAtMs),
    completionTime: batch?.end?.as === 'succeeded' ? endedAt : null,
    active: live.length || null,
    ready: live.filter(isReady).length,
    terminating: 0,
    succeeded: succeeded || null,
    failed: failed || null,
    uncountedTerminatedPods: batch === undefined ? null : {},
  })
}

const conditionsOf = ({ batch, stopped }: Workload, changedAt: string): readonly JsonMap[] => {
  const end = batch?.end
  const condition = (type: string, time: string, reason: string, message: string): JsonMap => ({
    type,
    status: 'True',
    lastProbeTime: time,
    lastTransitionTime: time,
    reason,
    message,
  })
  if (end === undefined)
    return stopped ? [condition('Suspended', changedAt, 'JobSuspended', 'Job suspended')] : []
  const time = timeOf(end.atMs)
  if (end.as === 'succeeded')
    return ['SuccessCriteriaMet', 'Complete'].map(type =>
      condition(type, time, 'CompletionsReached', 'Reached expected number of succeeded pods'),
    )
  const why = end.reason ?? 'its pods have failed'
  const reason = DEADLINE.test(why) ? 'DeadlineExceeded' : 'BackoffLimitExceeded'
  return ['FailureTarget', 'Failed'].map(type => condition(type, time, reason, why))
}

/** As in Kubernetes, each Job gets a generated selector on its UID. */
const selectorOf = (workload: Workload, uid: string): AutoSelector => ({
  matchLabels: { [CONTROLLER_UID]: uid },
  templateLabels: jobLabels(objectNameOf(workload), uid),
})

const withJobDefaults = (spec: JsonMap): JsonMap => ({
  ...(spec.completions === undefined && spec.parallelism === undefined ? { completions: 1 } : {}),
  parallelism: 1,
  backoffLimit: 6,
  completionMode: 'NonIndexed',
  suspend: false,
  podReplacementPolicy: 'TerminatingOrFailed',
  manualSelector: false,
  ...spec,
})

/** Defaults `restartPolicy` to OnFailure. The pod template of a batch that another API created has no policy. */
export const withPolicy = (spec: JsonMap): JsonMap => {
  const template = mapOf(spec, 'template')
  return {
    ...spec,
    template: { ...template, spec: { restartPolicy: 'OnFailure', ...mapOf(template, 'spec') } },
  }
}

const formatStatus = (object: KubernetesObject): string => {
  const conditions = (mapOf(object, 'status').conditions ?? []) as readonly { readonly type: string }[]
  const has = (type: string): boolean => conditions.some(one => one.type === type)
  if (has('Complete')) return 'Complete'
  if (has('Failed')) return 'Failed'
  if (object.metadata.deletionTimestamp !== undefined) return 'Terminating'
  return has('Suspended') ? 'Suspended' : 'Running'
}

const formatCompletions = (object: KubernetesObject): string => {
  const { completions, parallelism = 1 } = mapOf(object, 'spec')
  const succeeded = numberOf(object, 'status', 'succeeded')
  if (completions !== undefined) return `${succeeded}/${completions}`
  return Number(parallelism) > 1 ? `${succeeded}/1 of ${parallelism}` : `${succeeded}/1`
}

const formatRunTime = (object: KubernetesObject, nowMs: number): string => {
  const { startTime, completionTime } = mapOf(object, 'status')
  if (startTime === undefined) return ''
  const endMs = completionTime === undefined ? nowMs : Date.parse(String(completionTime))
  return formatSpan(endMs - Date.parse(String(startTime)))
}

export const JOB: Controller = {
  ...kindNames('batch/v1', 'Job', { categories: ['all'] }),
  translation: JOBS,
  selectorOf,
  columns: [
    { name: 'Status', cell: formatStatus },
    { name: 'Completions', cell: formatCompletions },
    { name: 'Duration', cell: formatRunTime },
    ...containerColumns,
    selectorColumn,
  ],
  withDefaults: document => withSpec(document, withJobDefaults),
  problemsOf: jobProblems,
  desiredStateOf: document => ({
    document: withoutPodLabels(document),
    isPaused: false,
    isStopped: mapOf(document, 'spec').suspend === true || mapOf(document, 'spec').parallelism === 0,
  }),
  withRow: (object, { stopped }) =>
    withSpec(withPodLabels(object), spec => ({ ...withPolicy(spec), suspend: stopped })),
  statusOf: jobStatus,
  hasScale: false,
}
