/**
 * Field sets for server-side apply: flattens an object into the field paths that managers can own. An atomic list or
 * map is a single field.
 */
import { isSame } from '../../../../scheduler/index.ts'
import { isMap, type Json, type JsonMap, setField } from '../../../api/manifests/json.ts'
import type { Schema } from '../schema/schema.ts'

/**
 * Path elements in the `fieldsV1` format, joined by SEPARATOR: `f:spec` for a field, `k:{"name":"web"}` for a list item
 * with that key, `v:"a"` for an item of a set.
 */
export type FieldPath = string

export const SEPARATOR = '\n'

export type Field = {
  /**
   * `value` is owned as a whole. `item` is an entry of a list or map, and has fields of its own. `group` only contains
   * fields. `empty` is a map without fields, which is owned like a value until it has some.
   */
  readonly type: 'value' | 'item' | 'group' | 'empty'
  readonly value: Json
}

export type Fields = ReadonlyMap<FieldPath, Field>

/** Fields that no manager owns: the server sets them, or they identify the object. */
const OWNERLESS = new Set([
  'f:apiVersion',
  'f:kind',
  'f:metadata',
  'f:status',
  ...[
    'name',
    'namespace',
    'creationTimestamp',
    'selfLink',
    'uid',
    'generation',
    'managedFields',
    'resourceVersion',
    'deletionTimestamp',
    'deletionGracePeriodSeconds',
  ].map(name => `f:metadata${SEPARATOR}f:${name}`),
])

/** Flattens an object, except its status, into fields. `schema` is the object's schema. */
export const fieldsIn = ({ status, ...object }: JsonMap, schema: Schema): Fields => {
  const fields = new Map<FieldPath, Field>()
  const add = (path: FieldPath, value: Json, schema: Schema | null, isItem: boolean): void => {
    if (value === null || (OWNERLESS.has(path) && path !== 'f:metadata')) return
    const parts = schema === null ? null : partsOf(value, schema)
    const type =
      parts === null ? 'value' : isItem ? 'item' : isMap(value) && parts.length === 0 ? 'empty' : 'group'
    if (!OWNERLESS.has(path)) fields.set(path, { type, value })
    for (const part of parts ?? [])
      add(`${path}${SEPARATOR}${part.key}`, part.value, part.schema, part.isItem)
  }
  for (const part of partsOf(object, schema) ?? []) add(part.key, part.value, part.schema, part.isItem)
  return fields
}

type Part = {
  readonly key: string
  readonly value: Json
  readonly schema: Schema | null
  readonly isItem: boolean
}

/** Returns the direct children of a value, or null if the value is atomic or a scalar. */
const partsOf = (value: Json, schema: Schema): readonly Part[] | null => {
  if (schema.ownership === 'atomic') return null
  if (isMap(value)) {
    return Object.entries(value).map(([name, part]) => {
      const own = schema.properties.get(name)
      return { key: `f:${name}`, value: part, schema: own ?? schema.items, isItem: own === undefined }
    })
  }
  if (!Array.isArray(value)) return null
  return (value as readonly Json[]).map(item => itemPart(item, schema))
}

/** An item with a longer key is treated as atomic, because the path of every field below it would repeat the key. */
const ITEM_KEY_LENGTH_MAX = 512

/** Describes a list item as a child of its list. `schema` is the list's schema. */
export const itemPart = (item: Json, schema: Schema): Part => {
  const key = itemKey(item, schema)
  const hasParts = isMap(item) && key.length <= ITEM_KEY_LENGTH_MAX
  return { key, value: item, schema: hasParts ? schema.items : null, isItem: true }
}

/** Returns the path element that identifies an item across versions of a list. `schema` is the list's schema. */
export const itemKey = (item: Json, { mapKeys, items }: Schema): string => {
  if (!isMap(item)) return `v:${JSON.stringify(item)}`
  const keys = mapKeys
    .toSorted()
    .map(name => [name, item[name] ?? items?.properties.get(name)?.default] as const)
    .filter(([, value]) => value !== undefined)
  return `k:${JSON.stringify(Object.fromEntries(keys))}`
}

/** The fields that kube-apiserver serializes even for an empty object. No manager owns them. */
export const emptyFields = (schema: Schema): Fields => {
  const empty = ({ properties, required }: Schema): JsonMap =>
    Object.fromEntries(
      [...properties].flatMap(([name, part]): readonly (readonly [string, Json])[] => {
        if (isMap(part.default)) return [[name, empty(part)]]
        return part.type === 'list' && required.includes(name) ? [[name, []]] : []
      }),
    )
  return fieldsIn(empty(schema), schema)
}

/**
 * Finds a list with two items of the same key. Returns kube-apiserver's error message for it, or null if there is none.
 */
export const findDuplicate = (value: Json, schema: Schema, path: readonly string[] = []): string | null => {
  const keys = new Set<string>()
  for (const part of partsOf(value, schema) ?? []) {
    if (keys.has(part.key))
      return `${formatPath(path.join(SEPARATOR))}: duplicate entries for key ${formatPath(part.key)}`
    keys.add(part.key)
    const below = part.schema === null ? null : findDuplicate(part.value, part.schema, [...path, part.key])
    if (below !== null) return below
  }
  return null
}

export type Difference = {
  /** Fields that were added, or whose value changed. */
  readonly changed: ReadonlySet<FieldPath>
  readonly removed: ReadonlySet<FieldPath>
}

export const diffFields = (before: Fields, after: Fields): Difference => {
  const isChanged = ([path, field]: readonly [FieldPath, Field]): boolean => {
    const old = before.get(path)
    if (old === undefined) return true
    return (old.type === 'value' || field.type === 'value') && !isSame(old.value, field.value)
  }
  return {
    changed: new Set([...after].filter(isChanged).map(([path]) => path)),
    removed: new Set(before.keys()).difference(after),
  }
}

/** The result of `diffFields` for two versions of an object. It flattens only the parts in which they differ. */
export const diffObjects = (before: JsonMap, after: JsonMap, schema: Schema): Difference => {
  const [old, now] = differingParts(before, after, schema) as readonly [JsonMap, JsonMap]
  return diffFields(fieldsIn(old, schema), fieldsIn(now, schema))
}

/** Removes from both versions the fields that they share, at any depth. A list item retains its key fields. */
const differingParts = (
  before: Json,
  after: Json,
  schema: Schema | null,
  keys: readonly string[] = [],
): readonly [Json, Json] => {
  if (schema === null || schema.ownership === 'atomic') return [before, after]
  if (Array.isArray(before) && Array.isArray(after)) return differingItems(before, after, schema)
  if (!isMap(before) || !isMap(after)) return [before, after]
  const [old, now]: readonly [Record<string, Json>, Record<string, Json>] = [{}, {}]
  for (const name in before) {
    if (!Object.hasOwn(after, name)) setField(old, name, before[name]!)
    else if (keys.includes(name) || !isSame(before[name], after[name])) {
      const inner = keys.includes(name) ? null : (schema.properties.get(name) ?? schema.items)
      const parts = differingParts(before[name]!, after[name]!, inner)
      setField(old, name, parts[0])
      setField(now, name, parts[1])
    }
  }
  for (const name in after) if (!Object.hasOwn(before, name)) setField(now, name, after[name]!)
  return [old, now]
}

/** Compares two lists item by item if they have the same unique keys in the same order, and otherwise retains both. */
const differingItems = (
  before: readonly Json[],
  after: readonly Json[],
  schema: Schema,
): readonly [Json, Json] => {
  const parts = before.map(item => itemPart(item, schema))
  const isAligned =
    before.length === after.length &&
    new Set(parts.map(({ key }) => key)).size === parts.length &&
    parts.every(({ key }, at) => key === itemKey(after[at]!, schema))
  if (!isAligned) return [before, after]
  const pairs = parts.map((part, at) => differingParts(part.value, after[at]!, part.schema, schema.mapKeys))
  return [pairs.map(([old]) => old), pairs.map(([, now]) => now)]
}

/** Formats a path for messages, such as `.spec.containers[name="web"].image`. */
export const formatPath = (path: FieldPath): string =>
  path
    .split(SEPARATOR)
    .map(part => {
      const text = part.slice(2)
      if (part.startsWith('f:')) return `.${text}`
      if (part.startsWith('v:')) return `[=${text}]`
      const keys = Object.entries(JSON.parse(text) as JsonMap)
      return `[${keys.map(([name, value]) => `${name}=${JSON.stringify(value)}`).join(',')}]`
    })
    .join('')
