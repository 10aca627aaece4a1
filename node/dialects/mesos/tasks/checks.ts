/**
 * Translates a task's `health_check`, whose failure kills the task, and its `check`, which only reports a result. Pure.
 */
import { type HealthCheck, isSame, type Port } from '../../../../scheduler/index.ts'
import { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, mapOf, omitDefault, omitEmpty } from '../../../api/manifests/json.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { readArgv, writeArgv } from './command.ts'
import { portNamed } from './ports.ts'

const SECOND = 1_000
const DEFAULTS = { delay: 15, interval: 10, timeout: 20, grace: 10, failures: 3 } as const
/** Replaces a timeout of 0, which means no limit in Mesos. */
const TIMEOUT_MS_MAX = 86_400_000

/** Infers the check's type from the field that is set, because old clients omit `type`. */
const typeOf = (check: DocumentReader): 'http' | 'tcp' | 'command' | undefined =>
  (['http', 'tcp', 'command'] as const).find(name => check.has(name))

/** Returns null for a command check. */
const portOf = (check: DocumentReader): number | null => {
  const type = typeOf(check)
  return type === 'http' || type === 'tcp' ? check.map(type).number('port') : null
}

/** Returns the ports that the task's checks probe. */
export const checkedPortsOf = (task: DocumentReader): readonly number[] =>
  [task.map('health_check'), task.map('check')].map(portOf).filter(port => port !== null)

export const readHealth = (task: DocumentReader, ports: readonly Port[]): HealthCheck | null =>
  readCheck(task, 'health_check', ports)

/** Translates `check` into a readiness check. */
export const readReadiness = (task: DocumentReader, ports: readonly Port[]): HealthCheck | null => {
  const check = readCheck(task, 'check', ports)
  return check === null ? null : { ...check, startPeriodMs: 0, threshold: 1 }
}

const readCheck = (
  task: DocumentReader,
  name: 'health_check' | 'check',
  ports: readonly Port[],
): HealthCheck | null => {
  const check = task.map(name)
  if (check.names().length === 0) return null
  const delayMs = check.number('delay_seconds', DEFAULTS.delay) * SECOND
  const common = {
    intervalMs: Math.max(1, check.number('interval_seconds', DEFAULTS.interval) * SECOND),
    timeoutMs: check.number('timeout_seconds', DEFAULTS.timeout) * SECOND || TIMEOUT_MS_MAX,
    startPeriodMs: check.number('grace_period_seconds', DEFAULTS.grace) * SECOND,
    threshold: Math.max(1, check.number('consecutive_failures', DEFAULTS.failures)),
    ...(delayMs === 0 ? {} : { initialDelayMs: delayMs }),
  }
  const port = () => portNamed(ports, portOf(check)!)?.name ?? ''
  switch (typeOf(check)) {
    case 'http': {
      const http = check.map('http')
      const tls = http.text('scheme', 'http').toLowerCase() === 'https' ? { tls: true as const } : {}
      return { ...common, type: 'http', path: http.text('path', '') || '/', port: port(), ...tls }
    }
    case 'tcp':
      return { ...common, type: 'tcp', port: port() }
    case 'command': {
      const command = name === 'check' ? check.map('command').map('command') : check.map('command')
      return { ...common, type: 'exec', command: readArgv(command, `${name}.command`) }
    }
    default:
      throw invalid(`${name} needs one of http, tcp and command`)
  }
}

export const writeReadiness = (check: HealthCheck | undefined, ports: readonly Port[]): JsonMap => {
  if (check === undefined) return {}
  const { grace_period_seconds: _, consecutive_failures: __, command, ...written } = writeHealth(check, ports)
  return command === undefined ? written : { ...written, command: { command } }
}

export const writeHealth = (health: HealthCheck | null, ports: readonly Port[]): JsonMap => {
  if (health === null || health.type === 'grpc') return {}
  const seconds = (ms: number, fallback: number) => omitDefault(ms / SECOND, fallback)
  const times = omitEmpty<Json>({
    delay_seconds: seconds(health.initialDelayMs ?? 0, DEFAULTS.delay),
    interval_seconds: seconds(health.intervalMs, DEFAULTS.interval),
    timeout_seconds: seconds(health.timeoutMs, DEFAULTS.timeout),
    grace_period_seconds: seconds(health.startPeriodMs, DEFAULTS.grace),
    consecutive_failures: omitDefault(health.threshold, DEFAULTS.failures),
  })
  if (health.type === 'exec') return { command: writeArgv(health.command), ...times }
  const port = ports.find(({ name }) => name === health.port)
  const number = port?.host ?? port?.container ?? 0
  if (health.type === 'tcp') return { tcp: { port: number }, ...times }
  const http = omitEmpty<Json>({
    port: number,
    path: omitDefault(health.path, '/'),
    scheme: health.tls ? 'https' : null,
  })
  return { http, ...times }
}

/**
 * The `CheckStatusInfo` results of a passed check. A failed check has no recorded status code or exit code, so only a
 * TCP check reports its failure.
 */
const PASSED = { http: { status_code: 200 }, tcp: { succeeded: true }, command: { exit_code: 0 } } as const

/** Builds a `CheckStatusInfo`. `isReady` is null before the first result. */
export const checkStatusOf = (check: JsonMap, isReady: boolean | null): JsonMap => {
  const type = typeOf(new DocumentReader(check)) ?? 'command'
  const failed = type === 'tcp' && isReady === false ? { succeeded: false } : {}
  return { type: type.toUpperCase(), [type]: isReady ? PASSED[type] : failed }
}

export const hasPassed = (status: Json | undefined): boolean =>
  Object.entries(PASSED).some(([type, passed]) => isSame(mapOf(status)[type], passed))
