/**
 * Combinators for validation tables, which map each field to a rule for its value. Errors about names, required fields
 * and immutable fields use kube-apiserver's wording. Other errors are one sentence of our own.
 */
import { isUnset, type Json, type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import type { FieldProblem } from '../core/kind.ts'
import { dnsLabel } from './names.ts'
import { duplicate, forbiddenField, invalidValue, notSupported, required } from './problems.ts'

export type Problems = readonly FieldProblem[]
/** Validates one value. `path` is the value's field path, and `parent` is the map that contains the value. */
export type Rule = (value: Json | undefined, path: string, parent: JsonMap) => Problems
export type Rules = Readonly<Record<string, Rule>>

export const mapsOf = (map: unknown, field: string): readonly JsonMap[] =>
  (mapOf(map)[field] ?? []) as readonly JsonMap[]

/** Applies each rule to its field of `map`. `path` is the field path of the map. */
export const check = (map: unknown, rules: Rules, path: string): Problems => {
  const parent = mapOf(map)
  let problems: Problems = []
  for (const name in rules) problems = concat(problems, rules[name]!(parent[name], `${path}.${name}`, parent))
  return problems
}

export const all =
  (...rules: readonly Rule[]): Rule =>
  (value, path, parent) => {
    let problems: Problems = []
    for (const rule of rules) problems = concat(problems, rule(value, path, parent))
    return problems
  }

/** Nearly all rules find nothing, and `flatMap` would take longer than they do. */
const concat = (first: Problems, second: Problems): Problems =>
  second.length === 0 ? first : [...first, ...second]

/** Validates the fields of an optional map. */
export const fields =
  (rules: Rules): Rule =>
  (value, path) =>
    value == null ? [] : check(value, rules, path)

/** Validates each map in a list. The rules may depend on the item. */
export const each =
  (rules: Rules | ((item: JsonMap) => Rules)): Rule =>
  (value, path) =>
    mapsOf({ value }, 'value').flatMap((item, at) =>
      check(item, typeof rules === 'function' ? rules(item) : rules, `${path}[${at}]`),
    )

/** Requires a value to satisfy a predicate. An absent value is valid. */
export const must =
  (isValid: (value: Json, parent: JsonMap) => boolean, why: string): Rule =>
  (value, path, parent) =>
    value == null || isValid(value, parent) ? [] : [invalidValue(path, value, why)]

/** Requires a value to be set, and then applies `rule` to it. */
export const needed =
  (rule: Rule = () => []): Rule =>
  (value, path, parent) =>
    isUnset(value) ? [required(path)] : rule(value, path, parent)

export const unlessEmpty =
  (rule: Rule): Rule =>
  (value, path, parent) =>
    isUnset(value) ? [] : rule(value, path, parent)

export const absent =
  (why: string): Rule =>
  (value, path) =>
    value == null || value === '' ? [] : [forbiddenField(path, why)]

export const atLeast = (least: number): Rule =>
  must(value => !(Number(value) < least), `must be greater than or equal to ${least}`)

export const oneOf =
  (...values: readonly string[]): Rule =>
  (value, path) =>
    value == null || values.includes(String(value)) ? [] : [notSupported(path, value, values)]

const PORT_MAX = 65_535
export const port = must(
  value => Number(value) >= 1 && Number(value) <= PORT_MAX,
  `must be between 1 and ${PORT_MAX}, inclusive`,
)

export const label: Rule = (value, path) =>
  value ? dnsLabel(String(value)).map(why => invalidValue(path, value, why)) : [required(path)]

/** Requires the field `name` to be unique among the maps in a list. */
export const distinct =
  (name: string): Rule =>
  (value, path) => {
    const values = mapsOf({ value }, 'value').map(item => item[name])
    return values.flatMap((one, at) =>
      one && values.indexOf(one) < at ? [duplicate(`${path}[${at}].${name}`, one)] : [],
    )
  }
