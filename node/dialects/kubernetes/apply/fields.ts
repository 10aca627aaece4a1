/** The fields of an object as clients own them: each has a path, and atomic lists and maps are one field. */
import { isSame } from '../../../../scheduler/index.ts'
import { isMap, type Json, type JsonMap } from '../../../api/manifests/json.ts'
import type { Schema } from '../schema/schema.ts'

/**
 * Parts as `fieldsV1` writes them, joined by SEPARATOR: `f:spec`, `k:{"name":"web"}` for an item with that key, `v:"a"` for an item of a
 * set.
 */
export type FieldPath = string

export const SEPARATOR = '\n'

export type Field = {
  /**
   * `value`: owned as a whole. `item`: of a list or map, with fields of its own. `group`: only has fields. `empty`: a map without fields,
   * owned as a value until it has some.
   */
  readonly type: 'value' | 'item' | 'group' | 'empty'
  readonly value: Json
}

export type Fields = ReadonlyMap<FieldPath, Field>

/** Never owned: they belong to the server, or say which object it is. */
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

/** `schema`: of the object. */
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

/** Null: it is owned as a whole. */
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

/** An item with a longer key is owned as a whole, because the path of every field below it would repeat the key. */
const ITEM_KEY_LENGTH_MAX = 512

/** `schema`: of the list. */
export const itemPart = (item: Json, schema: Schema): Part => {
  const key = itemKey(item, schema)
  const hasParts = isMap(item) && key.length <= ITEM_KEY_LENGTH_MAX
  return { key, value: item, schema: hasParts ? schema.items : null, isItem: true }
}

/** What makes an item of this list the same in another version of the list. `schema`: of the list. */
export const itemKey = (item: Json, { mapKeys, items }: Schema): string => {
  if (!isMap(item)) return `v:${JSON.stringify(item)}`
  const keys = mapKeys
    .toSorted()
    .map(name => [name, item[name] ?? items?.properties.get(name)?.default] as const)
    .filter(([, value]) => value !== undefined)
  return `k:${JSON.stringify(Object.fromEntries(keys))}`
}

/** The parts that the original server writes into every object. They belong to nobody. */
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

/** A list that has two items with one key, as the original server names it. Null: none has. */
export const duplicateIn = (value: Json, schema: Schema, path: readonly string[] = []): string | null => {
  const keys = new Set<string>()
  for (const part of partsOf(value, schema) ?? []) {
    if (keys.has(part.key))
      return `${pathText(path.join(SEPARATOR))}: duplicate entries for key ${pathText(part.key)}`
    keys.add(part.key)
    const below = part.schema === null ? null : duplicateIn(part.value, part.schema, [...path, part.key])
    if (below !== null) return below
  }
  return null
}

export type Difference = {
  /** Added, or with another value. */
  readonly changed: ReadonlySet<FieldPath>
  readonly removed: ReadonlySet<FieldPath>
}

export const differenceOf = (before: Fields, after: Fields): Difference => {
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

/** `.spec.containers[name="web"].image`, for people. */
export const pathText = (path: FieldPath): string =>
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
