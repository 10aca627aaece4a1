/** Parses DNS queries and encodes responses in wire format (RFC 1035, RFC 6891). */
import packet from 'dns-packet'
import type { DnsQuery, DnsRecord } from './answer.ts'

export type Query = {
  readonly bytes: Buffer
  readonly question: DnsQuery
  /**
   * The offset in `bytes` at which the question section ends. Responses copy that section byte for byte, because some
   * clients compare its case.
   */
  readonly questionEnd: number
  /** The largest UDP response that the client accepts, in bytes. */
  readonly sizeMax: number
  /** Whether the query uses EDNS. The response then has an OPT record too. */
  readonly hasOptions: boolean
}

export const RCODE = { fine: 0, malformed: 1, failed: 2, unknown: 3, notDone: 4, refused: 5 } as const

const RECORD_TYPES: ReadonlySet<string> = new Set(['A', 'AAAA', 'CNAME', 'PTR', 'SRV'])
const HEADER_SIZE = 12
const RCODE_MASK = 15
const FLAG = {
  response: 0x8000,
  operation: 0x7800,
  authoritative: 0x400,
  truncated: 0x200,
  recursion: 0x100,
  served: 0x80,
}
/** Zone transfers, which are refused. */
const TRANSFERS: ReadonlySet<string> = new Set(['AXFR', 'IXFR'])
/** The UDP size limit without EDNS. */
const SIZE_DEFAULT = 512
/** Larger datagrams are fragmented on some paths, and the fragments get lost (RFC 9715). */
const SIZE_MAX = 1_232
/** The size limit of a message over TCP. */
export const STREAM_SIZE_MAX = 65_535
/** How long clients cache a negative response, in seconds. */
const NEGATIVE_TTL = 5
/** A compression pointer to the name in the question section. */
const SAME_NAME = Buffer.of(0xc0, HEADER_SIZE)

/**
 * Parses a query. Returns a Buffer with the error response if the query is invalid or unsupported. Returns null if the
 * message must be ignored, because it is too short or is itself a response.
 */
export const readQuery = (bytes: Buffer): Query | Buffer | null => {
  if (bytes.length < HEADER_SIZE) return null
  const flags = bytes.readUInt16BE(2)
  if (flags & FLAG.response) return null
  if (flags & FLAG.operation) return encodeError(bytes, HEADER_SIZE, RCODE.notDone)
  if (bytes.readUInt16BE(4) !== 1) return encodeError(bytes, HEADER_SIZE, RCODE.malformed)
  try {
    const question = packet.question.decode(bytes, HEADER_SIZE)
    const questionEnd = HEADER_SIZE + packet.question.decode.bytes
    if (question.class !== 'IN' || TRANSFERS.has(question.type))
      return encodeError(bytes, questionEnd, RCODE.refused)
    const size = readEdnsSize(bytes, questionEnd)
    const sizeMax = Math.min(SIZE_MAX, Math.max(SIZE_DEFAULT, size ?? 0))
    return { bytes, question, questionEnd, sizeMax, hasOptions: size !== null }
  } catch {
    return encodeError(bytes, HEADER_SIZE, RCODE.malformed)
  }
}

/** Returns the UDP payload size from the query's EDNS record, or null if the query has none. */
const readEdnsSize = (bytes: Buffer, offset: number): number | null => {
  const others = bytes.readUInt32BE(6)
  if (others !== 0 || bytes.readUInt16BE(10) === 0) return null
  const { type, udpPayloadSize = 0 } = packet.answer.decode(bytes, offset)
  return type === 'OPT' ? udpPayloadSize : null
}

/**
 * Builds a response without records from the query's bytes before `end`: the header, and the question section if it
 * could be parsed.
 */
const encodeError = (bytes: Buffer, end: number, result: number): Buffer => {
  const reply = Buffer.from(bytes.subarray(0, end))
  const flags = bytes.readUInt16BE(2)
  reply.writeUInt16BE(FLAG.response | (flags & (FLAG.operation | FLAG.recursion)) | FLAG.served | result, 2)
  reply.writeUInt16BE(end > HEADER_SIZE ? 1 : 0, 4)
  reply.fill(0, 6, HEADER_SIZE)
  return reply
}

export const writeError = ({ bytes, questionEnd }: Query, result: number): Buffer =>
  encodeError(bytes, questionEnd, result)

/** Encodes a new query, which is used to resolve a CNAME target upstream. */
export const writeQuery = (name: string, type: string): Buffer =>
  packet.encode({ type: 'query', id: 0, flags: FLAG.recursion, questions: [{ name, type }] })

export const resultOf = (response: Buffer): number => response.readUInt16BE(2) & RCODE_MASK

/**
 * Checks that a response matches the query's ID and question, because any host can send packets to the query's socket.
 */
export const isResponseTo = (query: Buffer, response: Buffer): boolean => {
  if (response.length < HEADER_SIZE || response.readUInt16BE(0) !== query.readUInt16BE(0)) return false
  if ((response.readUInt16BE(2) & FLAG.response) === 0) return false
  try {
    const [one, other] = [query, response].map(bytes => packet.question.decode(bytes, HEADER_SIZE))
    return one?.type === other?.type && one?.name.toLowerCase() === other?.name.toLowerCase()
  } catch {
    return false
  }
}

/** Adds the two-byte length prefix that messages have over TCP. */
export const asStream = (message: Buffer): Buffer => {
  const size = Buffer.alloc(2)
  size.writeUInt16BE(message.length)
  return Buffer.concat([size, message])
}

/** Returns the first length-prefixed message of a TCP stream, or null if the message is still incomplete. */
export const messageIn = (stream: Buffer): Buffer | null => {
  const end = stream.length < 2 ? Number.POSITIVE_INFINITY : 2 + stream.readUInt16BE(0)
  return stream.length < end ? null : stream.subarray(2, end)
}

/** Parses the response of an upstream server. Returns null if it is malformed. */
export const readAnswer = (bytes: Buffer): Omit<Reply, 'isOwn'> | null => {
  try {
    const { answers } = packet.decode(bytes)
    return { result: resultOf(bytes), records: answers.filter(isRecord) }
  } catch {
    return null
  }
}

const isRecord = (entry: { readonly type: string }): entry is DnsRecord => RECORD_TYPES.has(entry.type)

export type Reply = {
  readonly result: number
  readonly records: readonly DnsRecord[]
  /** Whether the response is authoritative, that is, for a cluster name. */
  readonly isOwn: boolean
}

/**
 * Encodes as many records as fit in `sizeMax`. If some are left out, the TC flag makes the client retry over TCP; old
 * clients use the partial response.
 */
export const writeAnswer = (query: Query, { result, records, isOwn }: Reply, sizeMax: number): Buffer => {
  const { question, hasOptions } = query
  const header = writeError(query, result)
  const end = hasOptions ? [packet.answer.encode({ name: '.', type: 'OPT', udpPayloadSize: SIZE_MAX })] : []
  const soa = records.length === 0 && isOwn ? [encodeSoa(question)] : []
  const answers: Buffer[] = []
  let size = [header, ...soa, ...end].reduce((sum, { length }) => sum + length, 0)
  for (const record of records) {
    const bytes = encodeRecord(record, question)
    if (size + bytes.length > sizeMax) break
    size += bytes.length
    answers.push(bytes)
  }
  const flags = (isOwn ? FLAG.authoritative : 0) | (answers.length < records.length ? FLAG.truncated : 0)
  header.writeUInt16BE(header.readUInt16BE(2) | flags, 2)
  header.writeUInt16BE(answers.length, 6)
  header.writeUInt16BE(soa.length, 8)
  header.writeUInt16BE(end.length, 10)
  return Buffer.concat([header, ...answers, ...soa, ...end], size)
}

const encodeRecord = (record: DnsRecord, question: DnsQuery): Buffer => {
  if (record.name !== question.name) return packet.answer.encode(record)
  // Encodes the record with the root name, which is one byte, and replaces that byte with the compression pointer.
  return Buffer.concat([SAME_NAME, packet.answer.encode({ ...record, name: '.' }).subarray(1)])
}

/**
 * The SOA record that sets the negative caching TTL. Its owner must be an ancestor of the queried name (RFC 2308),
 * which the name's last label always is.
 */
const encodeSoa = ({ name }: DnsQuery) =>
  packet.answer.encode({
    name: name.slice(name.lastIndexOf('.') + 1),
    type: 'SOA',
    ttl: NEGATIVE_TTL,
    data: {
      mname: 'ns.tutti',
      rname: 'hostmaster.tutti',
      serial: 1,
      refresh: 7_200,
      retry: 1_800,
      expire: 86_400,
      minimum: NEGATIVE_TTL,
    },
  })
