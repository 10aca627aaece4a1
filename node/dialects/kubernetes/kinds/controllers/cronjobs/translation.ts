/** CronJobs: templates of batches that run again and again. Pure. */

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
import { NEVER, readTime } from './cron-text.ts'
import { formatInterval } from './interval-text.ts'

const KEPT = { successfulJobsHistoryLimit: 3, failedJobsHistoryLimit: 1 } as const
const OVERLAPS = { Allow: 'allow', Forbid: 'skip', Replace: 'replace' } as const
/** It names no time, so a workload that runs after others, or only when a client asks, has it here. */
const NO_TIME = '0 0 31 2 *'

const textOf = (schedule: Schedule | undefined): string => {
  if (schedule === undefined) return NO_TIME
  if ('cron' in schedule) return schedule.cron
  if (!('interval' in schedule) || schedule.interval === NEVER) return NO_TIME
  return formatInterval(schedule.interval, schedule.timeZone) ?? NO_TIME
}

/** `current`: what Kubernetes has no word for stays, while the text is the same. */
const readSchedule = (spec: DocumentReader, current: WorkloadSpec | null): Pick<WorkloadSpec, 'schedule'> => {
  const text = spec.text('schedule')
  const present = current?.schedule
  const isKept =
    textOf(present) === NO_TIME && !(present && 'interval' in present && present.interval === NEVER)
  if (text === NO_TIME && current !== null && isKept)
    return present === undefined ? {} : { schedule: present }
  const isSameInterval = present !== undefined && 'interval' in present && text === textOf(present)
  const overlap = OVERLAPS[spec.text('concurrencyPolicy', 'Allow') as keyof typeof OVERLAPS] ?? 'allow'
  const succeeded = spec.number('successfulJobsHistoryLimit', KEPT.successfulJobsHistoryLimit)
  const failed = spec.number('failedJobsHistoryLimit', KEPT.failedJobsHistoryLimit)
  const isUsual = succeeded === KEPT.successfulJobsHistoryLimit && failed === KEPT.failedJobsHistoryLimit
  return {
    schedule: {
      // The rules of the kind refuse a text that is no schedule.
      ...(isSameInterval ? { interval: present.interval } : (readTime(text) ?? { cron: text })),
      ...omitUndefined({ startWithinMs: spec.ms('startingDeadlineSeconds') }),
      ...omitUnset({
        timeZone: spec.text('timeZone', ''),
        overlap: overlap !== 'skip' && overlap,
        suspended: spec.flag('suspend'),
        keep: isUsual ? null : { succeeded, failed },
      }),
    },
  }
}

const writeSchedule = ({
  schedule,
}: Pick<WorkloadSpec, 'schedule'>): Readonly<Record<string, Json | undefined>> => {
  const { timeZone, startWithinMs, overlap = 'skip', suspended, keep } = schedule ?? {}
  const policy = Object.entries(OVERLAPS).find(([, own]) => own === overlap)?.[0]
  return {
    schedule: textOf(schedule),
    timeZone,
    startingDeadlineSeconds: startWithinMs === undefined ? null : Math.ceil(startWithinMs / 1_000),
    concurrencyPolicy: omitDefault(policy ?? 'Allow', 'Allow'),
    suspend: suspended,
    successfulJobsHistoryLimit: keep && omitDefault(keep.succeeded, KEPT.successfulJobsHistoryLimit),
    failedJobsHistoryLimit: keep && omitDefault(keep.failed, KEPT.failedJobsHistoryLimit),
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
    // Each run has a name of its own.
    return { ...job, pod: { name: '$(WORKLOAD)-$(SLOT)-$(ID)', ...pod }, ...readSchedule(spec, current) }
  },
  write: workload => ({
    ...writeSchedule(workload),
    jobTemplate: { spec: omitEmpty(writeJob(workload)) },
  }),
})
