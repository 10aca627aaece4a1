/** Server-side apply: a client sends all that it wants of an object, and owns these fields from then on. */
import { compareText } from '../../../../scheduler/index.ts'
import { isMap, type Json, type JsonMap } from '../../../api/manifests/json.ts'
import { badRequest, StatusFailure } from '../core/errors.ts'
import type { KubernetesObject } from '../core/object.ts'
import type { Schema } from '../schema/schema.ts'
import {
  differenceOf,
  emptyFields,
  type FieldPath,
  type Fields,
  fieldsIn,
  itemKey,
  itemPart,
  pathText,
  SEPARATOR,
} from './fields.ts'
import {
  dispossessed,
  isSameManager,
  type Manager,
  managersOf,
  trackUpdate,
  type Writer,
  withManagers,
} from './managers.ts'

/** `schema` null: unknown, then the value is replaced. */
const mergeApplied = (present: Json | undefined, applied: Json, schema: Schema | null): Json => {
  if (schema === null || schema.ownership === 'atomic') return applied
  if (isMap(present) && isMap(applied)) {
    const merged = new Map(Object.entries(present))
    for (const [name, value] of Object.entries(applied))
      merged.set(name, mergeApplied(merged.get(name), value, schema.properties.get(name) ?? schema.items))
    return Object.fromEntries(merged)
  }
  if (!Array.isArray(present) || !Array.isArray(applied)) return applied
  return mergeItems(present, applied, schema)
}

/** Items of others come first, and those that the client applies stand in its order. */
const mergeItems = (present: readonly Json[], applied: readonly Json[], schema: Schema): readonly Json[] => {
  const keyOf = (item: Json): string => itemKey(item, schema)
  const keys = present.map(keyOf)
  const old = new Map(present.map((item, at) => [keys[at]!, item]))
  const wanted = new Set(applied.map(keyOf))
  const merged = new Set<string>()
  let next = 0
  const result: Json[] = []
  const takeOthers = (): void => {
    for (; next < present.length; next++) {
      const key = keys[next]!
      if (!wanted.has(key)) result.push(present[next]!)
      else if (!merged.has(key)) return
    }
  }
  for (const item of applied) {
    takeOthers()
    const key = keyOf(item)
    merged.add(key)
    result.push(mergeApplied(old.get(key), item, isMap(item) ? schema.items : null))
  }
  takeOthers()
  return result
}

/** Maps and lists that lose all they had go too. */
const withoutFields = (object: JsonMap, gone: ReadonlySet<FieldPath>, schema: Schema): JsonMap =>
  (withoutParts(object, gone, schema, '') ?? {}) as JsonMap

const withoutParts = (
  value: Json,
  gone: ReadonlySet<FieldPath>,
  schema: Schema | null,
  path: FieldPath,
): Json | undefined => {
  if (gone.has(path)) return undefined
  if (schema === null || schema.ownership === 'atomic') return value
  const below = (key: string): FieldPath => (path === '' ? key : `${path}${SEPARATOR}${key}`)
  if (isMap(value)) {
    const parts = Object.entries(value)
    const kept = parts
      .map(([name, part]) => {
        const own = schema.properties.get(name) ?? schema.items
        return [name, withoutParts(part, gone, own, below(`f:${name}`))] as const
      })
      .filter((entry): entry is readonly [string, Json] => entry[1] !== undefined)
    return kept.length === 0 && parts.length > 0 ? undefined : Object.fromEntries(kept)
  }
  if (!Array.isArray(value)) return value
  const items = (value as readonly Json[])
    .map(item => itemPart(item, schema))
    .map(part => withoutParts(part.value, gone, part.schema, below(part.key)))
    .filter(item => item !== undefined)
  return items.length === 0 && value.length > 0 ? undefined : items
}

/** Where `kubectl apply` without `--server-side` keeps what it has sent. */
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration'
/** The manager of `kubectl apply --server-side`. */
const KUBECTL = 'kubectl'

export type Applied = {
  /** Null: the object is new. */
  readonly present: KubernetesObject | null
  /** Only what the client wants. */
  readonly wanted: KubernetesObject
  readonly schema: Schema
  readonly writer: Writer
  /** Takes fields from other managers. */
  readonly force: boolean
}

/** The object with the new fields and their owners. Throws 400 and 409. */
export const applied = ({ present, wanted, schema, writer, force }: Applied): KubernetesObject => {
  if (wanted.metadata.managedFields !== undefined) throw badRequest('metadata.managedFields must be nil')
  const live = present === null ? null : withFirstManager(present, schema, writer)
  const known = live === null ? [] : managersOf(live)
  const { apiVersion } = wanted
  const own = { name: writer.name, operation: 'Apply', apiVersion, subresource: '' } as const
  const last = known.find(manager => isSameManager(manager, own))
  const others = known.filter(manager => manager !== last)

  const paths = appliedPaths(fieldsIn(wanted as JsonMap, schema))
  const merged = mergeApplied((live ?? {}) as JsonMap, wanted as JsonMap, schema) as JsonMap
  const owned = [...paths, ...others.flatMap(manager => [...manager.paths])]
  const result = withoutFields(merged, abandoned(last?.paths ?? new Set(), owned), schema) as KubernetesObject

  const before = live === null ? emptyFields(schema) : fieldsIn(live as JsonMap, schema)
  const difference = differenceOf(before, fieldsIn(result as JsonMap, schema))
  const conflicts = others
    .map(manager => ({ manager, paths: [...manager.paths.intersection(difference.changed)] }))
    .filter(conflict => conflict.paths.length > 0)
  if (!force) {
    const allowed = writer.name === KUBECTL && live !== null ? unchangedSinceApply(live, schema) : new Set()
    const real = conflicts
      .map(conflict => ({ ...conflict, paths: conflict.paths.filter(path => !allowed.has(path)) }))
      .filter(conflict => conflict.paths.length > 0)
    if (real.length > 0) throw conflicting(real)
  }
  const isChange =
    difference.changed.size > 0 || difference.removed.size > 0 || !isSameSet(paths, last?.paths)
  const time = isChange ? writer.time : last?.time
  const managers = [...others.map(manager => dispossessed(manager, difference)), { ...own, paths, time }]
  return withManagers(writer.name === KUBECTL ? withLastApplied(result, wanted) : result, managers)
}

/** Objects from before the first apply belong to somebody, so that a conflict shows. */
const withFirstManager = (object: KubernetesObject, schema: Schema, writer: Writer): KubernetesObject =>
  managersOf(object).length > 0
    ? object
    : trackUpdate(null, object, schema, { ...writer, name: 'before-first-apply' })

const appliedPaths = (fields: Fields): ReadonlySet<FieldPath> =>
  new Set([...fields].filter(([, { type }]) => type !== 'group').map(([path]) => path))

/** What this manager had applied, and nobody owns now, nor anything below it. */
const abandoned = (last: ReadonlySet<FieldPath>, owned: readonly FieldPath[]): ReadonlySet<FieldPath> => {
  const needed = new Set<FieldPath>()
  for (const path of owned)
    for (let end = path.length; end > 0; end = path.lastIndexOf(SEPARATOR, end - 1)) {
      const above = path.slice(0, end)
      if (needed.has(above)) break
      needed.add(above)
    }
  return last.difference(needed)
}

const isSameSet = (a: ReadonlySet<string>, b: ReadonlySet<string> | undefined): boolean =>
  b !== undefined && a.size === b.size && a.isSubsetOf(b)

/** Fields that still have the values of the last `kubectl apply` without `--server-side`. They move to the new manager. */
const unchangedSinceApply = (live: KubernetesObject, schema: Schema): ReadonlySet<FieldPath> => {
  try {
    const last = JSON.parse(live.metadata.annotations?.[LAST_APPLIED] ?? '{}') as JsonMap
    const fields = fieldsIn(last, schema)
    const { changed, removed } = differenceOf(fields, fieldsIn(live as JsonMap, schema))
    return appliedPaths(fields).difference(changed).difference(removed)
  } catch {
    // Any client may write the annotation.
    return new Set()
  }
}

/** Keeps the annotation right, so that `kubectl apply` without `--server-side` goes on working. */
const withLastApplied = (object: KubernetesObject, wanted: KubernetesObject): KubernetesObject => {
  if (!object.metadata.annotations?.[LAST_APPLIED]) return object
  const { [LAST_APPLIED]: _, ...annotations } = wanted.metadata.annotations ?? {}
  const text = JSON.stringify({ ...wanted, metadata: { ...wanted.metadata, annotations } })
  const all = { ...object.metadata.annotations, [LAST_APPLIED]: `${text}\n` }
  return { ...object, metadata: { ...object.metadata, annotations: all } }
}

type Conflict = { readonly manager: Manager; readonly paths: readonly FieldPath[] }

const conflicting = (found: readonly Conflict[]): Error => {
  const conflicts = found
    .map(({ manager, paths }) => ({ owner: managerText(manager), fields: paths.map(pathText) }))
    .toSorted((a, b) => compareText(a.owner, b.owner))
  const causes = conflicts.flatMap(({ owner, fields }) =>
    fields.map(field => ({ reason: 'FieldManagerConflict', message: `conflict with ${owner}`, field })),
  )
  const lines = conflicts.flatMap(({ owner, fields }) => [
    `conflicts with ${owner}:`,
    ...fields.map(field => `- ${field}`),
  ])
  const text =
    causes.length === 1
      ? `1 conflict: ${causes[0]!.message}: ${causes[0]!.field}`
      : `${causes.length} conflicts: ${lines.join('\n')}`
  return new StatusFailure(409, `Apply failed with ${text}`, { details: { causes } })
}

const managerText = ({ name, operation, apiVersion, subresource }: Manager): string =>
  [
    JSON.stringify(name),
    ...(subresource === '' ? [] : [`with subresource ${JSON.stringify(subresource)}`]),
    ...(operation === 'Update' ? [`using ${apiVersion}`] : []),
  ].join(' ')
