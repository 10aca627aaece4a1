/**
 * The protobuf schema of Mesos' messages, compiled from a compact table on first use.
 *
 * `TaskInfo: name 1 string!, resources 4 Resource[], limits 15 Value.Scalar{}` declares a message by the name, number
 * and type of each field. `!` marks a required field, `[]` a list, `{}` a map with string keys, and `=5` a default.
 * `enum DrainState: UNKNOWN 0` declares an enum. As in protobuf, a type name is resolved from the innermost message
 * outwards, and a leading dot means the top level.
 */
import type { Json } from '../../../api/manifests/json.ts'
import { CALL_FIELDS } from './call-fields.ts'
import { COMMON_FIELDS } from './common-fields.ts'

export type Message = { readonly type: 'message'; readonly fields: readonly Field[] }

export type Enum = {
  readonly type: 'enum'
  readonly numbers: ReadonlyMap<string, number>
  readonly names: ReadonlyMap<number, string>
}

export type Integer = { readonly type: 'integer'; readonly min: number; readonly max: number }

export type ValueType =
  | { readonly type: 'string' | 'bytes' | 'bool' }
  | { readonly type: 'double'; readonly mayBeInfinite?: true }
  | Integer
  | Enum
  | Message

export type Field = {
  readonly name: string
  readonly number: number
  readonly form: 'required' | 'optional' | 'list' | 'map'
  readonly value: ValueType
  /** The default value, or null if the field has none. */
  readonly fallback: Json
}

const SCALARS: Readonly<Record<string, ValueType>> = {
  string: { type: 'string' },
  bytes: { type: 'bytes' },
  bool: { type: 'bool' },
  double: { type: 'double' },
  limit: { type: 'double', mayBeInfinite: true },
  int32: { type: 'integer', min: -(2 ** 31), max: 2 ** 31 - 1 },
  uint32: { type: 'integer', min: 0, max: 2 ** 32 - 1 },
  int64: { type: 'integer', min: -(2 ** 63), max: 2 ** 63 },
  uint64: { type: 'integer', min: 0, max: 2 ** 64 },
}

const FORMS = { '!': 'required', '[]': 'list', '{}': 'map', '': 'optional' } as const

/** One unparsed message or enum declaration from the table. */
type Entry = { readonly name: string; readonly isEnum: boolean; readonly parts: readonly string[] }

const parseTable = (table: string): readonly Entry[] =>
  table
    .trim()
    .replaceAll(',\n ', ',')
    .split('\n')
    .map(line => {
      const [title = '', parts = ''] = line.split(':')
      const name = title.replace('enum ', '')
      return { name, isEnum: name !== title, parts: parts.split(',').filter(part => part !== '') }
    })

const parseEnum = (parts: readonly string[]): Enum => {
  const numbers = parts.map((part): [string, number] => {
    const [name = '', number] = part.trim().split(' ')
    return [name, Number(number)]
  })
  return { type: 'enum', numbers: new Map(numbers), names: new Map(numbers.map(([name, n]) => [n, name])) }
}

const compile = (table: string): ReadonlyMap<string, ValueType> => {
  const types = new Map<string, ValueType>(Object.entries(SCALARS))
  const messages: (Entry & { readonly fields: Field[] })[] = []
  for (const entry of parseTable(table)) {
    const fields: Field[] = []
    types.set(entry.name, entry.isEnum ? parseEnum(entry.parts) : { type: 'message', fields })
    if (!entry.isEnum) messages.push({ ...entry, fields })
  }
  for (const { name, parts, fields } of messages) {
    fields.push(...parts.map(part => parseField(part, typeName => resolveType(types, name, typeName))))
    // Protobuf libraries write fields in the order of their numbers.
    fields.sort((a, b) => a.number - b.number)
  }
  return types
}

const resolveType = (types: ReadonlyMap<string, ValueType>, message: string, typeName: string): ValueType => {
  const scopes = typeName.startsWith('.') ? [] : message.split('.')
  for (let depth = scopes.length; depth >= 0; depth -= 1) {
    const found = types.get([...scopes.slice(0, depth), typeName.replace(/^\./, '')].join('.'))
    if (found !== undefined) return found
  }
  throw new Error(`${message} has a field of the unknown type ${typeName}`)
}

const parseField = (part: string, typeOf: (name: string) => ValueType): Field => {
  const match = /^ ?(\w+) (\d+) ([\w.]+)(!|\[\]|\{\}|)(?:=(.+))?$/.exec(part)
  if (match === null) throw new Error(`no field of a message: ${part}`)
  const [, name = '', number, type = '', form, fallback] = match
  const value = typeOf(type)
  const isString = value.type === 'string' || value.type === 'enum'
  return {
    name,
    number: Number(number),
    form: FORMS[form as keyof typeof FORMS],
    value,
    fallback: fallback === undefined ? null : isString ? fallback : (JSON.parse(fallback) as Json),
  }
}

let compiled: ReadonlyMap<string, ValueType> | null = null

export const messageNamed = (name: string): Message => {
  compiled ??= compile(COMMON_FIELDS + CALL_FIELDS.trimStart())
  const found = compiled.get(name)
  if (found?.type !== 'message') throw new Error(`no such message: ${name}`)
  return found
}
