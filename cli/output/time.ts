/** Parses and formats durations, timestamps and sizes. */
import { toMillis } from '../../node/api/manifests/quantities.ts'

/** Parses a duration in the syntax of workload files into milliseconds. Null if it is invalid. */
export const parseDuration = (text: string): number | null => toMillis(text.trim())

const pad2 = (part: number): string => String(part).padStart(2, '0')

/** Formats an elapsed time: `0.4s`, `14.2s`, `2m05s`. */
export const elapsed = (ms: number): string => {
  if (ms < 60_000) return `${(ms / 1000).toFixed(1)}s`
  const seconds = Math.round(ms / 1000)
  return `${Math.floor(seconds / 60)}m${String(seconds % 60).padStart(2, '0')}s`
}

/** Formats a duration in the largest unit that is accurate to one percent: `90s`, `5m`, `1h`, `7d`. */
export const span = (ms: number): string => {
  const seconds = Math.max(0, Math.round(ms / 1000))
  const isNear = (unit: number): boolean => {
    const count = Math.round(seconds / unit)
    return count > 0 && Math.abs(seconds - count * unit) <= seconds / 100
  }
  const unit = ([86_400, 3_600, 60] as const).find(isNear) ?? 1
  return `${Math.round(seconds / unit)}${({ 86400: 'd', 3600: 'h', 60: 'm', 1: 's' } as const)[unit]}`
}

/** Formats an age in one unit, rounded down: `7s`, `4m`, `3h`, `12d`. */
export const age = (ms: number): string => {
  const seconds = Math.max(0, Math.floor(ms / 1000))
  if (seconds < 120) return `${seconds}s`
  if (seconds < 7200) return `${Math.floor(seconds / 60)}m`
  if (seconds < 172_800) return `${Math.floor(seconds / 3600)}h`
  return `${Math.floor(seconds / 86_400)}d`
}

/** Formats a size in binary units, with one decimal below ten: `128M`, `7.6G`. */
export const bytes = (count: number): string => {
  let value = count
  for (const unit of ['B', 'K', 'M', 'G', 'T']) {
    if (value < 1024 || unit === 'T') {
      return `${value < 10 && unit !== 'B' ? value.toFixed(1).replace(/\.0$/, '') : Math.round(value)}${unit}`
    }
    value /= 1024
  }
  return String(count)
}

/** Formats millicores as cores: `0.5`, `4`. */
export const cores = (millis: number): string => String(Math.round(millis / 10) / 100)

/** Whether an ISO time is not on a full minute. */
export const hasSeconds = (iso: string): boolean => new Date(iso).getUTCSeconds() !== 0

/** Formats an ISO timestamp as local date and time: `2026-12-24 18:05`. Returns invalid input unchanged. */
export const day = (iso: string, withSeconds = false): string => {
  const at = new Date(iso)
  if (Number.isNaN(at.getTime())) return iso
  const seconds = withSeconds ? `:${pad2(at.getSeconds())}` : ''
  return `${at.getFullYear()}-${pad2(at.getMonth() + 1)}-${pad2(at.getDate())} ${pad2(at.getHours())}:${pad2(at.getMinutes())}${seconds}`
}

/** Whether the date is today in the local time zone. */
export const isToday = (at: Date): boolean => at.toDateString() === new Date().toDateString()

/**
 * Formats an ISO timestamp as local time, `12:00:01.2`, with the date unless it is today. Returns invalid input
 * unchanged.
 */
export const clock = (iso: string): string => {
  const at = new Date(iso)
  if (Number.isNaN(at.getTime())) return iso
  const tenths = Math.floor(at.getMilliseconds() / 100)
  const time = `${pad2(at.getHours())}:${pad2(at.getMinutes())}:${pad2(at.getSeconds())}.${tenths}`
  // No space between date and time, so that scripts can split columns on whitespace.
  return isToday(at) ? time : `${day(iso).slice(0, 10)}T${time}`
}

const DATE = /^\d{4}-\d\d-\d\d$/
const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d/
const UNIX_SECONDS = /^\d{9,11}(\.\d+)?$/

/**
 * Parses an age such as `10m`, or a timestamp, as docker and kubectl accept them. Returns Unix time in milliseconds, or
 * null. A timestamp without a zone is local time.
 */
export const parseInstant = (text: string, nowMs: number): number | null => {
  if (UNIX_SECONDS.test(text)) return Number(text) * 1_000
  const atMs = DATE.test(text) ? Date.parse(`${text}T00:00`) : TIME.test(text) ? Date.parse(text) : Number.NaN
  if (!Number.isNaN(atMs)) return atMs
  const ageMs = parseDuration(text)
  return ageMs === null ? null : nowMs - ageMs
}
