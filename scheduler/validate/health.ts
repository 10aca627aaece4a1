/** Validates the health checks of containers. */
import type { ContainerSpec, HealthCheck } from '../model/container.ts'
import { checkNumber, type Report } from './report.ts'

export const PATH_LENGTH_MAX = 2_048
const HEADER = /^[A-Za-z0-9!#$%&'*+.^_`|~-]{1,256}$/
const HEADER_VALUE = /^[\t\x20-\x7e\x80-\xff]{0,4096}$/

export const checkHealth = (
  report: Report,
  path: string,
  health: HealthCheck,
  container: ContainerSpec,
): void => {
  checkNumber(report, `${path}.intervalMs`, health.intervalMs, 1, 86_400_000)
  checkNumber(report, `${path}.timeoutMs`, health.timeoutMs, 1, 86_400_000)
  checkNumber(report, `${path}.startPeriodMs`, health.startPeriodMs, 0, 86_400_000)
  checkNumber(report, `${path}.threshold`, health.threshold, 1, 1_000)
  if (health.type === 'exec') {
    if (health.command.length === 0) report(`${path}.command`, 'an exec check needs a command')
    return
  }
  if (health.type === 'http' && !health.path.startsWith('/')) report(`${path}.path`, 'a path starts with /')
  if (health.type === 'http' && health.path.length > PATH_LENGTH_MAX)
    report(`${path}.path`, `a path has at most ${PATH_LENGTH_MAX} characters`)
  checkTcpPort(report, `${path}.port`, health.port, container)
}

export const checkTcpPort = (report: Report, path: string, name: string, container: ContainerSpec): void => {
  const port = container.ports.find(known => known.name === name)
  if (!port) report(path, `container ${container.name} has no port named "${name}"${knownPorts(container)}`)
  else if (port.protocol === 'udp') report(path, 'a check needs a tcp port')
}

/** Validates the health check fields that were added in protocol 3. */
export const checkHealthSettings = (report: Report, path: string, health: HealthCheck): void => {
  const { initialDelayMs = 0, successThreshold = 1 } = health
  checkNumber(report, `${path}.initialDelayMs`, initialDelayMs, 0, 86_400_000)
  checkNumber(report, `${path}.successThreshold`, successThreshold, 1, 1_000)
  if (health.type !== 'http') return
  for (const [name, value] of Object.entries(health.headers ?? {}))
    if (!HEADER.test(name) || !HEADER_VALUE.test(value))
      report(`${path}.headers`, `"${name}" is not a valid HTTP header with a value of one line`)
}

const knownPorts = ({ ports }: ContainerSpec): string =>
  ports.length === 0 ? '' : ` (it has ${ports.map(port => port.name).join(', ')})`
