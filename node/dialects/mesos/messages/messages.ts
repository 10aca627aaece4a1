/** Encodes and decodes the messages of Mesos' v1 HTTP API, as JSON or protobuf. */
import { classifyUnknown, reviewSettings, type UnsupportedSetting } from '../../../../scheduler/index.ts'
import { assertEnforceable } from '../../../api/manifests/fields.ts'
import { isMap, type Json, type JsonMap } from '../../../api/manifests/json.ts'
import { findExcess, findJsonExcess } from '../../../api/requests/body-limits.ts'
import { hasCode, invalid, messageOf } from '../../../diagnostics/errors.ts'
import { checkMessage, DEPTH_MAX, type OnUnknown, withDefaults } from './json.ts'
import { checkListLengths, exceedsLimit } from './limits.ts'
import { decodeMessage, encodeMessage } from './protobuf.ts'
import { messageNamed } from './schema.ts'

export type MessageType =
  | 'scheduler.Call'
  | 'scheduler.Event'
  | 'executor.Call'
  | 'executor.Event'
  | 'master.Call'
  | 'master.Response'
  | 'master.Event'

/** The Mesos version reported to clients. */
export const MESOS_VERSION = '1.11.0'

/** Limits on the unknown-field warnings of one call: their number, and the length of each path. */
const [UNKNOWN_FIELDS_MAX, PATH_LENGTH_MAX] = [10, 200]

const JSON_TYPE = 'application/json'
const PROTOBUF_TYPE = 'application/x-protobuf'

/**
 * Decodes and validates a body into plain JSON with Mesos' field names. Drops nulls, empty lists and maps, unknown
 * fields and unknown enum values, and does not fill in defaults. Throws E_INVALID with the field's name. The content
 * type defaults to JSON.
 */
export const readMessage = (
  type: MessageType,
  body: Uint8Array,
  contentType: string | undefined,
  onUnknown?: OnUnknown,
): JsonMap => {
  const message = checkMessage(messageNamed(type), decodeBody(type, body, contentType), { onUnknown })
  checkListLengths(message)
  return message
}

/**
 * Decodes a scheduler call. Mesos ignores unknown fields; Tutti warns about them, and rejects those whose name suggests
 * a security setting.
 */
export const readSchedulerCall = (
  body: Uint8Array,
  contentType: string | undefined,
): { readonly call: JsonMap; readonly warnings: readonly string[] } => {
  const unknown: [string, UnsupportedSetting][] = []
  const call = readMessage('scheduler.Call', body, contentType, (path, name) => {
    const setting = classifyUnknown(name)
    if (unknown.length < UNKNOWN_FIELDS_MAX || 'refused' in setting)
      unknown.push([path.slice(0, PATH_LENGTH_MAX), setting])
  })
  const review = reviewSettings(unknown)
  assertEnforceable(review)
  return { call, warnings: review.warnings }
}

const decodeBody = (type: MessageType, body: Uint8Array, contentType = JSON_TYPE): JsonMap => {
  const mediaType = contentType.split(';')[0]!.trim().toLowerCase()
  if (mediaType === PROTOBUF_TYPE)
    return tryParse(type, 'protobuf', () => decodeMessage(messageNamed(type), body))
  if (mediaType !== JSON_TYPE)
    throw invalid({
      message: `a ${type} cannot have the content type "${mediaType}"`,
      try: `send it as ${JSON_TYPE} or ${PROTOBUF_TYPE}`,
    })
  const message = tryParse(type, 'JSON', () => parseJson(new TextDecoder().decode(body)))
  if (!isMap(message)) throw invalid(`the body must be a ${type}, as a JSON object`)
  return message
}

/** Parses JSON. Throws E_INVALID if the size or depth limits are exceeded, and SyntaxError if it is malformed. */
export const parseJson = (text: string): Json => {
  const reject = (excess: string | null): void => {
    if (excess !== null) throw exceedsLimit(excess)
  }
  reject(findJsonExcess(text, DEPTH_MAX))
  const value = JSON.parse(text) as Json
  reject(findExcess(value, DEPTH_MAX))
  return value
}

const tryParse = <Value>(type: MessageType, form: string, parse: () => Value): Value => {
  try {
    return parse()
  } catch (thrown) {
    if (hasCode(thrown, 'E_INVALID')) throw thrown
    throw invalid({ message: `the body is not a ${type} in ${form}`, why: messageOf(thrown), cause: thrown })
  }
}

/**
 * Encodes a message as JSON or protobuf, according to the `Accept` header. As in Mesos, JSON includes the defaults of
 * unset fields. JSON is ASCII only, because a known client counts characters instead of bytes. Throws an Error if a
 * required field is missing, since clients would fail on the message.
 */
export const writeMessage = (type: MessageType, message: JsonMap, accept: string | undefined): Uint8Array => {
  const schema = messageNamed(type)
  const checked = validateOutput(type, message)
  if (contentTypeOf(accept) === PROTOBUF_TYPE) return encodeMessage(schema, checked)
  const text = JSON.stringify(withDefaults(schema, checked))
  return Buffer.from(text.replace(/[^\0-\x7f]/g, escaped), 'latin1')
}

/** Validates an outgoing message. A failure is a bug in Tutti, so it throws a plain Error instead of E_INVALID. */
const validateOutput = (type: MessageType, message: JsonMap): JsonMap => {
  try {
    return checkMessage(messageNamed(type), message)
  } catch (thrown) {
    throw new Error(`wrong ${type} to send: ${messageOf(thrown)}`, { cause: thrown })
  }
}

const escaped = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`

/** Negotiates the content type as Mesos does: protobuf only if the client does not accept JSON. */
export const contentTypeOf = (accept: string | undefined): 'application/json' | 'application/x-protobuf' => {
  const types = (accept ?? JSON_TYPE).split(',').map(type => type.split(';')[0]!.trim().toLowerCase())
  const acceptsJson = types.some(type => type === JSON_TYPE || type === 'application/*' || type === '*/*')
  return !acceptsJson && types.includes(PROTOBUF_TYPE) ? PROTOBUF_TYPE : JSON_TYPE
}

/** Returns the field named after the call's type, such as `accept` for ACCEPT. Throws E_INVALID if it is missing. */
export const requireCallBody = (call: JsonMap): JsonMap => {
  const name = String(call.type).toLowerCase()
  const body = call[name]
  if (isMap(body)) return body
  throw invalid(`the call ${call.type} needs the field ${name}`)
}

/** Frames a message as RecordIO: its length in decimal digits, a line feed, and its bytes. */
export const recordOf = (message: Uint8Array): Uint8Array =>
  Buffer.concat([Buffer.from(`${message.length}\n`), message])

/**
 * The response to calls without a result. The keep-alive is long, because known clients reuse the connection hours
 * later, and fail if it was closed.
 */
export const ACCEPTED = { status: 202, headers: { 'keep-alive': 'timeout=604800' }, body: '' } as const
