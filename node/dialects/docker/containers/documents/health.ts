/** Health checks, which containers and services write in the same way. Pure. */
import type { HealthCheck } from '../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, omitUnset } from '../../../../api/manifests/json.ts'

const NANOS_PER_MS = 1_000_000
const SHELL = ['/bin/sh', '-c'] as const
/** Of an engine. */
const USUAL = { intervalMs: 30_000, timeoutMs: 30_000, startPeriodMs: 0, threshold: 3 } as const

/** Docker only reports them: an unhealthy container runs on. `shell`: the container's `Shell`; empty: the default. */
export const readReported = (fields: DocumentReader, shell: readonly string[]): HealthCheck | null => {
  const check = readHealth(fields, shell.length > 0 ? shell : SHELL)
  return check && { ...check, onFailure: 'report' }
}

/** Null for `NONE`, and without a test: then there is only that of the image. A value of 0 stands for the default. */
export const readHealth = (fields: DocumentReader, shell: readonly string[] = SHELL): HealthCheck | null => {
  const [type, ...words] = fields.texts('Test')
  if (type !== 'CMD' && type !== 'CMD-SHELL') return null
  const ms = (name: string): number => Math.ceil(fields.number(name, 0) / NANOS_PER_MS)
  return {
    type: 'exec',
    command: type === 'CMD' ? words : [...shell, words.join(' ')],
    intervalMs: ms('Interval') || USUAL.intervalMs,
    timeoutMs: ms('Timeout') || USUAL.timeoutMs,
    startPeriodMs: ms('StartPeriod'),
    threshold: fields.number('Retries', 0) || USUAL.threshold,
  }
}

export const writeHealth = (health: HealthCheck | null): Json =>
  health && { Test: testOf(health), ...writeTimes(health) }

export const writeTimes = (health: HealthCheck): JsonMap => {
  const nanos = (name: 'intervalMs' | 'timeoutMs' | 'startPeriodMs'): number =>
    health[name] === USUAL[name] ? 0 : health[name] * NANOS_PER_MS
  return omitUnset({
    Interval: nanos('intervalMs'),
    Timeout: nanos('timeoutMs'),
    StartPeriod: nanos('startPeriodMs'),
    Retries: health.threshold === USUAL.threshold ? 0 : health.threshold,
  }) as JsonMap
}

/** Docker knows commands only. Tutti's own checks are shown in words that Docker does not run. */
const testOf = (health: HealthCheck): readonly string[] => {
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
