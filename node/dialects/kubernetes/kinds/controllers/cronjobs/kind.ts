/** The CronJob kind. Each run is a Job that the CronJob owns. */

import { namespaceOf, type Run, type State } from '../../../../../../scheduler/index.ts'
import { type JsonMap, mapOf, omitEmpty } from '../../../../../api/manifests/json.ts'
import { isTimeZone } from '../../../../../schedules/time-zones.ts'
import { ageOf } from '../../../core/columns.ts'
import { type Kind, kindNames } from '../../../core/kind.ts'
import { withSpec } from '../../../core/object.ts'
import { timeOf, uidOf } from '../../../core/row-metadata.ts'
import { invalidValue } from '../../../validation/problems.ts'
import { all, atLeast, check, fields, must, needed, oneOf, type Rules } from '../../../validation/rules.ts'
import { objectNameOf } from '../../workloads/workloads.ts'
import { containerColumns, formatSelector } from '../columns.ts'
import type { Controller, ControllerView } from '../controller.ts'
import { withPolicy } from '../jobs/kind.ts'
import { JOB_RULES } from '../jobs/problems.ts'
import { parseSchedule } from './parse-schedule.ts'
import { CRON_JOBS } from './translation.ts'

/** Leaves space for the numeric suffix in the names of its Jobs. */
const NAME_LENGTH_MAX = 52

const RULES: Rules = {
  schedule: needed(
    must(
      text => parseSchedule(String(text)) !== null,
      'must have five fields, as 30 3 * * *, or be a macro such as @daily or @every 1h30m',
    ),
  ),
  startingDeadlineSeconds: atLeast(0),
  timeZone: must(value => isTimeZone(String(value)), 'unknown time zone'),
  concurrencyPolicy: oneOf('Allow', 'Forbid', 'Replace'),
  jobTemplate: fields({
    spec: all(
      fields(JOB_RULES),
      fields({ manualSelector: must(value => !value, 'is not supported in CronJobs') }),
    ),
  }),
  successfulJobsHistoryLimit: atLeast(0),
  failedJobsHistoryLimit: atLeast(0),
}

/**
 * The rules for an update that leaves the schedule unchanged. Another API may have set a schedule that is invalid here,
 * which must not block updates to other fields.
 */
const { schedule: _, ...OTHER_RULES } = RULES

const problemsOf: NonNullable<Kind['problemsOf']> = ({ metadata: { name }, spec }, before) => [
  ...(before === null && name.length > NAME_LENGTH_MAX
    ? [invalidValue('metadata.name', name, `must be no more than ${NAME_LENGTH_MAX} characters`)]
    : []),
  ...check(
    spec,
    before !== null && mapOf(spec).schedule === mapOf(before.spec).schedule ? OTHER_RULES : RULES,
    'spec',
  ),
]

const activeJob = (state: State, { workload }: Run): readonly JsonMap[] => {
  const job = workload === undefined ? undefined : state.workloads.get(workload)
  if (job === undefined) return []
  return [
    {
      apiVersion: 'batch/v1',
      kind: 'Job',
      name: objectNameOf(job),
      uid: uidOf(state, job, 'jobs'),
      resourceVersion: String(job.modifiedIndex),
      namespace: namespaceOf(job.spec.name),
    },
  ]
}

const statusOf = ({ state, workload: { runs } }: ControllerView): JsonMap => {
  const recent = runs?.recent ?? []
  const due = recent.findLast(({ workload, dueAtMs }) => workload !== undefined && dueAtMs !== undefined)
  const succeeded = recent.findLast(run => run.state === 'succeeded')
  return omitEmpty({
    active: recent.filter(run => run.state === 'running').flatMap(run => activeJob(state, run)),
    lastScheduleTime: due?.dueAtMs === undefined ? null : timeOf(due.dueAtMs),
    lastSuccessfulTime: succeeded?.endedAtMs === undefined ? null : timeOf(succeeded.endedAtMs),
  })
}

export const CRON_JOB: Controller = {
  ...kindNames('batch/v1', 'CronJob', { shortNames: ['cj'], categories: ['all'] }),
  translation: CRON_JOBS,
  selectorOf: null,
  columns: [
    { name: 'Schedule', cell: object => String(mapOf(object, 'spec').schedule) },
    { name: 'Timezone', cell: object => String(mapOf(object, 'spec').timeZone ?? '<none>') },
    {
      name: 'Suspend',
      type: 'boolean',
      cell: object => (mapOf(object, 'spec').suspend === true ? 'True' : 'False'),
    },
    {
      name: 'Active',
      type: 'integer',
      cell: object => ((mapOf(object, 'status').active ?? []) as readonly JsonMap[]).length,
    },
    {
      name: 'Last Schedule',
      cell: (object, nowMs) => {
        const { lastScheduleTime } = mapOf(object, 'status')
        return lastScheduleTime === undefined ? '<none>' : ageOf(String(lastScheduleTime), nowMs)
      },
    },
    ...containerColumns,
    {
      name: 'Selector',
      isWide: true,
      cell: object => formatSelector(mapOf(object, 'spec', 'jobTemplate', 'selector')),
    },
  ],
  problemsOf,
  // Job defaults are not applied to `jobTemplate`. Each Job gets them when it is created.
  withDefaults: document =>
    withSpec(document, spec => ({
      concurrencyPolicy: 'Allow',
      suspend: false,
      successfulJobsHistoryLimit: 3,
      failedJobsHistoryLimit: 1,
      ...spec,
    })),
  withRow: object =>
    withSpec(object, spec => {
      const job = mapOf(spec, 'jobTemplate')
      return { ...spec, jobTemplate: { ...job, spec: withPolicy(mapOf(job, 'spec')) } }
    }),
  statusOf,
  hasScale: false,
}
