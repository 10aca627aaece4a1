/** Messages of Mesos as JSON: checks what a client has sent, and adds the defaults to what it gets. Pure. */

import { wrongType } from '../../../api/manifests/document-reader.ts'
import { isMap, isUnset, type Json, type JsonMap } from '../../../api/manifests/json.ts'
import { formatValue } from '../../../api/manifests/quantities.ts'
import { type Failure, invalidField } from '../../../diagnostics/errors.ts'
import type { Field, Message, ValueType } from './schema.ts'

/** As in the libraries for protobuf. Only the ids of nested containers have any depth. */
export const DEPTH_MAX = 100

export const tooDeep = (path: string): Failure =>
  invalidField(path.slice(0, 60), `the message has more than ${DEPTH_MAX} levels`)

/** Called for each field that is left out because the schema lacks it, or lacks the name of its enum value. */
export type OnUnknown = (path: string, name: string) => void

type Walk = { readonly path?: string; readonly depth?: number; readonly onUnknown?: OnUnknown | undefined }
type Inside = Pick<Walk, 'onUnknown'> & { readonly depth: number }

/** The message with values of the right type. Leaves out nulls, empty lists and maps, unknown fields and unknown names of enums. */
export const checkMessage = (
  schema: Message,
  message: JsonMap,
  { path = '', depth = 0, onUnknown }: Walk = {},
): JsonMap => {
  if (depth > DEPTH_MAX) throw tooDeep(path)
  if (onUnknown !== undefined)
    for (const [name, value] of Object.entries(message))
      if (!isUnset(value) && !schema.fields.some(field => field.name === name))
        onUnknown(below(path, name), name)
  const checked: Record<string, Json> = {}
  for (const field of schema.fields) {
    const given = message[field.name] ?? null
    if (given === null && field.form !== 'required') continue
    const place = below(path, field.name)
    const value = given === null ? null : checkField(field, given, place, { depth, onUnknown })
    if (value !== null) checked[field.name] = value
    else if (field.form === 'required') throw missing(field, given, place)
  }
  return checked
}

const below = (path: string, name: string): string => (path === '' ? name : `${path}.${name}`)

const missing = ({ value }: Field, given: Json, place: string): Failure =>
  given !== null && value.type === 'enum'
    ? wrongType(place, `one of ${[...value.numbers.keys()].join(', ')}`, given)
    : invalidField(place, `the required field ${place} is missing`)

const checkField = ({ form, value: type }: Field, value: Json, place: string, inside: Inside): Json => {
  if (form === 'list') {
    if (!Array.isArray(value)) throw wrongType(place, 'a list', value)
    const items = value
      .map((item: Json, at) => (item === null ? null : checkValue(type, item, `${place}[${at}]`, inside)))
      .filter(item => item !== null)
    return items.length === 0 ? null : items
  }
  if (form !== 'map') return checkValue(type, value, place, inside)
  if (!isMap(value)) throw wrongType(place, 'a map', value)
  const entries = Object.entries(value).flatMap(([key, item]): readonly [string, Json][] => {
    const checked = item === null ? null : checkValue(type, item, `${place}.${key}`, inside)
    return checked === null ? [] : [[key, checked]]
  })
  return entries.length === 0 ? null : Object.fromEntries(entries)
}

/** Null: the value is left out. */
const checkValue = (type: ValueType, value: Json, place: string, inside: Inside): Json => {
  switch (type.type) {
    case 'message':
      if (!isMap(value)) throw wrongType(place, 'a map', value)
      return checkMessage(type, value, { path: place, depth: inside.depth + 1, onUnknown: inside.onUnknown })
    case 'string':
      if (typeof value !== 'string') throw wrongType(place, 'text', value)
      return value
    case 'bool':
      if (typeof value !== 'boolean') throw wrongType(place, 'true or false', value)
      return value
    case 'enum':
      if (typeof value !== 'string') throw wrongType(place, 'a name', value)
      if (type.numbers.has(value)) return value
      inside.onUnknown?.(`${place} = ${formatValue(value)}`, place.slice(place.lastIndexOf('.') + 1))
      return null
    case 'bytes':
      if (typeof value !== 'string' || /[^A-Za-z0-9+/=\s]/.test(value))
        throw wrongType(place, 'base64', value)
      return Buffer.from(value, 'base64').toString('base64')
    case 'double':
      // JSON has no number for infinity, so documents keep the text that Mesos uses.
      if (type.mayBeInfinite && (value === 'Infinity' || value === Number.POSITIVE_INFINITY))
        return 'Infinity'
      return numberOf(value, place)
    case 'whole': {
      const whole = Math.trunc(numberOf(value, place))
      if (whole < type.min || whole > type.max)
        throw wrongType(place, `a number from ${type.min} to ${type.max}`, value)
      // Clients send the largest number of 64 bits for "no limit". It gets rounded up to one too many: take the next smaller one.
      return whole >= 2 ** 63 && whole === type.max ? whole * (1 - Number.EPSILON / 2) : whole
    }
  }
}

const numberOf = (value: Json, place: string): number => {
  const isNumber = typeof value === 'string' ? /^-?\d+(\.\d+)?$/.test(value) : typeof value === 'number'
  if (!isNumber || !Number.isFinite(Number(value))) throw wrongType(place, 'a number', value)
  return Number(value)
}

/** Mesos sends the default of a field that is not set. */
export const withDefaults = (schema: Message, message: JsonMap): JsonMap => {
  const filled: Record<string, Json> = {}
  for (const { name, value, form, usual } of schema.fields) {
    const given = message[name] ?? usual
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
