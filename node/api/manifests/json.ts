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

/**
 * Adds a field to a map that is being built. A plain assignment to `__proto__` would change the prototype instead.
 * Every write passes here for each field, and `Object.fromEntries` is several times slower.
 */
export const setField = <Value>(map: Record<string, Value>, name: string, value: Value): void => {
  if (name !== '__proto__') map[name] = value
  else Object.defineProperty(map, name, { value, enumerable: true, writable: true, configurable: true })
}

/**
 * Copy-on-write: changes each field, and drops it if `change` returns undefined. Returns the same map if no field
 * changes, so that later comparisons end at its identity.
 */
export const mapFields = (map: JsonMap, change: (value: Json, name: string) => Json | undefined): JsonMap => {
  const names = Object.keys(map)
  let copy: Record<string, Json> | null = null
  for (let at = 0; at < names.length; at++) {
    const name = names[at]!
    const value = map[name]!
    const changed = change(value, name)
    if (copy === null && (changed !== value || changed === undefined)) {
      copy = {}
      for (const earlier of names.slice(0, at)) setField(copy, earlier, map[earlier]!)
    }
    if (copy !== null && changed !== undefined) setField(copy, name, changed)
  }
  return copy ?? map
}

/** Like `mapFields`, for the items of a list. */
export const mapItems = (
  list: readonly Json[],
  change: (item: Json, position: number) => Json | undefined,
): readonly Json[] => {
  let copy: Json[] | null = null
  for (let at = 0; at < list.length; at++) {
    const changed = change(list[at]!, at)
    if (changed !== list[at] || changed === undefined) copy ??= list.slice(0, at)
    if (changed !== undefined) copy?.push(changed)
  }
  return copy ?? list
}

const omitWhere = (fields: object, isOmitted: (value: unknown) => boolean): object => {
  const rest: Record<string, unknown> = {}
  for (const name in fields) {
    const value = (fields as Record<string, unknown>)[name]
    if (!isOmitted(value)) setField(rest, name, value)
  }
  return rest
}

const isEmpty = (value: unknown): boolean => {
  if (typeof value !== 'object' || value === null) return value == null
  if (Array.isArray(value)) return value.length === 0
  for (const _ in value) return false
  return true
}

const isUndefined = (value: unknown): boolean => value === undefined

/** Whether the value is one that a Go client may send for an unset field: null, empty, `0`, `""` or `false`. */
export const isUnset = (value: unknown): boolean => !value || isEmpty(value)

/** Omits fields that are null, undefined, an empty list or an empty map. */
export const omitEmpty = <Value>(
  fields: Readonly<Record<string, Value>>,
): Readonly<Record<string, NonNullable<Value>>> =>
  omitWhere(fields, isEmpty) as Record<string, NonNullable<Value>>

export const omitKeys = <Fields extends object>(fields: Fields, keys: readonly string[]): Fields =>
  Object.fromEntries(Object.entries(fields).filter(([key]) => !keys.includes(key))) as Fields

type Some<Fields> = { readonly [Name in keyof Fields]?: Exclude<Fields[Name], null | undefined | false> }

/** Like `omitEmpty`, but also omits `0`, `""` and `false`. */
export const omitUnset = <Fields extends object>(fields: Fields): Some<Fields> =>
  omitWhere(fields, isUnset) as Some<Fields>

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
  omitWhere(fields, isUndefined) as Defined<Fields>

/** Returns null if the value equals the default, so that `omitEmpty` drops it. */
export const omitDefault = <Value extends Json>(value: Value, fallback: Json): Value | null =>
  value === fallback ? null : value
