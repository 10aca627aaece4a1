/** Translates between a CronJob and a Tutti batch workload with a schedule. Pure. */

import type { Schedule, WorkloadSpec } from '../../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../../api/manifests/document-reader.ts'
import {
  type Json,
  omitDefault,
  omitEmpty,
  omitUndefined,
  omitUnset,
} from '../../../../../api/manifests/json.ts'
import { below } from '../../pod-spec/metadata-fields.ts'
import { JOB_FIELDS, readJob, writeJob } from '../jobs/translation.ts'
import { controllerTranslation } from '../translation.ts'
import { formatInterval } from './format-interval.ts'
import { NEVER, parseSchedule } from './parse-schedule.ts'

const HISTORY = { successfulJobsHistoryLimit: 3, failedJobsHistoryLimit: 1 } as const
const OVERLAPS = { Allow: 'allow', Forbid: 'skip', Replace: 'replace' } as const
/**
 * A schedule that never fires (February 31). Shown for a workload that runs only after other workloads or on demand.
 */
const NO_TIME = '0 0 31 2 *'

const formatSchedule = (schedule: Schedule | undefined): string => {
  if (schedule === undefined) return NO_TIME
  if ('cron' in schedule) return schedule.cron
  if (!('interval' in schedule) || schedule.interval === NEVER) return NO_TIME
  return formatInterval(schedule.interval, schedule.timeZone) ?? NO_TIME
}

/** While the `schedule` string is unchanged, preserves a schedule of `current` that a CronJob cannot express. */
const readSchedule = (spec: DocumentReader, current: WorkloadSpec | null): Pick<WorkloadSpec, 'schedule'> => {
  const text = spec.text('schedule')
  const existing = current?.schedule
  const isNative =
    formatSchedule(existing) === NO_TIME &&
    !(existing && 'interval' in existing && existing.interval === NEVER)
  if (text === NO_TIME && current !== null && isNative)
    return existing === undefined ? {} : { schedule: existing }
  const isSameInterval = existing !== undefined && 'interval' in existing && text === formatSchedule(existing)
  const overlap = OVERLAPS[spec.text('concurrencyPolicy', 'Allow') as keyof typeof OVERLAPS] ?? 'allow'
  const succeeded = spec.number('successfulJobsHistoryLimit', HISTORY.successfulJobsHistoryLimit)
  const failed = spec.number('failedJobsHistoryLimit', HISTORY.failedJobsHistoryLimit)
  const isDefault =
    succeeded === HISTORY.successfulJobsHistoryLimit && failed === HISTORY.failedJobsHistoryLimit
  return {
    schedule: {
      // Validation (kind.ts) rejects a schedule that does not parse.
      ...(isSameInterval ? { interval: existing.interval } : (parseSchedule(text) ?? { cron: text })),
      ...omitUndefined({ startWithinMs: spec.ms('startingDeadlineSeconds') }),
      ...omitUnset({
        timeZone: spec.text('timeZone', ''),
        overlap: overlap !== 'skip' && overlap,
        suspended: spec.flag('suspend'),
        keep: isDefault ? null : { succeeded, failed },
      }),
    },
  }
}

const writeSchedule = ({ schedule }: WorkloadSpec): Readonly<Record<string, Json | undefined>> => {
  const { timeZone, startWithinMs, overlap = 'skip', suspended, keep } = schedule ?? {}
  const policy = Object.entries(OVERLAPS).find(([, own]) => own === overlap)?.[0]
  return {
    schedule: formatSchedule(schedule),
    timeZone,
    startingDeadlineSeconds: startWithinMs === undefined ? null : Math.ceil(startWithinMs / 1_000),
    concurrencyPolicy: omitDefault(policy ?? 'Allow', 'Allow'),
    suspend: suspended,
    successfulJobsHistoryLimit: keep && omitDefault(keep.succeeded, HISTORY.successfulJobsHistoryLimit),
    failedJobsHistoryLimit: keep && omitDefault(keep.failed, HISTORY.failedJobsHistoryLimit),
  }
}

export const CRON_JOBS = controllerTranslation({
  fields: {
    schedule: ['schedule.cron', 'schedule.interval'],
    timeZone: 'schedule.timeZone',
    startingDeadlineSeconds: 'schedule.startWithinMs',
    concurrencyPolicy: 'schedule.overlap',
    suspend: 'schedule.suspended',
    successfulJobsHistoryLimit: 'schedule.keep.succeeded',
    failedJobsHistoryLimit: 'schedule.keep.failed',
    'jobTemplate.metadata': 'stored',
    ...below('jobTemplate.spec.', JOB_FIELDS),
  },
  templatePath: 'jobTemplate.spec.template',
  read(spec, current, name) {
    const { pod, ...job } = readJob(spec.map('jobTemplate').map('spec'), current, name)
    // `$(WORKLOAD)` expands to the name of the run, which differs for each Job.
    return { ...job, pod: { name: '$(WORKLOAD)-$(SLOT)-$(ID)', ...pod }, ...readSchedule(spec, current) }
  },
  write: workload => ({
    ...writeSchedule(workload),
    jobTemplate: { spec: omitEmpty(writeJob(workload)) },
  }),
})
