/** Validates socket activation: the sockets that a node opens and passes to a host command. */
import type { ContainerSpec, SocketFile } from '../model/container.ts'
import { checkAbsolutePath } from './formats.ts'
import { checkNumber, type Report } from './report.ts'

/**
 * A shell passes the sockets on. Shells support only single-digit file descriptors, and some of those are already in
 * use.
 */
const SOCKETS_MAX = 5
/** Connections are limited because each one starts a process. */
const CONNECTIONS_MAX = 100_000
/** The maximum length of a socket path, from unix(7). */
const PATH_BYTES_MAX = 107
const OWNER = /^[^\s:\p{C}]{1,255}$/u

const FOR_SOCKETS = [
  'blockingSockets',
  'startsOnConnection',
  'startsForEachConnection',
  'socketStreams',
  'socketFiles',
] as const
const FOR_CONNECTIONS = ['connectionsMax', 'connectionsMaxPerSource'] as const

export const checkSockets = (report: Report, path: string, container: ContainerSpec): void => {
  const { socketActivation, startsForEachConnection, image, role } = container
  for (const field of FOR_SOCKETS)
    if (container[field] && !socketActivation)
      report(`${path}.${field}`, 'needs socketActivation: the node opens the sockets')
  for (const field of FOR_CONNECTIONS) {
    const max = container[field]
    if (max === undefined) continue
    checkNumber(report, `${path}.${field}`, max, 1, CONNECTIONS_MAX)
    if (!startsForEachConnection)
      report(`${path}.${field}`, 'needs startsForEachConnection: otherwise the command takes the connections')
  }
  if (!socketActivation) return
  const at = `${path}.socketActivation`
  if (image !== null) report(at, 'only a command without an image can be given sockets')
  if (role === 'init') report(at, 'an init container serves no connections')
  for (const [file, settings] of Object.entries(container.socketFiles ?? {}))
    checkFile(report, `${path}.socketFiles`, file, settings)
  checkCount(report, path, container)
}

const checkCount = (report: Report, path: string, container: ContainerSpec): void => {
  const { socketActivation, startsForEachConnection, socketStreams = [], stdin } = container
  const ports = container.ports.filter(({ protocol }) => socketActivation === 'all' || protocol === 'tcp')
  const files = Object.values(container.socketFiles ?? {})
  const count = ports.length + files.length
  if (count === 0 || count > SOCKETS_MAX)
    report(
      `${path}.socketActivation`,
      `needs 1 to ${SOCKETS_MAX} ${socketActivation === 'all' ? '' : 'TCP '}ports or socketFiles, and there are ${count}`,
    )
  else if (count > 1 && socketStreams.length > 0 && !startsForEachConnection)
    report(`${path}.socketStreams`, `only one socket can be a stream, and there are ${count}`)
  const hasDatagrams =
    ports.some(({ protocol }) => protocol === 'udp') ||
    files.some(({ type }) => type === 'datagram' || type === 'fifo')
  if (startsForEachConnection && hasDatagrams)
    report(`${path}.startsForEachConnection`, 'UDP ports, datagram sockets and fifos have no connections')
  if (stdin !== undefined && (startsForEachConnection || socketStreams.includes('stdin')))
    report(`${path}.stdin`, 'a command whose input is a socket takes no other input')
}

const checkFile = (report: Report, path: string, file: string, settings: SocketFile): void => {
  const { type, mode = 0, directoryMode = 0, user, group, position = 0 } = settings
  if (!file.startsWith('@')) checkAbsolutePath(report, path, file)
  else if (type === 'fifo') report(path, `"${file}" must be a path: only sockets have names without a file`)
  if (file.endsWith('/') || file.includes('\0')) report(path, `"${file}" is not a valid name of a file`)
  if (new TextEncoder().encode(file).length > PATH_BYTES_MAX)
    report(path, `"${file}" is too long: a socket has at most ${PATH_BYTES_MAX} bytes`)
  checkNumber(report, `${path}.mode`, mode, 0, 0o777)
  checkNumber(report, `${path}.directoryMode`, directoryMode, 0, 0o7777)
  checkNumber(report, `${path}.position`, position, 0, SOCKETS_MAX - 1)
  for (const name of [user, group])
    if (name !== undefined && !OWNER.test(name))
      report(path, `"${name}" is not a valid name or number of a user or group`)
}
