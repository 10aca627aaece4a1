/**
 * Rules for the values of documents, as tables: a field, and what its value must be. Names, required and immutable fields are refused in the
 * words of the original server, other values with one sentence.
 */
import { isUnset, type Json, type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import type { FieldProblem } from '../core/kind.ts'
import { dnsLabel } from './names.ts'
import { duplicate, forbiddenField, invalidValue, notSupported, required } from './problems.ts'

export type Problems = readonly FieldProblem[]
/** `path`: of the value. `around`: the map that has it. */
export type Rule = (value: Json | undefined, path: string, around: JsonMap) => Problems
export type Rules = Readonly<Record<string, Rule>>

export const mapsOf = (map: unknown, field: string): readonly JsonMap[] =>
  (mapOf(map)[field] ?? []) as readonly JsonMap[]

/** `path`: where the map is. */
export const check = (map: unknown, rules: Rules, path: string): Problems =>
  Object.entries(rules).flatMap(([name, rule]) => rule(mapOf(map)[name], `${path}.${name}`, mapOf(map)))

export const all =
  (...rules: readonly Rule[]): Rule =>
  (value, path, around) =>
    rules.flatMap(rule => rule(value, path, around))

/** For a map, which may be absent. */
export const fields =
  (rules: Rules): Rule =>
  (value, path) =>
    value == null ? [] : check(value, rules, path)

/** For each map of a list. The rules may depend on the map. */
export const each =
  (rules: Rules | ((item: JsonMap) => Rules)): Rule =>
  (value, path) =>
    mapsOf({ value }, 'value').flatMap((item, at) =>
      check(item, typeof rules === 'function' ? rules(item) : rules, `${path}[${at}]`),
    )

/** An absent value is right. */
export const must =
  (isRight: (value: Json, around: JsonMap) => boolean, why: string): Rule =>
  (value, path, around) =>
    value == null || isRight(value, around) ? [] : [invalidValue(path, value, why)]

/** `rule`: for a value that is there. */
export const needed =
  (rule: Rule = () => []): Rule =>
  (value, path, around) =>
    isUnset(value) ? [required(path)] : rule(value, path, around)

export const unlessEmpty =
  (rule: Rule): Rule =>
  (value, path, around) =>
    isUnset(value) ? [] : rule(value, path, around)

export const absent =
  (why: string): Rule =>
  (value, path) =>
    value == null || value === '' ? [] : [forbiddenField(path, why)]

export const atLeast = (least: number): Rule =>
  must(value => !(Number(value) < least), `must be greater than or equal to ${least}`)

export const oneOf =
  (...words: readonly string[]): Rule =>
  (value, path) =>
    value == null || words.includes(String(value)) ? [] : [notSupported(path, value, words)]

const PORT_MAX = 65_535
export const port = must(
  value => Number(value) >= 1 && Number(value) <= PORT_MAX,
  `must be between 1 and ${PORT_MAX}, inclusive`,
)

export const label: Rule = (value, path) =>
  value ? dnsLabel(String(value)).map(why => invalidValue(path, value, why)) : [required(path)]

/** No two maps of a list have the same value in this field. */
export const distinct =
  (name: string): Rule =>
  (value, path) => {
    const values = mapsOf({ value }, 'value').map(item => item[name])
    return values.flatMap((one, at) =>
      one && values.indexOf(one) < at ? [duplicate(`${path}[${at}].${name}`, one)] : [],
    )
  }
