/** Filters of lists, as Docker's clients write them. A wrong name or value throws E_INVALID. */

import { isMap } from '../../api/manifests/json.ts'
import { toMillis } from '../../api/manifests/quantities.ts'
import type { ApiRequest } from '../../api/requests/request.ts'
import { invalid } from '../../diagnostics/errors.ts'
import { instantOf, wrongValue } from './parameters.ts'

type Query = Pick<ApiRequest, 'query'>

/** All values of each filter. */
export type Filters = ReadonlyMap<string, readonly string[]>

/** `known`: the names that the request takes. docker sends `{"label":{"a=b":true}}`, docker-compose `{"label":["a=b"]}`. */
export const filtersOf = ({ query }: Query, known: readonly string[]): Filters => {
  const text = query.filters ?? ''
  const given = text === '' ? {} : parsed(text)
  const filters = Object.entries(given).map(([name, values]) => [name, valuesOf(name, values)] as const)
  const unknown = filters.find(([name]) => !known.includes(name))
  if (unknown !== undefined)
    throw invalid({
      message: `invalid filter '${unknown[0]}'`,
      why: `there are ${known.join(', ')}`,
    })
  return new Map(filters.filter(([, values]) => values.length > 0))
}

const parsed = (text: string): object => {
  try {
    const value: unknown = JSON.parse(text)
    if (isMap(value)) return value
  } catch {
    // The error below says it.
  }
  throw wrongValue('filters', text, 'JSON such as {"label":["app=web"]}')
}

const valuesOf = (name: string, values: unknown): readonly string[] => {
  const list = isMap(values) ? keptKeys(values) : values
  if (Array.isArray(list) && list.every(value => typeof value === 'string')) return list
  throw invalid(`the filter ${name} must have a list of texts`)
}

const keptKeys = (values: object): readonly string[] =>
  Object.entries(values)
    .filter(([, isSet]) => isSet !== false)
    .map(([value]) => value)

/** By the name of a filter: the test that its values make. `Scope`: what that needs to know. */
export type FilterTable<Item, Scope = unknown> = Readonly<
  Record<string, (values: readonly string[], scope: Scope) => (item: Item) => boolean>
>

/** Whether an item passes all filters. */
export const filterBy = <Item, Scope>(filters: Filters, table: FilterTable<Item, Scope>, scope: Scope) => {
  const all = [...filters].map(([name, values]) => table[name]!(values, scope))
  return (item: Item): boolean => all.every(matches => matches(item))
}

type SimpleTable<Item> = Readonly<Record<string, (item: Item, values: readonly string[]) => boolean>>

/** For filters that take any value. */
export const withAnyValue = <Item>(table: SimpleTable<Item>): FilterTable<Item> =>
  Object.fromEntries(
    Object.entries(table).map(([name, matches]) => [name, values => item => matches(item, values)]),
  )

/** Whether an item passes all filters of the request. */
export const requestFilter = <Item>(request: Query, table: SimpleTable<Item>): ((item: Item) => boolean) =>
  filterBy(filtersOf(request, Object.keys(table)), withAnyValue(table), null)

/** The start of an id or a name is enough, as at Docker's own servers. */
export const isPrefix = (text: string, values: readonly string[]): boolean =>
  values.some(value => text.startsWith(value))

type Labels = Readonly<Record<string, string>>

/** Every one of them: a key, or `key=value`. */
export const hasLabels = (labels: Labels, wanted: readonly string[]): boolean =>
  wanted.every(text => {
    const at = text.indexOf('=')
    if (at < 0) return Object.hasOwn(labels, text)
    const key = text.slice(0, at)
    return Object.hasOwn(labels, key) && labels[key] === text.slice(at + 1)
  })

/** Of a filter such as `dangling`. Null: not given. */
export const flagIn = (filters: Filters, name: string): boolean | null => {
  const [text] = filters.get(name) ?? []
  if (text === undefined) return null
  if (['1', 'true'].includes(text.toLowerCase())) return true
  if (['0', 'false'].includes(text.toLowerCase())) return false
  throw invalid(`invalid filter '${name}=[${text}]'`)
}

/** The filters that all `prune` commands share: `label`, `label!`, and `until`, which is a time or `10m` for so long ago. */
export const ageAndLabels = (filters: Filters, nowMs: number) => {
  const [until] = filters.get('until') ?? []
  const untilMs = until === undefined ? Number.POSITIVE_INFINITY : instantBefore(until, nowMs)
  return (labels: Labels, createdAtMs: number): boolean =>
    createdAtMs < untilMs &&
    hasLabels(labels, filters.get('label') ?? []) &&
    !(filters.get('label!') ?? []).some(text => hasLabels(labels, [text]))
}

const instantBefore = (text: string, nowMs: number): number => {
  const ago = /[a-z]$/i.test(text) && !text.endsWith('Z') ? toMillis(text) : null
  return ago === null ? instantOf({ query: { until: text } }, 'until')! : nowMs - ago
}
