/** `.socket` units: the ports and socket files of their service. Pure. */
import { isIP } from 'node:net'
import type {
  ContainerSpec,
  Port,
  SocketFile,
  SocketStream,
  WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, mapOf, omitEmpty, omitUnset } from '../../../api/manifests/json.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { type UnitName, withSpecifiers } from './names.ts'
import { Section } from './section.ts'

const PORT_MAX = 65_535
/** Without MaxConnections. */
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

/** They hold for all files of a service. */
const FILE_FIELDS = ['SocketMode', 'DirectoryMode', 'SocketUser', 'SocketGroup', 'RemoveOnStop'] as const

type Address = { readonly field: ListenField; readonly text: string }
const isFile = ({ field, text }: Address): boolean => field === 'ListenFIFO' || /^[/@]/.test(text)

/** `document`: of a socket. An empty line takes back those before it, of every type. */
const addressesOf = (name: UnitName, { order, sections }: JsonMap): readonly Address[] => {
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

/** Whether a socket with Accept=yes has connections. Others ignore that line. */
export const startsTemplate = (lines: Section): boolean =>
  lines.flag('Accept') && [...lines.list('ListenStream'), ...lines.list('ListenSequentialPacket')].length > 0

/** What the sockets of a service say together. `order` has the type of each. Throws E_INVALID. */
export const linesOfSockets = (
  units: readonly { readonly name: UnitName; readonly document: JsonMap }[],
): JsonMap => {
  const lines = new Map<string, readonly string[]>()
  const addresses: Address[] = []
  const settings = new Map<string, string>()
  for (const { name, document } of units) {
    const own = new DocumentReader(mapOf(document.sections, 'Socket'))
    const section = new Section(own, name)
    const found = addressesOf(name, document)
    if (found.length === 0) throw withoutAddress(section)
    addresses.push(...found)
    for (const field of own.names())
      if (!isListenField(field)) lines.set(field, [...(lines.get(field) ?? []), ...section.list(field)])
    for (const field of ['Accept', ...(found.some(isFile) ? FILE_FIELDS : [])]) {
      const text = section.text(field) ?? ''
      if ((settings.get(field) ?? text) !== text)
        throw invalid({
          message: `the sockets of one service must have the same ${field}, and ${name.whole} has another`,
          try: 'one value, or a service for each socket',
        })
      settings.set(field, text)
    }
  }
  for (const { field, text } of addresses) lines.set(field, [...(lines.get(field) ?? []), text])
  const order = addresses.map(({ field }) => field)
  return { ...Object.fromEntries(lines), ...(new Set(order).size > 1 ? { order } : {}) }
}

/** Without an address, a socket would start its service at once. */
const withoutAddress = (lines: Section): Error => {
  const other = OTHER_SOCKETS.find(name => lines.list(name).length > 0)
  return other === undefined
    ? invalid({ message: 'a socket needs ListenStream or ListenDatagram', try: 'ListenStream=8080' })
    : invalid({
        message: `${other} is not supported: nodes listen on ports, and on sockets and pipes in files`,
        try: 'ListenStream, or a service that opens it itself, without the socket',
      })
}

/** What its container has of its sockets. Null: the service has none. The node listens, and hands the sockets over. */
export const readSockets = (socket: Section, service: Section): Partial<ContainerSpec> | null => {
  const left = new Map(LISTEN_FIELDS.map(field => [field, [...socket.list(field)]]))
  const order = [
    ...socket.list('order').filter(isListenField),
    ...LISTEN_FIELDS.flatMap(field => left.get(field)!.map(() => field)),
  ]
  const addresses = order.flatMap((field): readonly Address[] => {
    const text = left.get(field)!.shift()
    return text === undefined ? [] : [{ field, text }]
  })
  if (addresses.length === 0) return null
  const ports = addresses.filter(address => !isFile(address)).map(readPort)
  const files = readFiles(socket, addresses)
  const streams = readStreams(service)
  const most = socket.whole('MaxConnections')
  const mostPerSource = socket.whole('MaxConnectionsPerSource')
  return {
    ports,
    socketActivation: ports.some(({ protocol }) => protocol === 'udp') ? 'all' : true,
    ...(Object.keys(files).length === 0 ? {} : { socketFiles: files }),
    ...(startsTemplate(socket)
      ? {
          startsForEachConnection: true,
          ...(most === null || most === CONNECTIONS_MAX ? {} : { connectionsMax: most }),
          ...(mostPerSource ? { connectionsMaxPerSource: mostPerSource } : {}),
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

/** Output goes where input comes from, and errors go where output goes, unless the unit has another place for them. */
const readStreams = (service: Section): readonly SocketStream[] => {
  const isSocket = (name: string, usual: boolean): boolean => {
    const text = service.text(name)
    return text === null || text === 'inherit' ? usual : text === 'socket'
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
      message: `${field}=${text} is neither a file nor a port nor an address with one`,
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

/** Lines of the service. */
export const writeStreams = ({
  socketStreams = [],
  socketActivation,
  startsForEachConnection,
  blockingSockets,
}: ContainerSpec): Readonly<Record<string, readonly string[]>> => {
  const isNonBlocking = socketActivation && !startsForEachConnection && !blockingSockets
  const of = (stream: SocketStream, usual: boolean): readonly string[] => {
    const isSocket = socketStreams.includes(stream)
    return isSocket === usual ? [] : [isSocket ? 'socket' : stream === 'stdin' ? 'null' : 'journal']
  }
  return {
    NonBlocking: isNonBlocking ? ['yes'] : [],
    StandardInput: of('stdin', false),
    StandardOutput: of('stdout', socketStreams.includes('stdin')),
    StandardError: of('stderr', socketStreams.includes('stdout')),
  }
}
