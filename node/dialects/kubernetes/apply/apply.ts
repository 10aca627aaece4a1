/**
 * Server-side apply. A field manager sends its full intent for an object, and then owns the fields that it sent. Fields
 * that it owned before and now omits are removed, unless another manager owns them. Changing another manager's field is
 * a conflict, unless the apply is forced.
 */
import { compareText } from '../../../../scheduler/index.ts'
import { isMap, type Json, type JsonMap } from '../../../api/manifests/json.ts'
import { badRequest, StatusFailure } from '../core/errors.ts'
import type { KubernetesObject } from '../core/object.ts'
import type { Schema } from '../schema/schema.ts'
import {
  diffFields,
  emptyFields,
  type FieldPath,
  type Fields,
  fieldsIn,
  formatPath,
  itemKey,
  itemPart,
  SEPARATOR,
} from './fields.ts'
import {
  isSameManager,
  type Manager,
  managersOf,
  trackUpdate,
  type Writer,
  withManagers,
  withoutChanged,
} from './managers.ts'

/** Merges an applied value into the live value. An atomic value, or one without a schema, is replaced. */
const mergeApplied = (current: Json | undefined, serverSideApply: Json, schema: Schema | null): Json => {
  if (schema === null || schema.ownership === 'atomic') return serverSideApply
  if (isMap(current) && isMap(serverSideApply)) {
    const merged = new Map(Object.entries(current))
    for (const [name, value] of Object.entries(serverSideApply))
      merged.set(name, mergeApplied(merged.get(name), value, schema.properties.get(name) ?? schema.items))
    return Object.fromEntries(merged)
  }
  if (!Array.isArray(current) || !Array.isArray(serverSideApply)) return serverSideApply
  return mergeItems(current, serverSideApply, schema)
}

/**
 * Merges an associative list. Applied items appear in the applied order. Every other item stays ahead of the applied
 * items that followed it.
 */
const mergeItems = (
  current: readonly Json[],
  serverSideApply: readonly Json[],
  schema: Schema,
): readonly Json[] => {
  const keyOf = (item: Json): string => itemKey(item, schema)
  const keys = current.map(keyOf)
  const old = new Map(current.map((item, at) => [keys[at]!, item]))
  const appliedKeys = new Set(serverSideApply.map(keyOf))
  const merged = new Set<string>()
  let next = 0
  const result: Json[] = []
  const appendOthers = (): void => {
    for (; next < current.length; next++) {
      const key = keys[next]!
      if (!appliedKeys.has(key)) result.push(current[next]!)
      else if (!merged.has(key)) return
    }
  }
  for (const item of serverSideApply) {
    appendOthers()
    const key = keyOf(item)
    merged.add(key)
    result.push(mergeApplied(old.get(key), item, isMap(item) ? schema.items : null))
  }
  appendOthers()
  return result
}

/** Removes fields. A map or list that becomes empty is removed too. */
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
    const remaining = parts
      .map(([name, part]) => {
        const own = schema.properties.get(name) ?? schema.items
        return [name, withoutParts(part, gone, own, below(`f:${name}`))] as const
      })
      .filter((entry): entry is readonly [string, Json] => entry[1] !== undefined)
    return remaining.length === 0 && parts.length > 0 ? undefined : Object.fromEntries(remaining)
  }
  if (!Array.isArray(value)) return value
  const items = (value as readonly Json[])
    .map(item => itemPart(item, schema))
    .map(part => withoutParts(part.value, gone, part.schema, below(part.key)))
    .filter(item => item !== undefined)
  return items.length === 0 && value.length > 0 ? undefined : items
}

/** The annotation in which client-side `kubectl apply` records its last configuration. */
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration'
/** The field manager of `kubectl apply --server-side`. */
const KUBECTL = 'kubectl'

export type ApplyInput = {
  /** The live object, or null if the apply creates it. */
  readonly current: KubernetesObject | null
  /** The applied configuration: only the fields that the client has an opinion on. */
  readonly config: KubernetesObject
  readonly schema: Schema
  readonly writer: Writer
  /** Takes ownership of conflicting fields from other managers. */
  readonly force: boolean
}

/** Returns the merged object with updated `managedFields`. Throws 400, and 409 on conflicts. */
export const serverSideApply = ({ current, config, schema, writer, force }: ApplyInput): KubernetesObject => {
  if (config.metadata.managedFields !== undefined) throw badRequest('metadata.managedFields must be nil')
  const live = current === null ? null : withFirstManager(current, schema, writer)
  const known = live === null ? [] : managersOf(live)
  const { apiVersion } = config
  const own = { name: writer.name, operation: 'Apply', apiVersion, subresource: '' } as const
  const last = known.find(manager => isSameManager(manager, own))
  const others = known.filter(manager => manager !== last)

  const paths = appliedPaths(fieldsIn(config as JsonMap, schema))
  const merged = mergeApplied((live ?? {}) as JsonMap, config as JsonMap, schema) as JsonMap
  const owned = [...paths, ...others.flatMap(manager => [...manager.paths])]
  const result = withoutFields(merged, abandoned(last?.paths ?? new Set(), owned), schema) as KubernetesObject

  const before = live === null ? emptyFields(schema) : fieldsIn(live as JsonMap, schema)
  const difference = diffFields(before, fieldsIn(result as JsonMap, schema))
  const conflicts = others
    .map(manager => ({ manager, paths: [...manager.paths.intersection(difference.changed)] }))
    .filter(conflict => conflict.paths.length > 0)
  if (!force) {
    const allowed = writer.name === KUBECTL && live !== null ? unchangedSinceApply(live, schema) : new Set()
    const real = conflicts
      .map(conflict => ({ ...conflict, paths: conflict.paths.filter(path => !allowed.has(path)) }))
      .filter(conflict => conflict.paths.length > 0)
    if (real.length > 0) throw conflictError(real)
  }
  const isChange =
    difference.changed.size > 0 || difference.removed.size > 0 || !isSameSet(paths, last?.paths)
  const time = isChange ? writer.time : last?.time
  const managers = [...others.map(manager => withoutChanged(manager, difference)), { ...own, paths, time }]
  return withManagers(writer.name === KUBECTL ? withLastApplied(result, config) : result, managers)
}

/**
 * Assigns the fields of an object without `managedFields` to the manager `before-first-apply`, so that conflicts are
 * detected.
 */
const withFirstManager = (object: KubernetesObject, schema: Schema, writer: Writer): KubernetesObject =>
  managersOf(object).length > 0
    ? object
    : trackUpdate(null, object, schema, { ...writer, name: 'before-first-apply' })

const appliedPaths = (fields: Fields): ReadonlySet<FieldPath> =>
  new Set([...fields].filter(([, { type }]) => type !== 'group').map(([path]) => path))

/**
 * Returns the fields to prune: the manager applied them last time, and now no manager owns them or any field below
 * them.
 */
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

/**
 * Returns the fields that still have the values of the last client-side `kubectl apply`. They move to the new manager
 * without a conflict.
 */
const unchangedSinceApply = (live: KubernetesObject, schema: Schema): ReadonlySet<FieldPath> => {
  try {
    const last = JSON.parse(live.metadata.annotations?.[LAST_APPLIED] ?? '{}') as JsonMap
    const fields = fieldsIn(last, schema)
    const { changed, removed } = diffFields(fields, fieldsIn(live as JsonMap, schema))
    return appliedPaths(fields).difference(changed).difference(removed)
  } catch {
    // Any client can write the annotation, so it may be invalid JSON.
    return new Set()
  }
}

/** Updates the last-applied annotation, if the object has one, so that client-side `kubectl apply` keeps working. */
const withLastApplied = (object: KubernetesObject, config: KubernetesObject): KubernetesObject => {
  if (!object.metadata.annotations?.[LAST_APPLIED]) return object
  const { [LAST_APPLIED]: _, ...annotations } = config.metadata.annotations ?? {}
  const text = JSON.stringify({ ...config, metadata: { ...config.metadata, annotations } })
  const all = { ...object.metadata.annotations, [LAST_APPLIED]: `${text}\n` }
  return { ...object, metadata: { ...object.metadata, annotations: all } }
}

type Conflict = { readonly manager: Manager; readonly paths: readonly FieldPath[] }

const conflictError = (found: readonly Conflict[]): Error => {
  const conflicts = found
    .map(({ manager, paths }) => ({ owner: formatManager(manager), fields: paths.map(formatPath) }))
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

const formatManager = ({ name, operation, apiVersion, subresource }: Manager): string =>
  [
    JSON.stringify(name),
    ...(subresource === '' ? [] : [`with subresource ${JSON.stringify(subresource)}`]),
    ...(operation === 'Update' ? [`using ${apiVersion}`] : []),
  ].join(' ')
