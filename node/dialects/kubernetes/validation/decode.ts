/**
 * Decodes a document against its schema, as kube-apiserver does: checks types, canonicalizes quantities, and drops
 * unknown fields.
 */
import { isMap, type Json, type JsonMap, mapFields, mapItems } from '../../../api/manifests/json.ts'
import { formatValue } from '../../../api/manifests/quantities.ts'
import type { Schema } from '../schema/schema.ts'

const PATTERN = /^([+-]?)(\d*)(?:\.(\d*))?(?:([numkMGTPE]?)|([KMGTPE]i)|[eE]([+-]?\d{1,3}))$/
const DECIMAL = ['n', 'u', 'm', '', 'k', 'M', 'G', 'T', 'P', 'E']
const BINARY = ['', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei']
/** Quantities are computed as integers in nano units. Anything finer is rounded up. */
const DIGITS = 9
const ONE = 10n ** BigInt(DIGITS)
/** BigInt arithmetic on long numbers takes super-linear time. */
const QUANTITY_LENGTH_MAX = 100
const MAX = (2n ** 63n - 1n) * ONE

/**
 * Returns the canonical form of a quantity (`0.5` → `500m`, `1024Mi` → `1Gi`), or null if the value is not a quantity.
 */
export const canonicalQuantity = (value: Json): string | null => {
  const written = typeof value === 'number' ? String(value) : typeof value === 'string' ? value.trim() : ''
  const match = written.length > QUANTITY_LENGTH_MAX ? null : PATTERN.exec(written)
  if (match === null) return null
  const [, sign = '', whole = '', fraction = '', decimal = '', binary, exponent] = match
  if (whole === '' && fraction === '') return null
  const power = exponent === undefined ? 3 * (DECIMAL.indexOf(decimal) - 3) : Number(exponent)
  const factor = binary === undefined ? 1n : 1024n ** BigInt(BINARY.indexOf(binary))
  const digits = BigInt(`${whole}${fraction}`) * factor
  const shift = DIGITS + power - fraction.length
  const exact = shift >= 0 ? digits * 10n ** BigInt(shift) : roundedUp(digits, 10n ** BigInt(-shift))
  const parts = exact > MAX ? MAX : exact
  if (parts === 0n) return '0'
  return `${sign === '-' ? '-' : ''}${binary !== undefined && parts >= 1024n * ONE ? inBinary(parts) : inDecimal(parts, exponent !== undefined)}`
}

const roundedUp = (value: bigint, divisor: bigint): bigint => (value + divisor - 1n) / divisor

/** Divides by `base` as often as that leaves no remainder, at most `timesMax` times. */
const divided = (value: bigint, base: bigint, timesMax: number): readonly [count: bigint, times: number] => {
  let [count, times] = [value, 0]
  for (; count % base === 0n && times < timesMax; times++) count /= base
  return [count, times]
}

const inBinary = (parts: bigint): string => {
  const [count, unit] = divided(roundedUp(parts, ONE), 1024n, BINARY.length - 1)
  return `${count}${BINARY[unit]}`
}

const inDecimal = (parts: bigint, hasExponent: boolean): string => {
  const [count, unit] = divided(parts, 1000n, DECIMAL.length - 1)
  const exponent = 3 * unit - DIGITS
  if (!hasExponent) return `${count}${DECIMAL[unit]}`
  return exponent === 0 ? String(count) : `${count}e${exponent}`
}

/** The most unknown or duplicate fields that an error or warning lists, as in kube-apiserver. */
export const FIELDS_NAMED_MAX = 100

export type Typed = {
  readonly document: JsonMap
  /** The paths of fields that the schema lacks, such as `spec.containers[0].foo`. */
  readonly unknown: readonly string[]
}

/** Thrown when the type of a value differs from its schema. */
export class TypeMismatch extends Error {}

/** Throws TypeMismatch. */
export const decodeTyped = (document: JsonMap, schema: Schema): Typed => {
  const reader = new Reader()
  return {
    document: reader.value(document, schema, '') as JsonMap,
    unknown: reader.unknown.slice(0, FIELDS_NAMED_MAX),
  }
}

class Reader {
  readonly unknown: string[] = []

  value(value: Json, schema: Schema, path: string): Json {
    switch (schema.type) {
      case 'object':
        return this.#object(value, schema, path)
      case 'map':
        return this.#map(value, schema, path)
      case 'list':
        return this.#list(value, schema, path)
      case 'string':
        return text(value, schema, path)
      case 'boolean':
        return typeof value === 'boolean' ? value : mismatch(value, schema, path)
      case 'integer':
        return isInteger(value, schema) ? value : mismatch(value, schema, path)
      case 'number':
        return typeof value === 'number' ? value : mismatch(value, schema, path)
      case 'integer-or-string':
        return typeof value === 'string' || isInteger(value, schema) ? value : mismatch(value, schema, path)
      case 'quantity':
        return canonicalQuantity(value) ?? mismatch(value, schema, path)
      case 'any':
        return value
    }
  }

  #object(value: Json, schema: Schema, path: string): Json {
    if (!isMap(value)) return mismatch(value, schema, path)
    return mapFields(value, (part, name) => {
      const at = path === '' ? name : `${path}.${name}`
      const own = schema.properties.get(name)
      if (own === undefined) this.unknown.push(at)
      // A null field is treated as absent.
      if (own === undefined || part === null) return undefined
      const fit = this.value(part, own, at)
      return !isOmitted(fit, own) || schema.required.includes(name) ? fit : undefined
    })
  }

  #map(value: Json, schema: Schema, path: string): Json {
    if (!isMap(value)) return mismatch(value, schema, path)
    const items = schema.items!
    return mapFields(value, (part, name) =>
      part === null ? emptyOf(items) : this.value(part, items, `${path}.${name}`),
    )
  }

  #list(value: Json, schema: Schema, path: string): Json {
    if (!Array.isArray(value)) return mismatch(value, schema, path)
    const items = schema.items!
    return mapItems(value, (part, position) =>
      part === null ? emptyOf(items) : this.value(part, items, `${path}[${position}]`),
    )
  }
}

/** kube-apiserver omits empty lists and maps. */
const isOmitted = (value: Json, { type }: Schema): boolean =>
  (type === 'list' || type === 'map') && Object.keys(value as object).length === 0

const emptyOf = ({ type }: Schema): Json => {
  if (type === 'object' || type === 'map') return {}
  if (type === 'list') return []
  if (type === 'boolean') return false
  if (type === 'any') return null
  return type === 'string' || type === 'quantity' ? '' : 0
}

const INT32_MAX = 2 ** 31 - 1

const isInteger = (value: Json, { format, type }: Schema): value is number =>
  Number.isSafeInteger(value) &&
  ((format !== 'int32' && type === 'integer') || Math.abs(value as number) <= INT32_MAX)

const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/
const BASE64 = /^[A-Za-z0-9+/\r\n]*(?:={1,2}[\r\n]*)?$/

const text = (value: Json, schema: Schema, path: string): Json => {
  const isValid =
    typeof value === 'string' &&
    (schema.format !== 'date-time' || (TIME.test(value) && Number.isFinite(Date.parse(value)))) &&
    (schema.format !== 'byte' || (BASE64.test(value) && value.replace(/[\r\n]/g, '').length % 4 === 0))
  return isValid ? value : mismatch(value, schema, path)
}

const TYPE_NAMES: Readonly<Record<string, string>> = {
  object: 'a map',
  map: 'a map',
  list: 'a list',
  string: 'a string',
  integer: 'an integer',
  number: 'a number',
  boolean: 'true or false',
  'integer-or-string': 'an integer or a string',
  quantity: 'a quantity such as 500m or 1Gi',
  'date-time': 'a time such as 2026-01-31T12:00:00Z',
  byte: 'base64',
}

/** Throws TypeMismatch. The message never quotes a base64 value, which may be a secret. */
const mismatch = (value: Json, { type, format }: Schema, path: string): never => {
  const got = format === 'byte' ? '' : `, got ${formatValue(value)}`
  throw new TypeMismatch(
    `${path || 'the object'} must be ${TYPE_NAMES[format ?? type] ?? TYPE_NAMES[type]}${got}`,
  )
}
