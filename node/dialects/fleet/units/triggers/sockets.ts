/** Translates between `.socket` units and the ports and socket files of their service. Pure. */
import { isIP } from 'node:net'
import type {
  ContainerSpec,
  Port,
  SocketFile,
  SocketStream,
  WorkloadSpec,
} from '../../../../../scheduler/index.ts'
import { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, mapOf, omitEmpty, omitUnset } from '../../../../api/manifests/json.ts'
import { invalid } from '../../../../diagnostics/errors.ts'
import { type UnitName, withSpecifiers } from '../syntax/names.ts'
import { Section } from '../syntax/section.ts'

const PORT_MAX = 65_535
/** The default of MaxConnections. */
const CONNECTIONS_MAX = 64

const TYPES = {
  ListenStream: 'stream',
  ListenDatagram: 'datagram',
  ListenSequentialPacket: 'packet',
  ListenFIFO: 'fifo',
} as const
type ListenField = keyof typeof TYPES
const isListenField = (name: string): name is ListenField => Object.hasOwn(TYPES, name)
const LISTEN_FIELDS = Object.keys(TYPES).filter(isListenField)

const OTHER_SOCKETS = ['ListenSpecial', 'ListenNetlink', 'ListenMessageQueue', 'ListenUSBFunction'] as const

/** Directives that apply to all socket files of a service. */
const FILE_FIELDS = ['SocketMode', 'DirectoryMode', 'SocketUser', 'SocketGroup', 'RemoveOnStop'] as const

type Address = { readonly field: ListenField; readonly text: string }
const isFile = ({ field, text }: Address): boolean => field === 'ListenFIFO' || /^[/@]/.test(text)

/** Lists the addresses of a socket unit in order. An empty value resets the earlier addresses of every type. */
const listAddresses = (name: UnitName, { order, sections }: JsonMap): readonly Address[] => {
  const socket = mapOf(sections, 'Socket')
  const counts = new Map<string, number>()
  let addresses: readonly Address[] = []
  for (const key of order as readonly string[]) {
    const field = key.replace(/^Socket\//, '')
    if (!isListenField(field)) continue
    const at = counts.get(field) ?? 0
    counts.set(field, at + 1)
    const text = (socket[field] as readonly string[])[at] ?? ''
    addresses = text === '' ? [] : [...addresses, { field, text: withSpecifiers(text, name) }]
  }
  return addresses
}

/**
 * Whether the socket starts a template instance for each connection (Accept=yes). Connectionless sockets ignore Accept.
 */
export const startsTemplate = (lines: Section): boolean =>
  lines.flag('Accept') && [...lines.list('ListenStream'), ...lines.list('ListenSequentialPacket')].length > 0

/** Merges the directives of all sockets of one service. `order` lists the type of each address. Throws E_INVALID. */
export const mergeSockets = (
  units: readonly { readonly name: UnitName; readonly document: JsonMap }[],
): JsonMap => {
  const lines = new Map<string, readonly string[]>()
  const addresses: Address[] = []
  const settings = new Map<string, string>()
  for (const { name, document } of units) {
    const own = new DocumentReader(mapOf(document.sections, 'Socket'))
    const section = new Section(own, name)
    const found = listAddresses(name, document)
    if (found.length === 0) throw noAddressError(section)
    addresses.push(...found)
    for (const field of own.names())
      if (!isListenField(field)) lines.set(field, [...(lines.get(field) ?? []), ...section.list(field)])
    for (const field of ['Accept', ...(found.some(isFile) ? FILE_FIELDS : [])]) {
      const text = section.text(field) ?? ''
      if ((settings.get(field) ?? text) !== text)
        throw invalid({
          message: `the sockets of one service must have the same ${field}, and ${name.full} has another`,
          try: 'one value, or a service for each socket',
        })
      settings.set(field, text)
    }
  }
  for (const { field, text } of addresses) lines.set(field, [...(lines.get(field) ?? []), text])
  const order = addresses.map(({ field }) => field)
  return { ...Object.fromEntries(lines), ...(new Set(order).size > 1 ? { order } : {}) }
}

/** The error for a socket without an address, which would start its service immediately. */
const noAddressError = (lines: Section): Error => {
  const other = OTHER_SOCKETS.find(name => lines.list(name).length > 0)
  return other === undefined
    ? invalid({ message: 'a socket needs ListenStream or ListenDatagram', try: 'ListenStream=8080' })
    : invalid({
        message: `${other} is not supported: nodes listen on ports, and on sockets and pipes in files`,
        try: 'ListenStream, or a service that opens it itself, without the socket',
      })
}

/**
 * Returns the container fields for socket activation: the node listens, and passes the sockets to the process. Null if
 * the service has no socket.
 */
export const readSockets = (socket: Section, service: Section): Partial<ContainerSpec> | null => {
  const remaining = new Map(LISTEN_FIELDS.map(field => [field, [...socket.list(field)]]))
  const order = [
    ...socket.list('order').filter(isListenField),
    ...LISTEN_FIELDS.flatMap(field => remaining.get(field)!.map(() => field)),
  ]
  const addresses = order.flatMap((field): readonly Address[] => {
    const text = remaining.get(field)!.shift()
    return text === undefined ? [] : [{ field, text }]
  })
  if (addresses.length === 0) return null
  const ports = addresses.filter(address => !isFile(address)).map(readPort)
  const files = readFiles(socket, addresses)
  const streams = readStreams(service)
  const max = socket.integer('MaxConnections')
  const maxPerSource = socket.integer('MaxConnectionsPerSource')
  return {
    ports,
    socketActivation: ports.some(({ protocol }) => protocol === 'udp') ? 'all' : true,
    ...(Object.keys(files).length === 0 ? {} : { socketFiles: files }),
    ...(startsTemplate(socket)
      ? {
          startsForEachConnection: true,
          ...(max === null || max === CONNECTIONS_MAX ? {} : { connectionsMax: max }),
          ...(maxPerSource ? { connectionsMaxPerSource: maxPerSource } : {}),
        }
      : { startsOnConnection: true, ...(service.flag('NonBlocking') ? {} : { blockingSockets: true }) }),
    ...(streams.length === 0 ? {} : { socketStreams: streams }),
  }
}

const readFiles = (socket: Section, addresses: readonly Address[]): Readonly<Record<string, SocketFile>> => {
  const settings = omitUnset({
    mode: readMode(socket, 'SocketMode'),
    directoryMode: readMode(socket, 'DirectoryMode'),
    user: socket.text('SocketUser'),
    group: socket.text('SocketGroup'),
    removeOnStop: socket.flag('RemoveOnStop') ? (true as const) : null,
  })
  const lastPort = addresses.findLastIndex(address => !isFile(address))
  const files: Record<string, SocketFile> = {}
  for (const [position, address] of addresses.entries()) {
    const { field, text } = address
    if (!isFile(address)) continue
    if (Object.hasOwn(files, text)) throw invalid(`two sockets have the same file, ${text}`)
    const type = TYPES[field]
    files[text] = {
      ...settings,
      ...(type === 'stream' ? {} : { type }),
      ...(position < lastPort ? { position } : {}),
    }
  }
  return files
}

const readMode = (socket: Section, name: string): number | null => {
  const text = socket.text(name)
  if (text === null) return null
  if (!/^[0-7]{1,5}$/.test(text)) throw invalid(`${name} must be octal digits such as 0660, got "${text}"`)
  return Number.parseInt(text, 8)
}

/** As in systemd, stdout inherits from stdin and stderr from stdout, unless the unit redirects them. */
const readStreams = (service: Section): readonly SocketStream[] => {
  const isSocket = (name: string, inherited: boolean): boolean => {
    const text = service.text(name)
    return text === null || text === 'inherit' ? inherited : text === 'socket'
  }
  const stdin = isSocket('StandardInput', false)
  const stdout = isSocket('StandardOutput', stdin)
  const stderr = isSocket('StandardError', stdout)
  return [
    ...(stdin ? ['stdin' as const] : []),
    ...(stdout ? ['stdout' as const] : []),
    ...(stderr ? ['stderr' as const] : []),
  ]
}

const readPort = ({ field, text }: Address, at: number): Port => {
  const { port, address } = readListenAddress(field, text)
  return {
    name: at === 0 ? 'http' : `port-${at + 1}`,
    container: 0,
    host: port,
    protocol: field === 'ListenDatagram' ? 'udp' : 'tcp',
    ...(address === undefined || address === '0.0.0.0' || address === '::' ? {} : { hostAddress: address }),
  }
}

const readListenAddress = (
  field: ListenField,
  text: string,
): { readonly port: number; readonly address?: string } => {
  if (field === 'ListenSequentialPacket')
    throw invalid({
      message: `${field}=${text} must be a file: ports have no such sockets`,
      try: 'ListenStream',
    })
  const [, host, digits] = /^(?:([\d.]+|\[[\da-f:.]+\]):)?(\d{1,9})$/i.exec(text) ?? []
  const address = host?.replace(/[[\]]/g, '')
  if (digits === undefined || (address !== undefined && isIP(address) === 0))
    throw invalid({
      message: `${field}=${text} must be a path, a port or ADDRESS:PORT`,
      try: 'a form such as 8080, 127.0.0.1:8080, [::1]:8080 or /run/web.sock',
    })
  const port = Number(digits)
  if (port < 1 || port > PORT_MAX) throw invalid(`${field}=${text} must have a port from 1 to ${PORT_MAX}`)
  return { port, ...(address === undefined ? {} : { address }) }
}

export const writeSockets = ({ pod }: WorkloadSpec): Json => {
  const [container] = pod.containers
  if (!container?.socketActivation) return {}
  const { connectionsMax, connectionsMaxPerSource, socketActivation, socketFiles = {} } = container
  const addresses = container.ports.flatMap(({ host, hostAddress, protocol }): readonly Address[] => {
    if (host === null || (protocol === 'udp' && socketActivation !== 'all')) return []
    const address = /:/.test(hostAddress ?? '') ? `[${hostAddress}]` : hostAddress
    const text = address === undefined ? String(host) : `${address}:${host}`
    return [{ field: protocol === 'udp' ? 'ListenDatagram' : 'ListenStream', text }]
  })
  for (const [text, { type = 'stream', position = addresses.length }] of Object.entries(socketFiles))
    addresses.splice(position, 0, { field: LISTEN_FIELDS.find(field => TYPES[field] === type)!, text })
  const order = addresses.map(({ field }) => field)
  const [file = {}] = Object.values(socketFiles)
  const lines = (value: string | number | undefined): readonly string[] =>
    value === undefined ? [] : [String(value)]
  return omitEmpty<Json>({
    ...Object.fromEntries(
      LISTEN_FIELDS.map(field => [
        field,
        addresses.filter(address => address.field === field).map(({ text }) => text),
      ]),
    ),
    order: new Set(order).size > 1 ? order : [],
    Accept: container.startsForEachConnection ? ['yes'] : [],
    MaxConnections: lines(connectionsMax),
    MaxConnectionsPerSource: lines(connectionsMaxPerSource),
    SocketMode: lines(file.mode?.toString(8).padStart(4, '0')),
    DirectoryMode: lines(file.directoryMode?.toString(8).padStart(4, '0')),
    SocketUser: lines(file.user),
    SocketGroup: lines(file.group),
    RemoveOnStop: file.removeOnStop ? ['yes'] : [],
  })
}

/** Returns the `[Service]` directives for sockets and standard streams. */
export const writeStreams = ({
  socketStreams = [],
  socketActivation,
  startsForEachConnection,
  blockingSockets,
}: ContainerSpec): Readonly<Record<string, readonly string[]>> => {
  const isNonBlocking = socketActivation && !startsForEachConnection && !blockingSockets
  const valuesFor = (stream: SocketStream, inherited: boolean): readonly string[] => {
    const isSocket = socketStreams.includes(stream)
    return isSocket === inherited ? [] : [isSocket ? 'socket' : stream === 'stdin' ? 'null' : 'journal']
  }
  return {
    NonBlocking: isNonBlocking ? ['yes'] : [],
    StandardInput: valuesFor('stdin', false),
    StandardOutput: valuesFor('stdout', socketStreams.includes('stdin')),
    StandardError: valuesFor('stderr', socketStreams.includes('stdout')),
  }
}
