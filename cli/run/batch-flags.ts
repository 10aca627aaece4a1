/** The batch and schedule flags of `tutti run`, and their conversion to the fields of a workload file. */
import { omitEmpty } from '../../node/api/manifests/json.ts'
import { isInterval } from '../../node/api/manifests/quantities.ts'
import { type Flags, type OptionSpec, option, usage } from '../command.ts'

const REPEATABLE = { isRepeatable: true }

export const SCHEDULE_OPTIONS: readonly OptionSpec[] = [
  option('--schedule <time>', "cron expression or interval: '0 3 * * *', PT15M"),
  option('--time-zone <name>', 'time zone of the schedule (Europe/Berlin); default: UTC'),
  option('--after <workload>', 'run after each successful run of this workload', {
    isRepeatable: true,
    completes: 'workload',
  }),
  option('--overlap <rule>', 'policy if the last run is active; default: skip', {
    choices: ['skip', 'allow', 'replace'],
  }),
  option('--param <pair>', 'declare a run parameter: KEY=DEFAULT, or KEY if required', REPEATABLE),
]

export const scheduleFieldsOf = (flags: Flags): Record<string, unknown> => {
  const time = flags.text('schedule')
  const after = flags.list('after')
  const rules = omitEmpty({ timeZone: flags.text('timeZone'), overlap: flags.text('overlap') })
  if (time !== null && after.length > 0) throw usage('--schedule and --after are mutually exclusive')
  if (time === null && after.length === 0 && Object.keys(rules).length > 0)
    throw usage('--time-zone and --overlap require --schedule or --after')
  const when = time === null ? omitEmpty({ after }) : { [isInterval(time) ? 'interval' : 'cron']: time }
  const parameters = flags.list('param').map((pair): readonly [string, string | null] => {
    const at = pair.indexOf('=')
    return at < 0 ? [pair, null] : [pair.slice(0, at), pair.slice(at + 1)]
  })
  return omitEmpty({ schedule: { ...when, ...rules }, parameters: Object.fromEntries(parameters) })
}

export const BATCH_OPTIONS: readonly OptionSpec[] = [
  option('--batch', 'run to completion, and wait for the result'),
  option('--parallelism <number>', 'maximum concurrent pods of a batch; default: all'),
  option('--retries <number>', 'retries for each failed pod; default: 3'),
  option('--deadline <duration>', 'fail the batch if it runs longer than this'),
  option('--remove-after <duration>', 'remove the batch this long after it completes'),
]

const isBatch = (flags: Flags): boolean => flags.is('batch') || flags.text('kind') === 'batch'

/**
 * Whether the workload is scheduled or parameterized. Such a workload is a batch too, but is only the template for its
 * runs.
 */
const hasRuns = (flags: Flags): boolean =>
  flags.text('schedule') !== null || flags.list('after').length > 0 || flags.list('param').length > 0

/** Whether the command waits for the batch to complete. */
export const awaitsEnd = (flags: Flags): boolean =>
  isBatch(flags) && !flags.is('detach') && !flags.is('dryRun') && !hasRuns(flags)

/** The flags that require a batch, each with its key in `Flags`. */
const ONLY_FOR_BATCHES = [
  ['--parallelism', 'parallelism'],
  ['--retries', 'retries'],
  ['--deadline', 'deadline'],
  ['--remove-after', 'removeAfter'],
] as const

/** Throws E_USAGE for flags that contradict each other. */
export const batchFieldsOf = (flags: Flags): Record<string, unknown> => {
  const kind = flags.text('kind')
  if (flags.is('batch') && kind !== null && kind !== 'batch')
    throw usage(`--batch cannot be combined with --kind ${kind}`)
  const misplaced = ONLY_FOR_BATCHES.find(([, key]) => flags.text(key) !== null)
  if (misplaced && !isBatch(flags) && !hasRuns(flags))
    throw usage(`${misplaced[0]} is only for batches`, { try: 'add --batch to run to completion' })
  const retries = flags.whole('retries')
  if (retries !== null && flags.text('restart') !== null)
    throw usage('--retries and --restart are mutually exclusive', { try: '--restart on-failure:5' })
  return omitEmpty({
    kind: isBatch(flags) ? 'batch' : kind,
    parallelism: flags.whole('parallelism', 1),
    restart: retries === null ? null : { policy: 'on-failure', attempts: retries },
    activeDeadline: flags.text('deadline'),
    ttlAfterEnd: flags.text('removeAfter'),
  })
}
