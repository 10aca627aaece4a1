/** Durations, points in time and sizes as people write and read them. */
import { toMillis } from '../../node/api/manifests/quantities.ts'

/** Milliseconds of a duration as workload files have them; null when it is none. */
export const parseDuration = (text: string): number | null => toMillis(text.trim())

/** `0.4s`, `14.2s`, `2m05s`: how long something took. */
export const elapsed = (ms: number): string => {
  if (ms < 60_000) return `${(ms / 1000).toFixed(1)}s`
  const seconds = Math.round(ms / 1000)
  return `${Math.floor(seconds / 60)}m${String(seconds % 60).padStart(2, '0')}s`
}

/** `90s`, `5m`, `1h`, `7d`: how long something is valid, in the largest unit that says it to within a percent. */
export const span = (ms: number): string => {
  const seconds = Math.max(0, Math.round(ms / 1000))
  const isNear = (unit: number): boolean => {
    const count = Math.round(seconds / unit)
    return count > 0 && Math.abs(seconds - count * unit) <= seconds / 100
  }
  const unit = ([86_400, 3_600, 60] as const).find(isNear) ?? 1
  return `${Math.round(seconds / unit)}${({ 86400: 'd', 3600: 'h', 60: 'm', 1: 's' } as const)[unit]}`
}

/** `7s`, `4m`, `3h`, `12d`: one unit, rounded down. */
export const age = (ms: number): string => {
  const seconds = Math.max(0, Math.floor(ms / 1000))
  if (seconds < 120) return `${seconds}s`
  if (seconds < 7200) return `${Math.floor(seconds / 60)}m`
  if (seconds < 172_800) return `${Math.floor(seconds / 3600)}h`
  return `${Math.floor(seconds / 86_400)}d`
}

/** `128M`, `7.6G`: binary units, one digit after the point below ten. */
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

/** `0.5`, `4`: cores of thousandths of a core. */
export const cores = (millis: number): string => String(Math.round(millis / 10) / 100)

/** Whether an ISO time is not on a full minute. */
export const hasSeconds = (iso: string): boolean => new Date(iso).getUTCSeconds() !== 0

/** `2026-12-24 18:05`: the local day and time of an ISO time; the text itself when it is none. */
export const day = (iso: string, withSeconds = false): string => {
  const at = new Date(iso)
  if (Number.isNaN(at.getTime())) return iso
  const two = (part: number): string => String(part).padStart(2, '0')
  const seconds = withSeconds ? `:${two(at.getSeconds())}` : ''
  return `${at.getFullYear()}-${two(at.getMonth() + 1)}-${two(at.getDate())} ${two(at.getHours())}:${two(at.getMinutes())}${seconds}`
}

/** By the local calendar. */
export const isToday = (at: Date): boolean => at.toDateString() === new Date().toDateString()

/** `12:00:01.2`: the local time of an ISO time, with its day if that is not today. The text itself when it is none. */
export const clock = (iso: string): string => {
  const at = new Date(iso)
  if (Number.isNaN(at.getTime())) return iso
  const two = (part: number): string => String(part).padStart(2, '0')
  const tenths = Math.floor(at.getMilliseconds() / 100)
  const time = `${two(at.getHours())}:${two(at.getMinutes())}:${two(at.getSeconds())}.${tenths}`
  // Without a space, so that scripts find the columns behind it.
  return isToday(at) ? time : `${day(iso).slice(0, 10)}T${time}`
}

const DATE = /^\d{4}-\d\d-\d\d$/
const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d/
const UNIX_SECONDS = /^\d{9,11}(\.\d+)?$/

/** Of an age such as `10m` or of a time, as docker and kubectl take them: milliseconds since 1970, or null. A time without a zone is that of this machine. */
export const parseInstant = (text: string, nowMs: number): number | null => {
  if (UNIX_SECONDS.test(text)) return Number(text) * 1_000
  const atMs = DATE.test(text) ? Date.parse(`${text}T00:00`) : TIME.test(text) ? Date.parse(text) : Number.NaN
  if (!Number.isNaN(atMs)) return atMs
  const ageMs = parseDuration(text)
  return ageMs === null ? null : nowMs - ageMs
}
