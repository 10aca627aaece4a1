/**
 * The workload labels that enable an image's HEALTHCHECK. They are labels instead of template fields, so that adding
 * them replaces no pods, and nodes of older versions accept them. `apply` does not validate them.
 */
import type { Labels } from '../model/meta.ts'

export const IMAGE_HEALTH_LABEL = 'tutti.healthcheck'
/** This label is `true` if another workload waits for this workload to become healthy. */
const REQUIRED = `${IMAGE_HEALTH_LABEL}.required`
const RETRIES = `${IMAGE_HEALTH_LABEL}.retries`
const DURATIONS = {
  [`${IMAGE_HEALTH_LABEL}.interval`]: 'intervalMs',
  [`${IMAGE_HEALTH_LABEL}.timeout`]: 'timeoutMs',
  [`${IMAGE_HEALTH_LABEL}.start-period`]: 'startPeriodMs',
  [`${IMAGE_HEALTH_LABEL}.start-interval`]: 'startIntervalMs',
} as const satisfies Record<string, keyof HealthTimes>

/** Timing overrides. As in Docker, 0 is the same as absent: the image's value applies, or else the default. */
export type HealthTimes = {
  readonly intervalMs?: number
  readonly timeoutMs?: number
  readonly startPeriodMs?: number
  readonly startIntervalMs?: number
  readonly threshold?: number
}

const UNIT_MS: Readonly<Record<string, number>> = { us: 0.001, ms: 1, s: 1e3, m: 6e4, h: 36e5, d: 864e5 }
const DURATION_PART = /(\d{1,12}(?:\.\d{1,9})?)(us|ms|s|m|h|d)/gy

/** Parses a duration such as `1m30s`, or a number of seconds. Returns null if the string is invalid. */
const parseDurationMs = (text: string): number | null => {
  const whole = /^[\d.]+$/.test(text) ? `${text}s` : text
  const parts = [...whole.matchAll(DURATION_PART)]
  if (whole === '' || parts.map(([part]) => part).join('') !== whole) return null
  return Math.ceil(parts.reduce((sum, [, count, unit]) => sum + Number(count) * UNIT_MS[unit!]!, 0))
}

const parseRetries = (text: string): number | null => (/^\d{1,9}$/.test(text) ? Number(text) : null)

/** Returns the overrides of the image's timing, or null if the labels do not enable the image's check. */
export const readImageHealthLabels = (labels: Labels = {}): HealthTimes | null => {
  if (labels[IMAGE_HEALTH_LABEL] !== 'image') return null
  const durations = Object.entries(DURATIONS).map(([label, name]) => [
    name,
    parseDurationMs(labels[label] ?? '') ?? 0,
  ])
  return { ...Object.fromEntries(durations), threshold: parseRetries(labels[RETRIES] ?? '') ?? 0 }
}

export const isHealthRequired = (labels: Labels = {}): boolean => labels[REQUIRED] === 'true'

/** Returns a description of the expected value, or null if the value is valid. */
const findRequirement = (label: string, value: string): string | null => {
  if (label === IMAGE_HEALTH_LABEL) return value === 'image' || value === 'none' ? null : 'image or none'
  if (label === RETRIES) return parseRetries(value) === null ? 'an integer' : null
  const isBadDuration = Object.hasOwn(DURATIONS, label) && parseDurationMs(value) === null
  return isBadDuration ? 'a duration such as 5s or 1m30s' : null
}

/** Returns an error message for each label with a malformed value. */
export const validateImageHealthLabels = (labels: Labels = {}): readonly string[] =>
  Object.entries(labels).flatMap(([label, value]) => {
    const requirement = findRequirement(label, value)
    return requirement === null ? [] : [`${label} must be ${requirement}, got "${value.slice(0, 40)}"`]
  })
