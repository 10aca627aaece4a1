/** A three-way merge of JSON documents: applies the changes between two versions to a third. */
import { isSame } from '../../../scheduler/index.ts'
import { isMap, type Json, type JsonMap, setField } from './json.ts'
import { childOf, type PathNode, pathTree } from './paths.ts'

/** Returns the merge key, which identifies a list item across versions of the list. */
export type KeyOf = (item: Json) => string

/**
 * How one field is merged:
 * - a function: the merge key of this list's items
 * - `atomic`: a changed list or map is replaced as one value
 * - `removed-whole`: removing the map, such as a probe, also removes the fields that only `ours` has
 */
export type MergeRule = KeyOf | 'atomic' | 'removed-whole'

/** Merge rules by path. Without a rule, lists of maps are merged by `name`, and other lists are atomic. */
export type MergeRules = PathNode<MergeRule>
export const mergeRules = (rules: Readonly<Record<string, MergeRule>>): MergeRules => pathTree(rules)

/** Keys items by the values of these fields, as in `byFields('containerPort', 'protocol')`. */
export const byFields =
  (...names: readonly string[]): KeyOf =>
  item =>
    names.map(name => (isMap(item) ? JSON.stringify(fieldOf(item, name)) : '')).join(' ')

/** Keys items by the text before a separator: `A` for `A=1`. */
export const byPrefix =
  (separator: string): KeyOf =>
  item =>
    String(item).split(separator, 1)[0]!

/** Keys items by their whole value, which treats the list as a set. */
export const byValue: KeyOf = item => JSON.stringify(item)

/** A JSON value, or undefined if it is absent. */
type Maybe = Json | undefined

/**
 * Applies the changes from `base` to `theirs` to `ours`. A field that is equal in `base` and `theirs` keeps its value
 * from `ours`, and so does a field that only `ours` has.
 */
export const merge = (base: Json, ours: Json, theirs: Json, rules?: MergeRules): Json =>
  mergeValues(base, ours, theirs, rules) as Json

const mergeValues = (base: Maybe, ours: Maybe, theirs: Maybe, rules: MergeRules | undefined): Maybe => {
  if (isSame(base, theirs)) return ours
  if (rules?.value === 'atomic' || (rules?.value === 'removed-whole' && theirs === undefined)) return theirs
  // When `theirs` removes a map or list, `ours` loses only the entries that were in `base`.
  if (isMap(ours) && (isMap(theirs) || (isMap(base) && theirs === undefined))) {
    const merged = mergeMaps(isMap(base) ? base : {}, ours, theirs ?? {}, rules)
    return theirs === undefined && Object.keys(merged).length === 0 ? undefined : merged
  }
  const keyOf = typeof rules?.value === 'function' ? rules.value : nameOf
  if (isListOf(ours, keyOf) && (isListOf(theirs, keyOf) || (isListOf(base, keyOf) && theirs === undefined))) {
    const merged = mergeLists(isListOf(base, keyOf) ? base : [], ours, theirs ?? [], keyOf, rules)
    return theirs === undefined && merged.length === 0 ? undefined : merged
  }
  return theirs
}

/** Whether the value is a list that is merged item by item. Without a merge key, only lists of maps are. */
const isListOf = (value: Maybe, keyOf: KeyOf): value is readonly Json[] =>
  Array.isArray(value) && (keyOf !== nameOf || value.every(isMap))

/** The default merge key. Items without a name are matched by position. */
const nameOf: KeyOf = item => {
  const name = (item as JsonMap).name
  return typeof name === 'string' ? name : ''
}

const fieldOf = (map: JsonMap, name: string): Maybe => (Object.hasOwn(map, name) ? map[name] : undefined)

const mergeMaps = (base: JsonMap, ours: JsonMap, theirs: JsonMap, rules: MergeRules | undefined): JsonMap => {
  const merged: Record<string, Json> = {}
  const add = (name: string): void => {
    const value = mergeValues(
      fieldOf(base, name),
      fieldOf(ours, name),
      fieldOf(theirs, name),
      childOf(rules, name),
    )
    if (value !== undefined) setField(merged, name, value)
  }
  for (const name of Object.keys(ours)) add(name)
  for (const name of Object.keys(theirs)) if (!Object.hasOwn(ours, name)) add(name)
  return merged
}

const mergeLists = (
  base: readonly Json[],
  ours: readonly Json[],
  theirs: readonly Json[],
  keyOf: KeyOf,
  rules: MergeRules | undefined,
): readonly Json[] => {
  const [before, own, after] = [byKey(base, keyOf), byKey(ours, keyOf), byKey(theirs, keyOf)]
  const itemRules = childOf(rules, '[]')
  const merged = new Map<string, Json>()
  for (const key of new Set([...own.keys(), ...after.keys()])) {
    // An item that `theirs` removes is removed entirely, even if `ours` has added fields to it.
    if (before.has(key) && !after.has(key)) continue
    const item = mergeValues(before.get(key), own.get(key), after.get(key), itemRules)
    if (item !== undefined) merged.set(key, item)
  }
  const isMerged = (key: string): boolean => merged.has(key)
  const ownOrder = [...own.keys()].filter(isMerged)
  const newOrder = [...after.keys()].filter(isMerged)
  const order = isReordered(before, after) ? interleave(newOrder, ownOrder) : interleave(ownOrder, newOrder)
  return order.map(key => merged.get(key)!)
}

/** Indexes a list by merge key. Duplicate keys are distinguished by their order. */
const byKey = (list: readonly Json[], keyOf: KeyOf): ReadonlyMap<string, Json> => {
  const counts = new Map<string, number>()
  return new Map(
    list.map(item => {
      const key = keyOf(item)
      const count = counts.get(key) ?? 0
      counts.set(key, count + 1)
      return [`${count} ${key}`, item]
    }),
  )
}

const isReordered = (before: ReadonlyMap<string, Json>, after: ReadonlyMap<string, Json>): boolean => {
  const left = [...before.keys()].filter(key => after.has(key))
  const right = [...after.keys()].filter(key => before.has(key))
  return left.some((key, position) => key !== right[position])
}

/**
 * Returns the keys of `order`, and inserts each key that only `others` has after the key that precedes it in `others`.
 */
const interleave = (order: readonly string[], others: readonly string[]): readonly string[] => {
  const known = new Set(order)
  const first: string[] = []
  const behind = new Map<string, string[]>()
  let following = first
  for (const key of others) {
    if (known.has(key)) {
      following = []
      behind.set(key, following)
    } else following.push(key)
  }
  return [...first, ...order.flatMap(key => [key, ...(behind.get(key) ?? [])])]
}
