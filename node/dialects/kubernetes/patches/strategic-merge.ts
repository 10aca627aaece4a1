/**
 * Strategic merge patches: as merge patches, but the schema says which lists are merged item by item, and by which key. Fields that begin
 * with `$` say more: what to remove, to keep, and in which order.
 */
import { isMap, type Json, type JsonMap } from '../../../api/manifests/json.ts'
import { formatValue } from '../../../api/manifests/quantities.ts'
import { badRequest } from '../core/errors.ts'
import type { Schema } from '../schema/schema.ts'

/** What makes two items the same one. */
type KeyOf = (item: Json) => Json

/**
 * Items that `wanted` has stand in its order, the others in that of `before`. An item of the others comes in front of the next wanted
 * one that stood behind it before.
 */
const inOrder = (
  items: readonly Json[],
  wanted: readonly Json[],
  before: readonly Json[],
  keyOf: KeyOf,
): readonly Json[] => {
  const places = placesOf(wanted, keyOf)
  const oldPlaces = placesOf(before, keyOf)
  const sorted = (list: readonly Json[], by: ReadonlyMap<Json, number>): Json[] =>
    list.toSorted((a, b) => (by.get(keyOf(a)) ?? by.size) - (by.get(keyOf(b)) ?? by.size))
  const named = sorted(
    items.filter(item => places.has(keyOf(item))),
    places,
  )
  const others = sorted(
    items.filter(item => !places.has(keyOf(item))),
    oldPlaces,
  )
  const result: Json[] = []
  for (const item of named) {
    const place = oldPlaces.get(keyOf(item))
    while (others.length > 0 && place !== undefined && (oldPlaces.get(keyOf(others[0]!)) ?? Infinity) < place)
      result.push(others.shift()!)
    result.push(item)
  }
  return [...result, ...others]
}

/** Of several items with one key, the first counts. */
const placesOf = (list: readonly Json[], keyOf: KeyOf): ReadonlyMap<Json, number> =>
  new Map(list.map((item, place) => [keyOf(item), place] as const).reverse())

/** Each repeat merges the whole item again. Real lists have two, such as one port for TCP and UDP. */
const KEY_REPEATS_MAX = 8

const DIRECTIVE = '$patch'
const RETAINED = '$retainKeys'
const ORDER = '$setElementOrder/'
const REMOVED = '$deleteFromPrimitiveList/'

/** `schema`: of the object; null: unknown, then its lists are replaced. Throws 400. */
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

/** Undefined: there is no such list. */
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
    const present = merged.get(key)
    merged.set(
      key,
      isMap(present) && isMap(item)
        ? strategicMerge(present, item, schema.items)
        : (withoutDirectives(item) as Json),
    )
  }
  return inOrder([...merged.values()], changes, old, keyOf)
}

/** Items that are no maps are their own keys. */
const keyBy =
  (mergeKey: string | null): KeyOf =>
  item => {
    if (!isMap(item)) return item
    const key = mergeKey === null ? undefined : item[mergeKey]
    if (key !== undefined) return key
    throw badRequest(`map: ${JSON.stringify(item)} does not contain declared merge key: ${mergeKey}`)
  }

/** Without the fields that `$retainKeys` does not name. */
const retained = (object: JsonMap, patch: JsonMap): JsonMap => {
  const names = patch[RETAINED]
  if (names === undefined) return object
  const kept = new Set<Json>(Array.isArray(names) ? names : [])
  const isKnown = (name: string): boolean => kept.has(name) || patch[name] === null || name.startsWith('$')
  if (!Array.isArray(names) || !Object.keys(patch).every(isKnown))
    throw badRequest('invalid patch format of retainKeys')
  return Object.fromEntries(Object.entries(object).filter(([name]) => kept.has(name)))
}

/** What a patch adds: nulls and removals mean nothing there. Undefined: nothing is left. */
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
