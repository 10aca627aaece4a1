/**
 * Strategic merge patch. It works like a JSON merge patch, but the schema defines which lists are merged item by item,
 * and by which merge key. Fields that start with `$` are directives, which delete items, retain keys or set the order
 * of a list.
 */
import { isMap, type Json, type JsonMap } from '../../../api/manifests/json.ts'
import { formatValue } from '../../../api/manifests/quantities.ts'
import { badRequest } from '../core/errors.ts'
import type { Schema } from '../schema/schema.ts'

/** Returns the merge key of an item, which identifies it within its list. */
type KeyOf = (item: Json) => Json

/**
 * Orders a merged list. Items that appear in `order` follow that order, and the other items keep their order in
 * `before`. Each other item is placed ahead of the next ordered item that followed it in `before`.
 */
const inOrder = (
  items: readonly Json[],
  order: readonly Json[],
  before: readonly Json[],
  keyOf: KeyOf,
): readonly Json[] => {
  const indexes = indexByKey(order, keyOf)
  const oldIndexes = indexByKey(before, keyOf)
  const sorted = (list: readonly Json[], by: ReadonlyMap<Json, number>): Json[] =>
    list.toSorted((a, b) => (by.get(keyOf(a)) ?? by.size) - (by.get(keyOf(b)) ?? by.size))
  const named = sorted(
    items.filter(item => indexes.has(keyOf(item))),
    indexes,
  )
  const others = sorted(
    items.filter(item => !indexes.has(keyOf(item))),
    oldIndexes,
  )
  const result: Json[] = []
  for (const item of named) {
    const index = oldIndexes.get(keyOf(item))
    while (
      others.length > 0 &&
      index !== undefined &&
      (oldIndexes.get(keyOf(others[0]!)) ?? Infinity) < index
    )
      result.push(others.shift()!)
    result.push(item)
  }
  return [...result, ...others]
}

/** Maps each key to the index of its first item. */
const indexByKey = (list: readonly Json[], keyOf: KeyOf): ReadonlyMap<Json, number> =>
  new Map(list.map((item, index) => [keyOf(item), index] as const).reverse())

/**
 * The limit on patch items with the same merge key, because each repeat merges the whole item again. Real lists have at
 * most two, such as one port for TCP and UDP.
 */
const KEY_REPEATS_MAX = 8

const DIRECTIVE = '$patch'
const RETAINED = '$retainKeys'
const ORDER = '$setElementOrder/'
const REMOVED = '$deleteFromPrimitiveList/'

/** `schema` is the object's schema. If it is null, lists are replaced. Throws 400. */
export const strategicMerge = (object: JsonMap, patch: JsonMap, schema: Schema | null): JsonMap => {
  const directive = patch[DIRECTIVE]
  if (directive === 'delete') return {}
  if (directive === 'replace') return without(patch, DIRECTIVE)
  if (directive !== undefined) throw unknownDirective(directive, patch)

  const merged = new Map(Object.entries(retained(object, patch)))
  const lists = new Set<string>()
  for (const [name, value] of Object.entries(patch)) {
    if (name === RETAINED) continue
    const list = [ORDER, REMOVED].find(prefix => name.startsWith(prefix))
    if (list !== undefined) lists.add(name.slice(list.length))
    else if (Array.isArray(value)) lists.add(name)
    else if (value === null) merged.delete(name)
    else merged.set(name, mergeValue(merged.get(name), value, fieldOf(schema, name)))
  }
  for (const name of lists) {
    const list = mergeList(merged.get(name), patch, name, fieldOf(schema, name))
    if (list !== undefined) merged.set(name, list)
  }
  return Object.fromEntries(merged)
}

const fieldOf = (schema: Schema | null, name: string): Schema | null =>
  schema?.properties.get(name) ?? schema?.items ?? null

const mergeValue = (before: Json | undefined, value: Json, schema: Schema | null): Json => {
  if (!isMap(value)) return value
  if (!isMap(before)) return (withoutDirectives(value) ?? {}) as Json
  return schema?.mergeStrategies.includes('replace') ? value : strategicMerge(before, value, schema)
}

/** Returns undefined if neither the object nor the patch has the list. */
const mergeList = (
  before: Json | undefined,
  patch: JsonMap,
  name: string,
  schema: Schema | null,
): Json | undefined => {
  const order = listIn(patch, `${ORDER}${name}`, 'setElementOrder list')
  const removed = new Set(listIn(patch, `${REMOVED}${name}`, 'primitive list'))
  const value = patch[name]
  const old = Array.isArray(before) ? (before as readonly Json[]) : undefined
  const items = Array.isArray(value) ? (value as readonly Json[]) : undefined
  const isMerged = schema?.mergeStrategies.includes('merge') === true
  const keyOf = keyBy(schema?.mergeKey ?? null)
  const merged =
    old === undefined || items === undefined
      ? ((items && (withoutDirectives(items) as readonly Json[])) ?? old)
      : isMerged
        ? mergeItems(old, items, schema, keyOf)
        : items
  if (merged === undefined) return before
  const ordered = order === undefined ? merged : inOrder(merged, order, old ?? [], keyOf)
  return ordered.filter(item => !removed.has(item))
}

const listIn = (patch: JsonMap, name: string, what: string): readonly Json[] | undefined => {
  const value = patch[name]
  if (value === undefined || Array.isArray(value)) return value as readonly Json[] | undefined
  throw badRequest(`invalid patch format of ${what}`)
}

const mergeItems = (
  old: readonly Json[],
  patch: readonly Json[],
  schema: Schema,
  keyOf: KeyOf,
): readonly Json[] => {
  if (![...old, ...patch].some(isMap)) return inOrder([...new Set([...old, ...patch])], patch, old, keyOf)
  const changes = patch.filter(item => !isMap(item) || item[DIRECTIVE] === undefined)
  const directives = patch.filter(isMap).filter(item => item[DIRECTIVE] !== undefined)
  for (const item of directives)
    if (item[DIRECTIVE] !== 'delete' && item[DIRECTIVE] !== 'replace')
      throw item[DIRECTIVE] === 'merge'
        ? badRequest('merging lists cannot yet be specified in the patch')
        : unknownDirective(item[DIRECTIVE]!, item)
  if (directives.some(item => item[DIRECTIVE] === 'replace')) return changes
  const gone = new Set(directives.map(keyOf))
  const merged = new Map(old.filter(item => !gone.has(keyOf(item))).map(item => [keyOf(item), item]))
  const repeats = new Map<Json, number>()
  for (const item of changes) {
    const key = keyOf(item)
    repeats.set(key, (repeats.get(key) ?? 0) + 1)
    if (repeats.get(key)! > KEY_REPEATS_MAX)
      throw badRequest(
        `a list of the patch has more than ${KEY_REPEATS_MAX} items with the merge key ${formatValue(key)}`,
      )
    const current = merged.get(key)
    merged.set(
      key,
      isMap(current) && isMap(item)
        ? strategicMerge(current, item, schema.items)
        : (withoutDirectives(item) as Json),
    )
  }
  return inOrder([...merged.values()], changes, old, keyOf)
}

/** Creates the key function of a list. A primitive item is its own key. */
const keyBy =
  (mergeKey: string | null): KeyOf =>
  item => {
    if (!isMap(item)) return item
    const key = mergeKey === null ? undefined : item[mergeKey]
    if (key !== undefined) return key
    throw badRequest(`map: ${JSON.stringify(item)} does not contain declared merge key: ${mergeKey}`)
  }

/** Applies `$retainKeys`: drops the fields that it does not list. */
const retained = (object: JsonMap, patch: JsonMap): JsonMap => {
  const names = patch[RETAINED]
  if (names === undefined) return object
  const keys = new Set<Json>(Array.isArray(names) ? names : [])
  const isKnown = (name: string): boolean => keys.has(name) || patch[name] === null || name.startsWith('$')
  if (!Array.isArray(names) || !Object.keys(patch).every(isKnown))
    throw badRequest('invalid patch format of retainKeys')
  return Object.fromEntries(Object.entries(object).filter(([name]) => keys.has(name)))
}

/**
 * Strips nulls and directives from a value that the patch adds, where there is nothing for them to remove. Returns
 * undefined for a map with `$patch`.
 */
const withoutDirectives = (value: Json): Json | undefined => {
  if (Array.isArray(value))
    return value.map(withoutDirectives).filter((item): item is Json => item !== undefined)
  if (!isMap(value)) return value
  if (value[DIRECTIVE] !== undefined) return undefined
  return Object.fromEntries(
    Object.entries(value)
      .filter(([name, part]) => part !== null && !name.startsWith('$'))
      .map(([name, part]) => [name, withoutDirectives(part)] as const)
      .filter((entry): entry is readonly [string, Json] => entry[1] !== undefined),
  )
}

const without = (map: JsonMap, name: string): JsonMap => {
  const { [name]: _, ...rest } = map
  return rest
}

const unknownDirective = (directive: Json, map: JsonMap): Error =>
  badRequest(`unknown patch type: ${JSON.stringify(directive)} in map: ${JSON.stringify(map)}`)
