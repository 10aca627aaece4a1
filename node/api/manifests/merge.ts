/** A three-way merge of JSON documents: what has changed between two versions is changed in a third one. */
import { isSame } from '../../../scheduler/index.ts'
import { isMap, type Json, type JsonMap } from './json.ts'
import { childOf, type PathNode, pathTree } from './paths.ts'

/** The text by which an item of a list is recognised in another version of the list. */
export type KeyOf = (item: Json) => string

/**
 * - a function: how the items of this list match
 * - `atomic`: a changed list or map is replaced as one value
 * - `removed-whole`: a removed map is removed with the fields that only `ours` has, such as a probe
 */
export type MergeRule = KeyOf | 'atomic' | 'removed-whole'

/** By path. Without a rule, maps in lists match by `name`, and other lists are atomic. */
export type MergeRules = PathNode<MergeRule>
export const mergeRules = (rules: Readonly<Record<string, MergeRule>>): MergeRules => pathTree(rules)

/** By the values of these fields: `byFields('containerPort', 'protocol')`. */
export const byFields =
  (...names: readonly string[]): KeyOf =>
  item =>
    names.map(name => (isMap(item) ? JSON.stringify(fieldOf(item, name)) : '')).join(' ')

/** By the text before a sign: `A` of `A=1`. */
export const byPrefix =
  (sign: string): KeyOf =>
  item =>
    String(item).split(sign, 1)[0]!

/** By the whole item, as in a set. */
export const byValue: KeyOf = item => JSON.stringify(item)

/** An absent value. */
type Maybe = Json | undefined

/**
 * Applies the changes from `base` to `theirs` to `ours`. All that `base` and `theirs` have in common stays as it is in `ours`, and so
 * does what only `ours` has.
 */
export const merge = (base: Json, ours: Json, theirs: Json, rules?: MergeRules): Json =>
  mergeValues(base, ours, theirs, rules) as Json

const mergeValues = (base: Maybe, ours: Maybe, theirs: Maybe, rules: MergeRules | undefined): Maybe => {
  if (isSame(base, theirs)) return ours
  if (rules?.value === 'atomic' || (rules?.value === 'removed-whole' && theirs === undefined)) return theirs
  // A removed map or list loses only what `base` had of it.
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

/** Without a rule of its own, only a list of maps is merged item by item. */
const isListOf = (value: Maybe, keyOf: KeyOf): value is readonly Json[] =>
  Array.isArray(value) && (keyOf !== nameOf || value.every(isMap))

/** Items without a name match by their order. */
const nameOf: KeyOf = item => {
  const name = (item as JsonMap).name
  return typeof name === 'string' ? name : ''
}

const fieldOf = (map: JsonMap, name: string): Maybe => (Object.hasOwn(map, name) ? map[name] : undefined)

const mergeMaps = (base: JsonMap, ours: JsonMap, theirs: JsonMap, rules: MergeRules | undefined): JsonMap => {
  const merged: [string, Json][] = []
  const add = (name: string): void => {
    const value = mergeValues(
      fieldOf(base, name),
      fieldOf(ours, name),
      fieldOf(theirs, name),
      childOf(rules, name),
    )
    if (value !== undefined) merged.push([name, value])
  }
  for (const name of Object.keys(ours)) add(name)
  for (const name of Object.keys(theirs)) if (!Object.hasOwn(ours, name)) add(name)
  return Object.fromEntries(merged)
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
    // An item is removed as a whole.
    if (before.has(key) && !after.has(key)) continue
    const item = mergeValues(before.get(key), own.get(key), after.get(key), itemRules)
    if (item !== undefined) merged.set(key, item)
  }
  const isKept = (key: string): boolean => merged.has(key)
  const ownOrder = [...own.keys()].filter(isKept)
  const newOrder = [...after.keys()].filter(isKept)
  const order = isReordered(before, after) ? weave(newOrder, ownOrder) : weave(ownOrder, newOrder)
  return order.map(key => merged.get(key)!)
}

/** Items with the same key are told apart by their order. */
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

/** The keys of `order`, each followed by those that only `others` has behind it. */
const weave = (order: readonly string[], others: readonly string[]): readonly string[] => {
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
