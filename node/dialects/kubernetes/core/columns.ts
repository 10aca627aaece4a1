/** The table columns that nearly every kind has in `kubectl get`, and formatters for cells such as durations. */
import { mapOf } from '../../../api/manifests/json.ts'
import type { Column } from './kind.ts'

export const NAME: Column = { name: 'Name', format: 'name', cell: ({ metadata }) => metadata.name }

export const AGE: Column = {
  name: 'Age',
  cell: ({ metadata }, nowMs) => ageOf(metadata.creationTimestamp, nowMs),
}

/**
 * Adds `NAME` and `AGE` to a kind's own columns. Columns that already include `NAME` are returned unchanged, because
 * some kinds have another order.
 */
export const withCommonColumns = (columns: readonly Column[]): readonly Column[] => {
  if (columns.some(({ name }) => name === NAME.name)) return columns
  const [narrow, wide] = [columns.filter(({ isWide }) => !isWide), columns.filter(({ isWide }) => isWide)]
  return [NAME, ...narrow, AGE, ...wide]
}

/** Formats a truncated list, such as `a,b,c + 2 more...`. Returns an empty string for an empty list. */
export const shortList = (texts: readonly string[], max: number, separator = ','): string =>
  texts.slice(0, max).join(separator) + (texts.length > max ? ` + ${texts.length - max} more...` : '')

/** Formats labels as `app=web,tier=front`. */
export const formatLabels = (labels: unknown): string =>
  Object.entries(mapOf(labels))
    .map(([key, value]) => `${key}=${value}`)
    .sort()
    .join(',') || '<none>'

/** Formats the time since `time` as `kubectl get` does, such as `5m12s`. */
export const ageOf = (time: string | null | undefined, nowMs: number): string =>
  time == null ? '<unknown>' : formatSpan(nowMs - Date.parse(time))

const [MINUTE, HOUR, DAY, YEAR] = [60, 3_600, 86_400, 31_536_000]

/**
 * Formats a duration in one unit, or in two while the count of the larger unit is small: `90s`, `5m12s`, `47h`, `3d4h`.
 */
export const formatSpan = (ms: number): string => {
  const seconds = Math.trunc(ms / 1_000)
  if (seconds < -1) return '<invalid>'
  if (seconds < 2 * MINUTE) return `${Math.max(0, seconds)}s`
  if (seconds < 10 * MINUTE) return twoUnits(seconds, [MINUTE, 'm'], [1, 's'])
  if (seconds < 3 * HOUR) return `${Math.floor(seconds / MINUTE)}m`
  if (seconds < 8 * HOUR) return twoUnits(seconds, [HOUR, 'h'], [MINUTE, 'm'])
  if (seconds < 2 * DAY) return `${Math.floor(seconds / HOUR)}h`
  if (seconds < 8 * DAY) return twoUnits(seconds, [DAY, 'd'], [HOUR, 'h'])
  if (seconds < 2 * YEAR) return `${Math.floor(seconds / DAY)}d`
  if (seconds < 8 * YEAR) return twoUnits(seconds, [YEAR, 'y'], [DAY, 'd'])
  return `${Math.floor(seconds / YEAR)}y`
}

type Unit = readonly [seconds: number, sign: string]

const twoUnits = (seconds: number, [large, largeSign]: Unit, [small, smallSign]: Unit): string => {
  const rest = Math.floor((seconds % large) / small)
  return `${Math.floor(seconds / large)}${largeSign}${rest === 0 ? '' : `${rest}${smallSign}`}`
}
