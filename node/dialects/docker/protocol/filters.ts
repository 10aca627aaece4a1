/** Parses and applies Docker's `filters` query parameter. An invalid name or value throws E_INVALID. */

import { isMap } from '../../../api/manifests/json.ts'
import { toMillis } from '../../../api/manifests/quantities.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { instantOf, invalidParam } from './parameters.ts'

type Query = Pick<ApiRequest, 'query'>

/** The values of each filter, by filter name. */
export type Filters = ReadonlyMap<string, readonly string[]>

/**
 * `known` lists the supported filter names. docker sends `{"label":{"a=b":true}}`, and docker-compose sends
 * `{"label":["a=b"]}`.
 */
export const readFilters = ({ query }: Query, known: readonly string[]): Filters => {
  const text = query.filters ?? ''
  const given = text === '' ? {} : parseFilters(text)
  const filters = Object.entries(given).map(([name, values]) => [name, valuesOf(name, values)] as const)
  const unknown = filters.find(([name]) => !known.includes(name))
  if (unknown !== undefined)
    throw invalid({
      message: `invalid filter '${unknown[0]}'`,
      why: `the supported filters are ${known.join(', ')}`,
    })
  return new Map(filters.filter(([, values]) => values.length > 0))
}

const parseFilters = (text: string): object => {
  try {
    const value: unknown = JSON.parse(text)
    if (isMap(value)) return value
  } catch {
    // Falls through to the error below.
  }
  throw invalidParam('filters', text, 'JSON such as {"label":["app=web"]}')
}

const valuesOf = (name: string, values: unknown): readonly string[] => {
  const list = isMap(values) ? enabledKeys(values) : values
  if (Array.isArray(list) && list.every(value => typeof value === 'string')) return list
  throw invalid(`the filter ${name} must be a list of strings`)
}

const enabledKeys = (values: object): readonly string[] =>
  Object.entries(values)
    .filter(([, isSet]) => isSet !== false)
    .map(([value]) => value)

/**
 * Maps each filter name to a function that builds a predicate from the filter's values. `Scope` is the context that
 * those functions need.
 */
export type FilterTable<Item, Scope = unknown> = Readonly<
  Record<string, (values: readonly string[], scope: Scope) => (item: Item) => boolean>
>

/** Returns a predicate that applies all filters. */
export const filterBy = <Item, Scope>(filters: Filters, table: FilterTable<Item, Scope>, scope: Scope) => {
  const all = [...filters].map(([name, values]) => table[name]!(values, scope))
  return (item: Item): boolean => all.every(matches => matches(item))
}

type SimpleTable<Item> = Readonly<Record<string, (item: Item, values: readonly string[]) => boolean>>

/** Builds a table of filters whose values need no validation. */
export const withAnyValue = <Item>(table: SimpleTable<Item>): FilterTable<Item> =>
  Object.fromEntries(
    Object.entries(table).map(([name, matches]) => [name, values => item => matches(item, values)]),
  )

/** Returns a predicate that applies all of the request's filters. */
export const requestFilter = <Item>(request: Query, table: SimpleTable<Item>): ((item: Item) => boolean) =>
  filterBy(readFilters(request, Object.keys(table)), withAnyValue(table), null)

/** Whether any value is a prefix of `text`. Docker matches IDs and names by prefix. */
export const isPrefix = (text: string, values: readonly string[]): boolean =>
  values.some(value => text.startsWith(value))

type Labels = Readonly<Record<string, string>>

/** Whether the labels match all selectors. A selector is `key` or `key=value`. */
export const hasLabels = (labels: Labels, selectors: readonly string[]): boolean =>
  selectors.every(text => {
    const at = text.indexOf('=')
    if (at < 0) return Object.hasOwn(labels, text)
    const key = text.slice(0, at)
    return Object.hasOwn(labels, key) && labels[key] === text.slice(at + 1)
  })

/** Parses a boolean filter such as `dangling`. Returns null if it is absent. */
export const flagIn = (filters: Filters, name: string): boolean | null => {
  const [text] = filters.get(name) ?? []
  if (text === undefined) return null
  if (['1', 'true'].includes(text.toLowerCase())) return true
  if (['0', 'false'].includes(text.toLowerCase())) return false
  throw invalid(`invalid filter '${name}=[${text}]'`)
}

/**
 * Returns a predicate for the filters of all `prune` commands: `label`, `label!` and `until`. `until` is a timestamp,
 * or an age such as `10m`.
 */
export const ageAndLabels = (filters: Filters, nowMs: number) => {
  const [until] = filters.get('until') ?? []
  const untilMs = until === undefined ? Number.POSITIVE_INFINITY : parseUntil(until, nowMs)
  return (labels: Labels, createdAtMs: number): boolean =>
    createdAtMs < untilMs &&
    hasLabels(labels, filters.get('label') ?? []) &&
    !(filters.get('label!') ?? []).some(text => hasLabels(labels, [text]))
}

const parseUntil = (text: string, nowMs: number): number => {
  const ago = /[a-z]$/i.test(text) && !text.endsWith('Z') ? toMillis(text) : null
  return ago === null ? instantOf({ query: { until: text } }, 'until')! : nowMs - ago
}
