/** Types for JSON documents, lenient accessors, and functions that omit empty or default fields. Pure. */

export type Json = null | boolean | number | string | readonly Json[] | JsonMap
export type JsonMap = { readonly [name: string]: Json }

export const isMap = (value: unknown): value is JsonMap =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** Returns the map at a path, as in `mapOf(pod, 'spec', 'securityContext')`, or an empty map if there is none. */
export const mapOf = (value: unknown, ...names: readonly string[]): JsonMap => {
  const found = names.reduce<unknown>((map, name) => (isMap(map) ? map[name] : undefined), value)
  return isMap(found) ? found : {}
}

/** Returns the value if it is a list, and otherwise an empty list. */
export const listOf = (value: Json | undefined): readonly Json[] => (Array.isArray(value) ? value : [])

/** Returns the maps in a list, or an empty list if the value is not a list. */
export const mapsOf = (value: unknown): readonly JsonMap[] =>
  Array.isArray(value) ? value.filter(isMap) : []

const isEmpty = (value: unknown): boolean =>
  value == null || (typeof value === 'object' && Object.keys(value).length === 0)

/** Whether the value is one that a Go client may send for an unset field: null, empty, `0`, `""` or `false`. */
export const isUnset = (value: unknown): boolean => !value || isEmpty(value)

/** Omits fields that are null, undefined, an empty list or an empty map. */
export const omitEmpty = <Value>(
  fields: Readonly<Record<string, Value>>,
): Readonly<Record<string, NonNullable<Value>>> =>
  Object.fromEntries(
    Object.entries(fields).filter((entry): entry is [string, NonNullable<Value>] => !isEmpty(entry[1])),
  )

export const omitKeys = <Fields extends object>(fields: Fields, keys: readonly string[]): Fields =>
  Object.fromEntries(Object.entries(fields).filter(([key]) => !keys.includes(key))) as Fields

type Some<Fields> = { readonly [Name in keyof Fields]?: Exclude<Fields[Name], null | undefined | false> }

/** Like `omitEmpty`, but also omits `0`, `""` and `false`. */
export const omitUnset = <Fields extends object>(fields: Fields): Some<Fields> =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => !isUnset(value))) as Some<Fields>

type Defined<Fields> = {
  [Name in keyof Fields as undefined extends Fields[Name] ? never : Name]: Fields[Name]
} & {
  [Name in keyof Fields as undefined extends Fields[Name] ? Name : never]?: Exclude<Fields[Name], undefined>
}

/**
 * Omits undefined fields. A spec must have none, because it would then compare as changed and its pods would be
 * replaced.
 */
export const omitUndefined = <Fields extends object>(fields: Fields): Defined<Fields> =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as Defined<Fields>

/** Returns null if the value equals the default, so that `omitEmpty` drops it. */
export const omitDefault = <Value extends Json>(value: Value, fallback: Json): Value | null =>
  value === fallback ? null : value
