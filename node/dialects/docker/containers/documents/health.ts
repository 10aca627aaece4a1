/** Translates health checks, which have the same format for containers and swarm services. Pure. */
import type { HealthCheck } from '../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, omitUnset } from '../../../../api/manifests/json.ts'

const NANOS_PER_MS = 1_000_000
const SHELL = ['/bin/sh', '-c'] as const
/** Docker's defaults. */
const DEFAULTS = { intervalMs: 30_000, timeoutMs: 30_000, startPeriodMs: 0, threshold: 3 } as const

/**
 * Reads a container's health check. Docker only reports the result, so an unhealthy container keeps running. `shell` is
 * the container's `Shell`, or empty for the default.
 */
export const readReported = (fields: DocumentReader, shell: readonly string[]): HealthCheck | null => {
  const check = readHealth(fields, shell.length > 0 ? shell : SHELL)
  return check && { ...check, onFailure: 'report' }
}

/**
 * Returns null if the test is `NONE` or missing. Without a test, only the image's check exists. A value of 0 selects
 * the default.
 */
export const readHealth = (fields: DocumentReader, shell: readonly string[] = SHELL): HealthCheck | null => {
  const [type, ...args] = fields.texts('Test')
  if (type !== 'CMD' && type !== 'CMD-SHELL') return null
  const ms = (name: string): number => Math.ceil(fields.number(name, 0) / NANOS_PER_MS)
  return {
    type: 'exec',
    command: type === 'CMD' ? args : [...shell, args.join(' ')],
    intervalMs: ms('Interval') || DEFAULTS.intervalMs,
    timeoutMs: ms('Timeout') || DEFAULTS.timeoutMs,
    startPeriodMs: ms('StartPeriod'),
    threshold: fields.number('Retries', 0) || DEFAULTS.threshold,
  }
}

export const writeHealth = (health: HealthCheck | null): Json =>
  health && { Test: formatTest(health), ...writeTimes(health) }

export const writeTimes = (health: HealthCheck): JsonMap => {
  const nanos = (name: 'intervalMs' | 'timeoutMs' | 'startPeriodMs'): number =>
    health[name] === DEFAULTS[name] ? 0 : health[name] * NANOS_PER_MS
  return omitUnset({
    Interval: nanos('intervalMs'),
    Timeout: nanos('timeoutMs'),
    StartPeriod: nanos('startPeriodMs'),
    Retries: health.threshold === DEFAULTS.threshold ? 0 : health.threshold,
  }) as JsonMap
}

/** Docker supports only command checks. Tutti's other checks are displayed with test types that Docker does not run. */
const formatTest = (health: HealthCheck): readonly string[] => {
  switch (health.type) {
    case 'exec': {
      const [shell, option, text, more] = health.command
      const isShell = shell === SHELL[0] && option === SHELL[1] && text !== undefined && more === undefined
      return isShell ? ['CMD-SHELL', text] : ['CMD', ...health.command]
    }
    case 'http':
      return ['HTTP', health.port, health.path]
    case 'tcp':
      return ['TCP', health.port]
    case 'grpc':
      return ['GRPC', health.port, ...(health.service === '' ? [] : [health.service])]
  }
}
