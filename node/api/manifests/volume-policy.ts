/**
 * The one parser of a volume's backup and replication policy. Workload files, Compose files, Kubernetes annotations and
 * the flags of `tutti volume set` all use these field names. Pure.
 */
import type { VolumePolicy } from '../../../scheduler/index.ts'
import { isMap, omitUndefined } from './json.ts'
import { nearest } from './nearest.ts'
import { formatValue, type Parsed, parseInterval, refuse } from './quantities.ts'
import { splitCommand } from './shell-words.ts'

type Backup = NonNullable<VolumePolicy['backup']>
type Path = readonly string[]
type Fields = Readonly<Record<string, unknown>>

/** `message` completes a sentence that begins with the field's path. */
export type PolicyIssue = { readonly path: Path; readonly message: string }

export type ParsedPolicy =
  /** The policy is null if no field asks for anything. */
  | { readonly ok: true; readonly policy: VolumePolicy | null }
  | { readonly ok: false; readonly issues: readonly PolicyIssue[] }

export const POLICY_FIELDS = ['replicas', 'maxDataLoss', 'copyEvery', 'backup'] as const
const BACKUP_FIELDS = ['schedule', 'timeZone', 'keep', 'target', 'before', 'after', 'container', 'pause']
const PERIODS = ['last', 'hourly', 'daily', 'weekly', 'monthly', 'yearly'] as const

export const REPLICAS_MAX = 5
export const KEEP_MAX = 10_000
const TEXT_LENGTH_MAX = 256
const ARGS_MAX = 512

/** Daily and rarer backups run at 3:00, when most databases are idle. */
const SCHEDULES: ReadonlyMap<string, string> = new Map([
  ['hourly', '0 * * * *'],
  ['daily', '0 3 * * *'],
  ['weekly', '0 3 * * SUN'],
  ['monthly', '0 3 1 * *'],
])
const KEEP_DEFAULT = { last: 3, daily: 7, weekly: 4, monthly: 6 } as const
const KEEP_HOURLY_DEFAULT = 24
const AT_MOST_DAILY = /^\d+\s+\d+(?:\s+\S+){3}$/

const accept = <Value>(value: Value): Parsed<Value> => ({ ok: true, value })

/** Also accepts digits in a string, because annotations, flags and Compose files have only strings. */
const integer =
  (least: number, most: number) =>
  (value: unknown): Parsed<number> => {
    const number = typeof value === 'string' && /^\d{1,9}$/.test(value) ? Number(value) : value
    return typeof number === 'number' && Number.isInteger(number) && number >= least && number <= most
      ? accept(number)
      : refuse(`must be an integer from ${least} to ${most}`, value)
  }

const word =
  (what: string) =>
  (value: unknown): Parsed<string> =>
    typeof value === 'string' && /^\S+$/.test(value) && value.length <= TEXT_LENGTH_MAX
      ? accept(value)
      : refuse(`must be ${what}`, value)

const parseBoolean = (value: unknown): Parsed<boolean> =>
  [true, false, 'true', 'false'].includes(value as string)
    ? accept(String(value) === 'true')
    : refuse('must be true or false', value)

/** Checks only the form. The API checks the fields of the cron expression, because it has the calendar. */
const parseSchedule = (value: unknown): Parsed<string> => {
  const text = typeof value === 'string' && value.length <= TEXT_LENGTH_MAX ? value.trim() : ''
  const cron = SCHEDULES.get(text) ?? text
  return /\s/.test(cron)
    ? accept(cron)
    : refuse('must be hourly, daily, weekly, monthly or a cron expression such as "0 3 * * *"', value)
}

const parseHook = (value: unknown): Parsed<readonly string[]> => {
  const split = typeof value === 'string' ? splitCommand(value) : { ok: true as const, words: value }
  if (!split.ok) return split
  const { words } = split
  const isCommand = Array.isArray(words) && words.every(each => typeof each === 'string') && words[0]
  return isCommand && words.length <= ARGS_MAX
    ? accept(words)
    : refuse(`must be a command of at most ${ARGS_MAX} arguments`, value)
}

/** Returns a function that parses one field of a map. Reports unknown fields, and treats null as absent. */
const openMap = (value: unknown, path: Path, known: readonly string[], issues: PolicyIssue[]) => {
  if (!isMap(value)) issues.push({ path, message: `must be a map, got ${formatValue(value)}` })
  const fields: Fields = isMap(value) ? value : {}
  for (const name of Object.keys(fields)) {
    if (known.includes(name) || name.startsWith('x-')) continue
    const guess = nearest(name, known)
    const hint = guess === null ? '' : ` — did you mean "${guess}"?`
    issues.push({ path: [...path, name], message: `is not a known field${hint}` })
  }
  return <Value>(name: string, parse: (value: unknown) => Parsed<Value>): Value | undefined => {
    if (fields[name] == null) return undefined
    const parsed = parse(fields[name])
    if (parsed.ok) return parsed.value
    issues.push({ path: [...path, name], message: parsed.message })
    return undefined
  }
}

const readKeep = (value: unknown, issues: PolicyIssue[]): Backup['keep'] => {
  const path = ['backup', 'keep']
  const count = issues.length
  const field = openMap(isMap(value) ? value : { last: value }, path, PERIODS, issues)
  const keep = Object.fromEntries(
    PERIODS.map(period => [period, field(period, integer(0, KEEP_MAX))]).filter(([, number]) => number),
  )
  if (issues.length === count && Object.keys(keep).length === 0)
    issues.push({ path, message: 'must retain at least one backup, such as { daily: 7 }' })
  return keep
}

const readBackup = (value: unknown, issues: PolicyIssue[]): Backup | undefined => {
  const fields: Fields = isMap(value) ? value : { schedule: value }
  const field = openMap(fields, ['backup'], BACKUP_FIELDS, issues)
  const parsed = parseSchedule(fields.schedule)
  if (!parsed.ok)
    issues.push({ path: isMap(value) ? ['backup', 'schedule'] : ['backup'], message: parsed.message })
  const keep = fields.keep == null ? undefined : readKeep(fields.keep, issues)
  const options = omitUndefined({
    timeZone: field('timeZone', word('a time zone such as Europe/Berlin')),
    target: field('target', word('the name of a backup target')),
    before: field('before', parseHook),
    after: field('after', parseHook),
    container: field('container', word('the name of a container')),
    pause: field('pause', parseBoolean) === false ? (false as const) : undefined,
  })
  if (fields.container != null && fields.before == null && fields.after == null)
    issues.push({ path: ['backup', 'container'], message: 'has no effect without before or after' })
  if (!parsed.ok) return undefined
  const hourly = AT_MOST_DAILY.test(parsed.value) ? {} : { hourly: KEEP_HOURLY_DEFAULT }
  return { schedule: parsed.value, keep: keep ?? { ...KEEP_DEFAULT, ...hourly }, ...options }
}

export const parseVolumePolicy = (value: unknown): ParsedPolicy => {
  const issues: PolicyIssue[] = []
  const field = openMap(value, [], POLICY_FIELDS, issues)
  const policy: VolumePolicy = omitUndefined({
    backup: field('backup', given => accept(readBackup(given, issues))),
    replicas: field('replicas', integer(1, REPLICAS_MAX)),
    copyEveryMs: field('copyEvery', parseInterval),
    maxDataLossMs: field('maxDataLoss', parseInterval),
  })
  const { replicas = 1, ...others } = policy
  if (issues.length === 0 && replicas === 1)
    for (const name of ['copyEvery', 'maxDataLoss'] as const)
      if (`${name}Ms` in policy)
        issues.push({ path: [name], message: 'requires a standby copy: set replicas to 2 or more' })
  if (issues.length > 0) return { ok: false, issues }
  if (replicas > 1) return { ok: true, policy }
  return { ok: true, policy: policy.backup === undefined ? null : others }
}

const formatDuration = (ms: unknown): unknown => {
  if (typeof ms !== 'number') return ms
  if (ms % 60_000 === 0) return `${ms / 60_000}m`
  return ms % 1000 === 0 ? `${ms / 1000}s` : `${ms}ms`
}

/** The inverse of `parseVolumePolicy`. Unknown fields pass through, so that the parser rejects them. */
export const formatVolumePolicy = ({ copyEveryMs, maxDataLossMs, ...same }: VolumePolicy): Fields =>
  omitUndefined({
    ...same,
    copyEvery: formatDuration(copyEveryMs),
    maxDataLoss: formatDuration(maxDataLossMs),
  })
