/** `health_check` of a task, which ends it, and `check`, which only tells. Pure. */
import { type HealthCheck, isSame, type Port } from '../../../../scheduler/index.ts'
import { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, mapOf, omitDefault, omitEmpty } from '../../../api/manifests/json.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { readWords, writeWords } from './command.ts'
import { portNamed } from './ports.ts'

const SECOND = 1_000
const USUAL = { delay: 15, interval: 10, timeout: 20, grace: 10, failures: 3 } as const
/** Mesos has 0 for no limit. */
const TIMEOUT_MS_MAX = 86_400_000

/** Old clients name no `type`, and each has a field of its own. */
const typeOf = (check: DocumentReader): 'http' | 'tcp' | 'command' | undefined =>
  (['http', 'tcp', 'command'] as const).find(name => check.has(name))

/** Null: it is a command. */
const portOf = (check: DocumentReader): number | null => {
  const type = typeOf(check)
  return type === 'http' || type === 'tcp' ? check.map(type).number('port') : null
}

/** Ports that the checks of a task ask. */
export const checkedPortsOf = (task: DocumentReader): readonly number[] =>
  [task.map('health_check'), task.map('check')].map(portOf).filter(port => port !== null)

export const readHealth = (task: DocumentReader, ports: readonly Port[]): HealthCheck | null =>
  readCheck(task, 'health_check', ports)

/** Its result is whether the container is ready. */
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
  const delayMs = check.number('delay_seconds', USUAL.delay) * SECOND
  const common = {
    intervalMs: Math.max(1, check.number('interval_seconds', USUAL.interval) * SECOND),
    timeoutMs: check.number('timeout_seconds', USUAL.timeout) * SECOND || TIMEOUT_MS_MAX,
    startPeriodMs: check.number('grace_period_seconds', USUAL.grace) * SECOND,
    threshold: Math.max(1, check.number('consecutive_failures', USUAL.failures)),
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
      return { ...common, type: 'exec', command: readWords(command, `${name}.command`) }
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
  const seconds = (ms: number, usual: number) => omitDefault(ms / SECOND, usual)
  const times = omitEmpty<Json>({
    delay_seconds: seconds(health.initialDelayMs ?? 0, USUAL.delay),
    interval_seconds: seconds(health.intervalMs, USUAL.interval),
    timeout_seconds: seconds(health.timeoutMs, USUAL.timeout),
    grace_period_seconds: seconds(health.startPeriodMs, USUAL.grace),
    consecutive_failures: omitDefault(health.threshold, USUAL.failures),
  })
  if (health.type === 'exec') return { command: writeWords(health.command), ...times }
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

/** What a check gives that has passed. Of others only the connection is known. */
const PASSED = { http: { status_code: 200 }, tcp: { succeeded: true }, command: { exit_code: 0 } } as const

/** `isReady`: null before the first result. */
export const checkStatusOf = (check: JsonMap, isReady: boolean | null): JsonMap => {
  const type = typeOf(new DocumentReader(check)) ?? 'command'
  const failed = type === 'tcp' && isReady === false ? { succeeded: false } : {}
  return { type: type.toUpperCase(), [type]: isReady ? PASSED[type] : failed }
}

export const hasPassed = (status: Json | undefined): boolean =>
  Object.entries(PASSED).some(([type, passed]) => isSame(mapOf(status)[type], passed))
