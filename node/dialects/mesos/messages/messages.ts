/** The messages of Mesos' v1 HTTP API, as JSON and as protobuf. */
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

/** What clients know of it. */
export const MESOS_VERSION = '1.11.0'

/** For the warnings about one call. */
const [UNKNOWN_FIELDS_MAX, PATH_LENGTH_MAX] = [10, 200]

const JSON_TYPE = 'application/json'
const PROTOBUF_TYPE = 'application/x-protobuf'

/**
 * The message as plain JSON, with the field names of Mesos. Leaves out nulls, empty lists and maps, unknown fields and unknown names of
 * enums. Defaults are not filled in. Throws E_INVALID with the field's name. Without a content type the body is JSON.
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

/** Mesos ignores what it does not know. Here that gets a warning, or is rejected if its name suggests a protection. */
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
    return parsed(type, 'protobuf', () => decodeMessage(messageNamed(type), body))
  if (mediaType !== JSON_TYPE)
    throw invalid({
      message: `a ${type} cannot have the content type "${mediaType}"`,
      try: `send it as ${JSON_TYPE} or ${PROTOBUF_TYPE}`,
    })
  const message = parsed(type, 'JSON', () => parseJson(new TextDecoder().decode(body)))
  if (!isMap(message)) throw invalid(`the body must be a ${type}, as a JSON object`)
  return message
}

/** Throws E_INVALID above the limits, and a SyntaxError. */
export const parseJson = (text: string): Json => {
  const refuse = (excess: string | null): void => {
    if (excess !== null) throw exceedsLimit(excess)
  }
  refuse(findJsonExcess(text, DEPTH_MAX))
  const value = JSON.parse(text) as Json
  refuse(findExcess(value, DEPTH_MAX))
  return value
}

const parsed = <Value>(type: MessageType, form: string, parse: () => Value): Value => {
  try {
    return parse()
  } catch (thrown) {
    if (hasCode(thrown, 'E_INVALID')) throw thrown
    throw invalid({ message: `the body is no ${type} in ${form}`, why: messageOf(thrown), cause: thrown })
  }
}

/**
 * JSON or protobuf, as `accept` asks for. JSON has the defaults of fields that are not set, as from Mesos. It is ASCII only, because a
 * known client counts characters in place of bytes. Throws an Error if a required field is missing, because clients would fail.
 */
export const writeMessage = (type: MessageType, message: JsonMap, accept: string | undefined): Uint8Array => {
  const schema = messageNamed(type)
  const checked = checkedOutput(type, message)
  if (contentTypeOf(accept) === PROTOBUF_TYPE) return encodeMessage(schema, checked)
  const text = JSON.stringify(withDefaults(schema, checked))
  return Buffer.from(text.replace(/[^\0-\x7f]/g, escaped), 'latin1')
}

/** A wrong message of our own is no fault of the client. */
const checkedOutput = (type: MessageType, message: JsonMap): JsonMap => {
  try {
    return checkMessage(messageNamed(type), message)
  } catch (thrown) {
    throw new Error(`wrong ${type} to send: ${messageOf(thrown)}`, { cause: thrown })
  }
}

const escaped = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`

/** As Mesos: protobuf only for clients that take no JSON. */
export const contentTypeOf = (accept: string | undefined): 'application/json' | 'application/x-protobuf' => {
  const types = (accept ?? JSON_TYPE).split(',').map(type => type.split(';')[0]!.trim().toLowerCase())
  const takesJson = types.some(type => type === JSON_TYPE || type === 'application/*' || type === '*/*')
  return !takesJson && types.includes(PROTOBUF_TYPE) ? PROTOBUF_TYPE : JSON_TYPE
}

/** The part of a call that is named like its type. Throws E_INVALID if it is missing. */
export const requireCallBody = (call: JsonMap): JsonMap => {
  const name = String(call.type).toLowerCase()
  const body = call[name]
  if (isMap(body)) return body
  throw invalid(`the call ${call.type} needs the field ${name}`)
}

/** RecordIO: the length in decimal digits, a line feed, and the bytes. */
export const recordOf = (message: Uint8Array): Uint8Array =>
  Buffer.concat([Buffer.from(`${message.length}\n`), message])

/** For calls without a result. Known clients keep the connection for the next call, even hours later, and fail when it is closed. */
export const ACCEPTED = { status: 202, headers: { 'keep-alive': 'timeout=604800' }, body: '' } as const
