/**
 * Dynamic DNS updates (RFC 2136) of one TXT record, signed with TSIG (RFC 8945), over TCP. The messages are encoded by
 * hand, because the package dns-packet supports neither TSIG nor the class NONE.
 */
import { createHmac, randomInt, timingSafeEqual } from 'node:crypto'
import { connect } from 'node:net'
import { codeOf, transientError } from '../order-error.ts'
import type { Rfc2136, TxtRecord } from './providers.ts'

const TYPE = { soa: 6, txt: 16, tsig: 250 }
const CLASS = { internet: 1, none: 254, any: 255 }
const OPCODE_UPDATE = 5 << 11
const HEADER_BYTES = 12
/** The TTL is short, so that the ACME server's resolvers do not still cache the record at the next attempt. */
const TTL_SECONDS = 60
/** The allowed clock skew (RFC 8945 §10). */
const FUDGE_SECONDS = 300

/** Response codes (RFC 2136 §2.2) and TSIG errors (RFC 8945 §3). */
const ERRORS: Readonly<Record<number, string>> = {
  1: 'FORMERR',
  2: 'SERVFAIL',
  4: 'NOTIMP (it does not support dynamic updates)',
  5: 'REFUSED (its policy does not let the key change this record)',
  9: 'NOTAUTH (it is not the primary of the zone, or the key may not change it)',
  10: 'NOTZONE',
  16: 'BADSIG (check tsig-secret)',
  17: 'BADKEY (check tsig-key and tsig-algorithm, and that the key may change this record)',
  18: 'BADTIME (its clock differs from that of the node)',
}

const unsigned = (bytes: number, value: number): Buffer => {
  const buffer = Buffer.alloc(bytes)
  buffer.writeUIntBE(value, 0, bytes)
  return buffer
}
const shorts = (...values: readonly number[]): Buffer =>
  Buffer.concat(values.map(value => unsigned(2, value)))
const withLength = (bytes: number, content: Buffer): Buffer =>
  Buffer.concat([unsigned(bytes, content.length), content])
const encodeName = (name: string): Buffer =>
  Buffer.concat([...name.split('.'), ''].map(label => withLength(1, Buffer.from(label))))
const encodeRecord = (name: string, type: number, recordClass: number, ttl: number, data: Buffer): Buffer =>
  Buffer.concat([encodeName(name), shorts(type, recordClass), unsigned(4, ttl), withLength(2, data)])

type Update = {
  readonly action: 'add' | 'remove'
  readonly record: TxtRecord
  readonly nowMs: number
  readonly signal: AbortSignal
}

/** Adds or removes one value, and leaves the record's other values unchanged. Throws OrderError. */
export const sendUpdate = async (
  server: Rfc2136,
  { action, record, nowMs, signal }: Update,
): Promise<void> => {
  const id = randomInt(0x10000)
  const [recordClass, ttl] = action === 'add' ? [CLASS.internet, TTL_SECONDS] : [CLASS.none, 0]
  const header = (additionals: number): Buffer => shorts(id, OPCODE_UPDATE, 1, 0, 1, additionals)
  const sections = Buffer.concat([
    encodeName(record.zone),
    shorts(TYPE.soa, CLASS.internet),
    encodeRecord(record.name, TYPE.txt, recordClass, ttl, withLength(1, Buffer.from(record.value))),
  ])
  const timers = Buffer.concat([unsigned(6, Math.floor(nowMs / 1_000)), shorts(FUDGE_SECONDS)])
  const trailer = shorts(0, 0)
  const mac = computeMac(server, [header(0), sections], timers, trailer)
  const tsig = Buffer.concat([encodeName(server.algorithm), timers, withLength(2, mac), shorts(id), trailer])
  const request = Buffer.concat([
    header(1),
    sections,
    encodeRecord(server.keyName, TYPE.tsig, CLASS.any, 0, tsig),
  ])

  const response = await exchange(server, request, signal).catch(thrown => {
    throw transientError(`the DNS update of ${record.name} failed: ${codeOf(thrown)}`)
  })
  const problem = checkResponse(server, response, mac)
  if (problem !== null)
    throw transientError(`the name server answered the update of ${record.name} with ${problem}`)
}

/** Computes the TSIG MAC (RFC 8945 §4.3). `trailer` holds the TSIG fields Error, Other Len and Other Data. */
const computeMac = (
  { algorithm, secret, keyName }: Rfc2136,
  message: readonly Buffer[],
  timers: Buffer,
  trailer: Buffer,
): Buffer => {
  const variables = [
    encodeName(keyName),
    shorts(CLASS.any),
    unsigned(4, 0),
    encodeName(algorithm),
    timers,
    trailer,
  ]
  return createHmac(algorithm.slice('hmac-'.length), secret)
    .update(Buffer.concat([...message, ...variables]))
    .digest()
}

const exchange = async ({ host, port }: Rfc2136, request: Buffer, signal: AbortSignal): Promise<Buffer> => {
  const socket = connect({ host, port, signal })
  socket.write(withLength(2, request))
  let received = Buffer.alloc(0)
  for await (const chunk of socket as AsyncIterable<Buffer>) {
    received = Buffer.concat([received, chunk])
    const end = received.length < 2 ? Number.POSITIVE_INFINITY : 2 + received.readUInt16BE(0)
    if (received.length >= end) return received.subarray(2, end)
  }
  throw new Error('the name server closed the connection')
}

/**
 * Returns the error, or null for a correctly signed success. The response's MAC covers the request's MAC, which
 * prevents replays.
 */
const checkResponse = (server: Rfc2136, response: Buffer, requestMac: Buffer): string | null => {
  try {
    const tsig = findTsig(response)
    const code = tsig?.trailer.readUInt16BE(0) || response.readUInt16BE(2) & 0xf
    if (code !== 0) return ERRORS[code] ?? `the error ${code}`
    if (tsig === null) return 'an unsigned response'
    const signed = Buffer.from(response.subarray(0, tsig.start))
    signed.writeUInt16BE(tsig.originalId, 0)
    signed.writeUInt16BE(response.readUInt16BE(10) - 1, 10)
    const mac = computeMac(server, [withLength(2, requestMac), signed], tsig.timers, tsig.trailer)
    return mac.length === tsig.mac.length && timingSafeEqual(mac, tsig.mac) ? null : 'a wrong signature'
  } catch {
    // The parser read beyond the end of the message.
    return 'a malformed response'
  }
}

type Tsig = {
  /** The offset of the record in the message. */
  readonly start: number
  readonly timers: Buffer
  readonly mac: Buffer
  readonly originalId: number
  readonly trailer: Buffer
}

/** Parses the last record of the message. Returns null if it is not a TSIG record. */
const findTsig = (message: Buffer): Tsig | null => {
  const count = (section: number): number => message.readUInt16BE(4 + 2 * section)
  if (count(3) === 0) return null
  let start = HEADER_BYTES
  for (let left = count(0); left > 0; left--) start = skipName(message, start) + 4
  for (let left = count(1) + count(2) + count(3) - 1; left > 0; left--) {
    const lengthAt = skipName(message, start) + 8
    start = lengthAt + 2 + message.readUInt16BE(lengthAt)
  }
  const typeAt = skipName(message, start)
  if (message.readUInt16BE(typeAt) !== TYPE.tsig) return null
  const timersAt = skipName(message, typeAt + 10)
  const macEnd = timersAt + 10 + message.readUInt16BE(timersAt + 8)
  return {
    start,
    timers: message.subarray(timersAt, timersAt + 8),
    mac: message.subarray(timersAt + 10, macEnd),
    originalId: message.readUInt16BE(macEnd),
    trailer: message.subarray(macEnd + 2),
  }
}

/** Returns the offset after a name, which ends with an empty label or a compression pointer (RFC 1035 §4.1.4). */
const skipName = (message: Buffer, start: number): number => {
  for (let at = start; ; ) {
    const length = message.readUInt8(at)
    if (length === 0) return at + 1
    if (length >= 0xc0) return at + 2
    at += 1 + length
  }
}
