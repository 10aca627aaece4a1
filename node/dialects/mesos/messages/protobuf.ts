/** Converts Mesos messages between protobuf and their JSON form. Pure. */

import type { Json, JsonMap } from '../../../api/manifests/json.ts'
import { BODY_VALUES_MAX, TOO_MANY_VALUES } from '../../../api/requests/body-limits.ts'
import {
  bytesAt,
  type CountValue,
  createValueCounter,
  decodeVarints,
  messageOf,
  type Part,
  partsOf,
  type WrittenPart,
} from '../../../encoding/protobuf.ts'
import { DEPTH_MAX, tooDeep } from './json.ts'
import { exceedsLimit } from './limits.ts'
import type { Field, Message, ValueType } from './schema.ts'

/** Encodes a message that `checkMessage` has normalized. */
export const encodeMessage = (schema: Message, message: JsonMap): Uint8Array => {
  const parts: WrittenPart[] = []
  for (const { name, number, form, value: type } of schema.fields) {
    const value = message[name]
    if (value === undefined) continue
    if (form === 'list')
      for (const item of value as readonly Json[]) parts.push(encodeValue(number, type, item))
    else if (form !== 'map') parts.push(encodeValue(number, type, value))
    else
      for (const [key, item] of Object.entries(value as JsonMap))
        parts.push({
          field: number,
          value: messageOf([{ field: 1, value: Buffer.from(key) }, encodeValue(2, type, item)]),
        })
  }
  return messageOf(parts)
}

const encodeValue = (field: number, type: ValueType, value: Json): WrittenPart => {
  switch (type.type) {
    case 'message':
      return { field, value: encodeMessage(type, value as JsonMap) }
    case 'string':
      return { field, value: Buffer.from(value as string) }
    case 'bytes':
      return { field, value: Buffer.from(value as string, 'base64') }
    case 'bool':
      return { field, value: value === true ? 1 : 0 }
    case 'enum':
      return { field, value: type.numbers.get(value as string)! }
    case 'double':
      return { field, double: Number(value) }
    case 'integer': {
      const isShort = (value as number) >= 0 && Number.isSafeInteger(value)
      return { field, value: isShort ? (value as number) : BigInt(value as number) }
    }
  }
}

/**
 * Throws an Error for malformed protobuf, and E_INVALID if a limit is exceeded. Does not validate: values may be out of
 * range, and required fields may be missing.
 */
export const decodeMessage = (schema: Message, bytes: Uint8Array): JsonMap => {
  const countValue = createValueCounter(BODY_VALUES_MAX, () => exceedsLimit(TOO_MANY_VALUES))
  return decodeChunks(schema, [bytes], { countValue, depth: 0 })
}

type Progress = { readonly countValue: CountValue; readonly depth: number }

/**
 * Decodes all occurrences of a message field as one message, as protobuf requires. The chunks are not concatenated,
 * because each nesting level would copy the body again.
 */
const decodeChunks = (schema: Message, chunks: readonly Uint8Array[], progress: Progress): JsonMap => {
  if (progress.depth > DEPTH_MAX) throw tooDeep('')
  const parts = Map.groupBy(
    chunks.flatMap(chunk => partsOf(chunk, progress.countValue)),
    ({ field }) => field,
  )
  const message: Record<string, Json> = {}
  for (const field of schema.fields) {
    const found = parts.get(field.number)
    const value = found === undefined ? undefined : decodeField(field, found, progress)
    if (value !== undefined) message[field.name] = value
  }
  return message
}

const decodeField = (
  { form, value: type }: Field,
  parts: readonly Part[],
  progress: Progress,
): Json | undefined => {
  const { countValue } = progress
  if (form === 'list')
    return parts
      .flatMap(({ value }) =>
        isNumeric(type) && typeof value !== 'number' ? decodeVarints(value, countValue) : value,
      )
      .map(value => decodeValue(type, [value], progress))
      .filter(item => item !== undefined)
  const values = parts.map(({ value }) => value)
  if (form !== 'map') return decodeValue(type, values, progress)
  const entries = values.flatMap((value): readonly [string, Json][] => {
    const entry = typeof value === 'number' ? [] : partsOf(value, countValue)
    const item = decodeValue(type, [bytesAt(entry, 2)], progress)
    return item === undefined ? [] : [[bytesAt(entry, 1).toString(), item]]
  })
  return Object.fromEntries(entries)
}

const isNumeric = ({ type }: ValueType): boolean =>
  type !== 'message' && type !== 'string' && type !== 'bytes'

/** Decodes the occurrences of one field. For a scalar, the last occurrence wins. */
const decodeValue = (type: ValueType, values: Part['value'][], progress: Progress): Json | undefined => {
  const matching = values.filter(value => isNumeric(type) === (typeof value === 'number'))
  const last = matching.at(-1)
  if (last === undefined) return undefined
  if (typeof last !== 'number') {
    if (type.type === 'message')
      return decodeChunks(type, matching as Buffer[], { ...progress, depth: progress.depth + 1 })
    return last.toString(type.type === 'bytes' ? 'base64' : 'utf8')
  }
  if (type.type === 'bool') return last !== 0
  if (type.type === 'enum') return type.names.get(last)
  return type.type === 'integer' && type.min === 0 && last < 0 ? last + 2 ** 64 : last
}
