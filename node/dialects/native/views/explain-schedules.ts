/** The sentences of `tutti explain` about a job template: when it runs next, and how its last run went. */
import {
  type Delays,
  isSuspended,
  nextRunMs,
  type Schedule,
  type Workload,
} from '../../../../scheduler/index.ts'
import { nextTime } from '../../../schedules/calendar.ts'

/** Returns null if the workload is not a job template. */
export const templateSentences = (workload: Workload, nowMs: number): readonly string[] | null => {
  const { spec } = workload
  if (spec.schedule === undefined && spec.parameters === undefined) return null
  return [whenSentence(workload, nowMs), ...lastSentences(workload)]
}

const whenSentence = (workload: Workload, nowMs: number): string => {
  const { name, schedule, parameters = {} } = workload.spec
  const given = Object.keys(parameters).map(key => ` ${key}=…`)
  if (schedule === undefined) return `${name} runs on demand: tutti dispatch ${name}${given.join('')}.`
  if (isSuspended(workload))
    return `${name} is ${workload.stopped ? 'stopped' : 'suspended'}: no run starts automatically.`
  if ('after' in schedule) return afterSentence(workload, schedule.after)
  const { timeZone = 'UTC' } = schedule
  const text = formatTimes(schedule)
  const nextMs = nextRunMs(workload, nextTime)
  if (nextMs === null && workload.runs?.recent.some(({ state }) => state === 'running'))
    return `${name} waits for the end of its run (${text}).`
  if (nextMs === null) return `${name} has no further run: ${text} has ended.`
  if (nextMs <= nowMs) return `${name} is due since ${formatAt(timeZone, nextMs)} ${timeZone}.`
  return `${name} runs next in ${formatSpan(nextMs - nowMs)}, at ${formatAt(timeZone, nextMs)} ${timeZone} (${text}).`
}

/** Formats a schedule, such as `0 3 * * *, 10 min after the end of each run`. */
const formatTimes = (schedule: Schedule): string => {
  const { initialDelayMs, intervalMs, delayMs } = schedule as Delays
  return [
    'cron' in schedule ? schedule.cron : 'interval' in schedule ? schedule.interval : null,
    initialDelayMs === undefined ? null : `${formatSpan(initialDelayMs)} after its start`,
    intervalMs === undefined ? null : `${formatSpan(intervalMs)} after the beginning of each run`,
    delayMs === undefined ? null : `${formatSpan(delayMs)} after the end of each run`,
  ]
    .filter(text => text !== null)
    .join(', ')
}

const afterSentence = ({ spec, runs }: Workload, after: readonly string[]): string => {
  const missing = after.filter(name => !runs?.after?.includes(name))
  const waits = missing.length === 0 ? 'the previous run to finish' : missing.join(', ')
  return `${spec.name} runs when ${after.join(' and ')} ${after.length === 1 ? 'has' : 'have'} succeeded again; it waits for ${waits}.`
}

const lastSentences = ({ runs }: Workload): readonly string[] => {
  const last = runs?.recent.at(-1)
  if (last === undefined) return []
  const why = last.reason === undefined ? '' : `: ${last.reason}`
  const what = last.workload === undefined ? 'Its last scheduled run was' : `Its last run, ${last.workload},`
  const state =
    last.state === 'running' ? 'is running' : last.workload === undefined ? last.state : `has ${last.state}`
  return [`${what} ${state}${why}.`]
}

/** Formats a time as `2026-12-21 03:00`, with seconds unless they are zero. */
const formatAt = (timeZone: string, atMs: number): string => {
  const timeStyle = atMs % 60_000 === 0 ? 'short' : 'medium'
  return new Intl.DateTimeFormat('sv-SE', { timeZone, dateStyle: 'short', timeStyle }).format(atMs)
}

const formatSpan = (ms: number): string => {
  const minutes = Math.round(ms / 60_000)
  if (minutes < 2) return `${Math.ceil(ms / 1_000)} s`
  if (minutes < 120) return `${minutes} min`
  return minutes < 2_880 ? `${Math.round(minutes / 60)} h` : `${Math.round(minutes / 1_440)} days`
}
