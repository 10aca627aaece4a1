/** Mesos messages in JSON form: validates them against the schema, and fills in defaults for outgoing ones. Pure. */

import { wrongType } from '../../../api/manifests/document-reader.ts'
import { isMap, isUnset, type Json, type JsonMap } from '../../../api/manifests/json.ts'
import { formatValue } from '../../../api/manifests/quantities.ts'
import { type Failure, invalidField } from '../../../diagnostics/errors.ts'
import type { Field, Message, ValueType } from './schema.ts'

/** The nesting limit, the same as in protobuf libraries. Only `ContainerID` is recursive. */
export const DEPTH_MAX = 100

export const tooDeep = (path: string): Failure =>
  invalidField(path.slice(0, 60), `the message has more than ${DEPTH_MAX} levels`)

/** Called for each field that is dropped because the schema lacks the field or its enum value. */
export type OnUnknown = (path: string, name: string) => void

type Walk = { readonly path?: string; readonly depth?: number; readonly onUnknown?: OnUnknown | undefined }
type Context = Pick<Walk, 'onUnknown'> & { readonly depth: number }

/**
 * Validates and normalizes a message. Drops nulls, empty lists and maps, unknown fields and unknown enum values. Throws
 * E_INVALID.
 */
export const checkMessage = (
  schema: Message,
  message: JsonMap,
  { path = '', depth = 0, onUnknown }: Walk = {},
): JsonMap => {
  if (depth > DEPTH_MAX) throw tooDeep(path)
  if (onUnknown !== undefined)
    for (const [name, value] of Object.entries(message))
      if (!isUnset(value) && !schema.fields.some(field => field.name === name))
        onUnknown(joinPath(path, name), name)
  const checked: Record<string, Json> = {}
  for (const field of schema.fields) {
    const given = message[field.name] ?? null
    if (given === null && field.form !== 'required') continue
    const fieldPath = joinPath(path, field.name)
    const value = given === null ? null : checkField(field, given, fieldPath, { depth, onUnknown })
    if (value !== null) checked[field.name] = value
    else if (field.form === 'required') throw missing(field, given, fieldPath)
  }
  return checked
}

const joinPath = (path: string, name: string): string => (path === '' ? name : `${path}.${name}`)

const missing = ({ value }: Field, given: Json, path: string): Failure =>
  given !== null && value.type === 'enum'
    ? wrongType(path, `one of ${[...value.numbers.keys()].join(', ')}`, given)
    : invalidField(path, `the required field ${path} is missing`)

const checkField = ({ form, value: type }: Field, value: Json, path: string, context: Context): Json => {
  if (form === 'list') {
    if (!Array.isArray(value)) throw wrongType(path, 'a list', value)
    const items = value
      .map((item: Json, at) => (item === null ? null : checkValue(type, item, `${path}[${at}]`, context)))
      .filter(item => item !== null)
    return items.length === 0 ? null : items
  }
  if (form !== 'map') return checkValue(type, value, path, context)
  if (!isMap(value)) throw wrongType(path, 'a map', value)
  const entries = Object.entries(value).flatMap(([key, item]): readonly [string, Json][] => {
    const checked = item === null ? null : checkValue(type, item, `${path}.${key}`, context)
    return checked === null ? [] : [[key, checked]]
  })
  return entries.length === 0 ? null : Object.fromEntries(entries)
}

/** Returns the normalized value, or null to drop it. */
const checkValue = (type: ValueType, value: Json, path: string, context: Context): Json => {
  switch (type.type) {
    case 'message':
      if (!isMap(value)) throw wrongType(path, 'a map', value)
      return checkMessage(type, value, { ...context, path, depth: context.depth + 1 })
    case 'string':
      if (typeof value !== 'string') throw wrongType(path, 'a string', value)
      return value
    case 'bool':
      if (typeof value !== 'boolean') throw wrongType(path, 'true or false', value)
      return value
    case 'enum':
      if (typeof value !== 'string') throw wrongType(path, 'a name', value)
      if (type.numbers.has(value)) return value
      context.onUnknown?.(`${path} = ${formatValue(value)}`, path.slice(path.lastIndexOf('.') + 1))
      return null
    case 'bytes':
      if (typeof value !== 'string' || /[^A-Za-z0-9+/=\s]/.test(value)) throw wrongType(path, 'base64', value)
      return Buffer.from(value, 'base64').toString('base64')
    case 'double':
      // JSON cannot represent infinity as a number, so stored documents use the same string as Mesos.
      if (type.mayBeInfinite && (value === 'Infinity' || value === Number.POSITIVE_INFINITY))
        return 'Infinity'
      return parseNumber(value, path)
    case 'integer': {
      const integer = Math.trunc(parseNumber(value, path))
      if (integer < type.min || integer > type.max)
        throw wrongType(path, `a number from ${type.min} to ${type.max}`, value)
      // Clients send the largest 64-bit integer to mean "no limit". As a double it rounds up out of range, so use the
      // next smaller double.
      return integer >= 2 ** 63 && integer === type.max ? integer * (1 - Number.EPSILON / 2) : integer
    }
  }
}

const parseNumber = (value: Json, path: string): number => {
  const isNumber = typeof value === 'string' ? /^-?\d+(\.\d+)?$/.test(value) : typeof value === 'number'
  if (!isNumber || !Number.isFinite(Number(value))) throw wrongType(path, 'a number', value)
  return Number(value)
}

/** Fills in the default of each unset field, as Mesos does in JSON output. */
export const withDefaults = (schema: Message, message: JsonMap): JsonMap => {
  const filled: Record<string, Json> = {}
  for (const { name, value, form, fallback } of schema.fields) {
    const given = message[name] ?? fallback
    if (given === null) continue
    if (value.type !== 'message') filled[name] = given
    else if (form === 'list')
      filled[name] = (given as readonly JsonMap[]).map(item => withDefaults(value, item))
    else if (form !== 'map') filled[name] = withDefaults(value, given as JsonMap)
    else
      filled[name] = Object.fromEntries(
        Object.entries(given as JsonMap).map(([key, item]) => [key, withDefaults(value, item as JsonMap)]),
      )
  }
  return filled
}
