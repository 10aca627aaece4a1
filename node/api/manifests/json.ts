/** JSON documents: their types, and what a short document leaves out. Pure. */

export type Json = null | boolean | number | string | readonly Json[] | JsonMap
export type JsonMap = { readonly [name: string]: Json }

export const isMap = (value: unknown): value is JsonMap =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** The value, or what is below it: `mapOf(pod, 'spec', 'securityContext')`. Empty if there is no map. */
export const mapOf = (value: unknown, ...names: readonly string[]): JsonMap => {
  const found = names.reduce<unknown>((map, name) => (isMap(map) ? map[name] : undefined), value)
  return isMap(found) ? found : {}
}

/** The value, if it is a list. Empty otherwise. */
export const listOf = (value: Json | undefined): readonly Json[] => (Array.isArray(value) ? value : [])

/** Those in a list. Empty if there is none. */
export const mapsOf = (value: unknown): readonly JsonMap[] =>
  Array.isArray(value) ? value.filter(isMap) : []

const isEmpty = (value: unknown): boolean =>
  value == null || (typeof value === 'object' && Object.keys(value).length === 0)

/** Whether a client written in Go may send the value for a field that is not set: also `0`, `""` and `false`. */
export const isUnset = (value: unknown): boolean => !value || isEmpty(value)

/** Without what is null or undefined, and without empty lists and maps. */
export const omitEmpty = <Value>(
  fields: Readonly<Record<string, Value>>,
): Readonly<Record<string, NonNullable<Value>>> =>
  Object.fromEntries(
    Object.entries(fields).filter((entry): entry is [string, NonNullable<Value>] => !isEmpty(entry[1])),
  )

export const omitKeys = <Fields extends object>(fields: Fields, keys: readonly string[]): Fields =>
  Object.fromEntries(Object.entries(fields).filter(([key]) => !keys.includes(key))) as Fields

type Some<Fields> = { readonly [Name in keyof Fields]?: Exclude<Fields[Name], null | undefined | false> }

/** As `omitEmpty`, and without `0`, `""` and `false`. */
export const omitUnset = <Fields extends object>(fields: Fields): Some<Fields> =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => !isUnset(value))) as Some<Fields>

type Defined<Fields> = {
  [Name in keyof Fields as undefined extends Fields[Name] ? never : Name]: Fields[Name]
} & {
  [Name in keyof Fields as undefined extends Fields[Name] ? Name : never]?: Exclude<Fields[Name], undefined>
}

/** Specs have no fields that are undefined: such a field would replace the pods of an unchanged workload. */
export const omitUndefined = <Fields extends object>(fields: Fields): Defined<Fields> =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as Defined<Fields>

/** Null for the default, which `omitEmpty` leaves out. */
export const omitDefault = <Value extends Json>(value: Value, usual: Json): Value | null =>
  value === usual ? null : value
