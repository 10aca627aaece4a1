/** Translates the health checks and readiness checks of an app. Pure. */
import type { ContainerSpec, HealthCheck, Port } from '../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, omitDefault, omitEmpty } from '../../../api/manifests/json.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { checkPortName } from '../names.ts'

const SECOND = 1_000
const HEALTH = { grace: 300, interval: 60, timeout: 20, failures: 3 } as const
const READINESS = { interval: 30, timeout: 10, port: 'http-api' } as const

export const DELAY_SECONDS = 15

/** Whether the delay is Marathon's default and has no effect, because the grace period is at least as long. */
export const isDefaultDelay = (delaySeconds: number, graceSeconds: number): boolean =>
  delaySeconds === DELAY_SECONDS && graceSeconds >= DELAY_SECONDS

/** Whether Mesos runs checks of this protocol. Only such checks have a delay. */
export const isMesosCheck = (protocol: string): boolean => /^(?:MESOS_|COMMAND$)/i.test(protocol)

/** Reads the timing and failure threshold of a check, which have the same fields in apps and pods. */
export const readTimes = (check: DocumentReader, hasDelay = true) => {
  const failures = check.number('maxConsecutiveFailures', HEALTH.failures)
  const grace = check.number('gracePeriodSeconds', HEALTH.grace)
  return {
    intervalMs: check.number('intervalSeconds', HEALTH.interval) * SECOND,
    timeoutMs: check.number('timeoutSeconds', HEALTH.timeout) * SECOND,
    startPeriodMs: grace * SECOND,
    threshold: Math.max(1, failures),
    ...(hasDelay && check.has('delaySeconds') && !isDefaultDelay(check.number('delaySeconds'), grace)
      ? { initialDelayMs: check.number('delaySeconds') * SECOND }
      : {}),
    ...(failures === 0 ? { onFailure: 'report' as const } : {}),
  }
}

export const writeTimes = (health: HealthCheck): JsonMap => {
  const seconds = (ms: number, fallback: number) => omitDefault(ms / SECOND, fallback)
  return omitEmpty<Json>({
    intervalSeconds: seconds(health.intervalMs, HEALTH.interval),
    timeoutSeconds: seconds(health.timeoutMs, HEALTH.timeout),
    gracePeriodSeconds: seconds(health.startPeriodMs, HEALTH.grace),
    maxConsecutiveFailures: omitDefault(
      health.onFailure === 'report' ? 0 : health.threshold,
      HEALTH.failures,
    ),
    delaySeconds:
      health.initialDelayMs === undefined ||
      isDefaultDelay(health.initialDelayMs / SECOND, health.startPeriodMs / SECOND)
        ? null
        : health.initialDelayMs / SECOND,
  })
}

type Checks = Pick<ContainerSpec, 'health' | 'extraHealth' | 'ports'>

/**
 * `declared` is the result of `readPorts`. A check may use a port number that the app does not declare, so the result
 * includes all ports. `isOnNode` means that the app listens on the node's own address.
 */
export const readHealth = (
  app: DocumentReader,
  declared: readonly (readonly Port[])[],
  isOnNode: boolean,
): Checks => {
  const ports = declared.flat()
  const portOf = (check: DocumentReader): string => {
    if (!check.has('port')) {
      const at = check.number('portIndex', 0)
      const port = declared[at]?.find(({ protocol }) => protocol === 'tcp') ?? declared[at]?.[0]
      if (port !== undefined) return port.name
      throw invalid(`a health check has the portIndex ${at}, but the app has ${declared.length} ports`)
    }
    const number = check.number('port')
    if (number < 1) throw invalid(`a health check has the port ${number}; ports start at 1`)
    const tcp = ports.filter(({ protocol }) => protocol === 'tcp')
    const known =
      tcp.find(({ name, container }) => name === String(number) || container === number) ??
      tcp.find(({ host }) => host === number)
    if (known !== undefined) return known.name
    const portFields = isOnNode ? { host: number } : { host: null, internal: true as const }
    ports.push({ name: checkPortName(number), container: number, protocol: 'tcp', ...portFields })
    return checkPortName(number)
  }
  const [health = null, ...others] = app.maps('healthChecks').map(check => readCheck(check, portOf))
  const extraHealth = Object.fromEntries(others.map((check, at) => [`check-${at + 2}`, check]))
  return { ports, health, ...(others.length === 0 ? {} : { extraHealth }) }
}

const readCheck = (check: DocumentReader, portOf: (check: DocumentReader) => string): HealthCheck => {
  const protocol = check.text('protocol', 'HTTP').toUpperCase()
  const common = readTimes(check, isMesosCheck(protocol))
  switch (protocol.replace('MESOS_', '')) {
    case 'HTTP':
    case 'HTTPS':
      return {
        ...common,
        type: 'http',
        path: check.text('path', '/'),
        port: portOf(check),
        ...(protocol.endsWith('S') ? { tls: true } : {}),
      }
    case 'TCP':
      return { ...common, type: 'tcp', port: portOf(check) }
    case 'COMMAND':
      return {
        ...common,
        type: 'exec',
        command: ['/bin/sh', '-c', check.map('command').text('value')],
      }
    default:
      throw invalid(
        `a health check has the protocol "${protocol}": use HTTP, HTTPS, TCP, COMMAND, MESOS_HTTP, MESOS_HTTPS or MESOS_TCP`,
      )
  }
}

const checksOf = ({ health, extraHealth = {} }: Checks): readonly HealthCheck[] => [
  ...(health === null ? [] : [health]),
  ...Object.values(extraHealth),
]

/** The container's ports, except those that were added only for health checks. */
export const declaredPorts = (container: Checks): readonly Port[] =>
  container.ports.filter(
    ({ name, container: number }) =>
      name !== checkPortName(number) ||
      !checksOf(container).some(check => 'port' in check && check.port === name),
  )

export const writeHealth = (container: Checks): readonly JsonMap[] =>
  checksOf(container).flatMap(check => writeCheck(check, container))

const writeCheck = (health: HealthCheck, container: Checks): readonly JsonMap[] => {
  if (health.type === 'grpc') return []
  const common = writeTimes(health)
  if (health.type === 'exec') {
    const [shell, flag, line] = health.command
    const value = shell === '/bin/sh' && flag === '-c' ? (line ?? '') : health.command.join(' ')
    return [omitEmpty({ protocol: 'COMMAND', command: { value }, ...common }) as JsonMap]
  }
  const isChecked = ({ name }: Port): boolean => name === health.port
  const at = declaredPorts(container).findIndex(isChecked)
  const portFields =
    at < 0 ? { port: container.ports.find(isChecked)?.container ?? null } : { portIndex: omitDefault(at, 0) }
  const isHttp = health.type === 'http'
  const protocol = isHttp ? (health.tls ? 'HTTPS' : 'HTTP') : 'TCP'
  return [
    omitEmpty({
      protocol: omitDefault(protocol, 'HTTP'),
      path: isHttp ? omitDefault(health.path, '/') : null,
      ...portFields,
      ...common,
    }) as JsonMap,
  ]
}

/** A rolling update waits until the readiness check passes once. After that, the task stays ready. */
export const readReadiness = (app: DocumentReader, ports: readonly Port[]): HealthCheck | undefined => {
  const [check, more] = app.maps('readinessChecks')
  if (more !== undefined) throw invalid('readinessChecks may have one check')
  if (check === undefined) return undefined
  const name = check.text('portName', READINESS.port)
  const port = ports.find(each => each.name === name)
  if (port === undefined)
    throw invalid(
      `a readiness check names the port "${name}", and the app has ${ports.map(each => each.name).join(', ') || 'none'}`,
    )
  return {
    type: 'http',
    path: check.text('path', '/'),
    port: port.name,
    ...(check.text('protocol', 'HTTP').toUpperCase() === 'HTTPS' ? { tls: true } : {}),
    intervalMs: check.number('intervalSeconds', READINESS.interval) * SECOND,
    timeoutMs: check.number('timeoutSeconds', READINESS.timeout) * SECOND,
    startPeriodMs: 0,
    threshold: 1,
  }
}

export const writeReadiness = (check: HealthCheck | undefined): readonly JsonMap[] => {
  if (check?.type !== 'http') return []
  return [
    omitEmpty({
      path: omitDefault(check.path, '/'),
      portName: omitDefault(check.port, READINESS.port),
      protocol: check.tls ? 'HTTPS' : null,
      intervalSeconds: omitDefault(check.intervalMs / SECOND, READINESS.interval),
      timeoutSeconds: omitDefault(check.timeoutMs / SECOND, READINESS.timeout),
    }) as JsonMap,
  ]
}
