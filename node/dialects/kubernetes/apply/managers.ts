/**
 * Field managers: reads and writes `metadata.managedFields`, which records which client owns which fields of an object.
 */
import { compareText, isSame } from '../../../../scheduler/index.ts'
import { isMap, type Json, type JsonMap } from '../../../api/manifests/json.ts'
import type { KubernetesObject, ManagedFields } from '../core/object.ts'
import type { Schema } from '../schema/schema.ts'
import {
  type Difference,
  diffFields,
  diffObjects,
  emptyFields,
  type FieldPath,
  fieldsIn,
  SEPARATOR,
} from './fields.ts'

/** The `fieldsV1` key that marks a field as owned when it also has owned children. */
const SELF = '.'

type Tree = { [key: string]: Tree }

const treeOf = (paths: ReadonlySet<FieldPath>): JsonMap => {
  const root: Tree = {}
  const nodes = new Map<FieldPath, Tree>([['', root]])
  const nodeAt = (path: FieldPath): Tree => {
    const known = nodes.get(path)
    if (known !== undefined) return known
    const end = path.lastIndexOf(SEPARATOR)
    const above = path.slice(0, Math.max(end, 0))
    const parent = nodeAt(above)
    // The marker precedes the children, as in kube-apiserver.
    if (paths.has(above)) parent[SELF] = {}
    const node: Tree = {}
    parent[path.slice(end + 1)] = node
    nodes.set(path, node)
    return node
  }
  for (const path of [...paths].sort()) nodeAt(path)
  return root
}

const pathsIn = (tree: Json | undefined): ReadonlySet<FieldPath> => {
  const paths = new Set<FieldPath>()
  const visit = (node: JsonMap, path: FieldPath): void => {
    const children = Object.entries(node).filter(([key]) => key !== SELF)
    if (path !== '' && (children.length === 0 || Object.hasOwn(node, SELF))) paths.add(path)
    for (const [key, child] of children)
      if (isMap(child)) visit(child, path === '' ? key : `${path}${SEPARATOR}${key}`)
  }
  if (isMap(tree)) visit(tree, '')
  return paths
}

export type Manager = {
  readonly name: string
  /** `Apply` for server-side apply, and `Update` for any other write. */
  readonly operation: 'Apply' | 'Update'
  readonly apiVersion: string
  readonly subresource: string
  readonly time: string | undefined
  readonly paths: ReadonlySet<FieldPath>
}

/** The limit on `Update` managers. Beyond it, the oldest are merged into one. */
const UPDATERS_MAX = 10
const OLD_UPDATERS = 'ancient-changes'

const identityOf = (entry: ManagedFields): Omit<Manager, 'paths'> => ({
  name: entry.manager ?? '',
  operation: entry.operation === 'Apply' ? 'Apply' : 'Update',
  apiVersion: entry.apiVersion ?? '',
  subresource: entry.subresource ?? '',
  time: entry.time,
})

export const managersOf = ({ metadata }: KubernetesObject): readonly Manager[] =>
  (metadata.managedFields ?? []).map(entry => ({ ...identityOf(entry), paths: pathsIn(entry.fieldsV1) }))

const entryOf = ({ name, operation, apiVersion, subresource, time, paths }: Manager): ManagedFields => ({
  manager: name,
  operation,
  apiVersion,
  ...(time === undefined ? {} : { time }),
  fieldsType: 'FieldsV1',
  fieldsV1: treeOf(paths),
  ...(subresource === '' ? {} : { subresource }),
})

export const isSameManager = (a: Omit<Manager, 'paths'>, b: Omit<Manager, 'paths' | 'time'>): boolean =>
  a.name === b.name &&
  a.operation === b.operation &&
  a.subresource === b.subresource &&
  (a.operation === 'Apply' || a.apiVersion === b.apiVersion)

export const withManagers = (object: KubernetesObject, managers: readonly Manager[]): KubernetesObject => {
  const { managedFields, ...metadata } = object.metadata
  const owners = managers.filter(({ paths }) => paths.size > 0)
  if (owners.length === 0) return { ...object, metadata }
  return {
    ...object,
    metadata: { ...metadata, managedFields: capUpdaters(owners).toSorted(compareManagers).map(entryOf) },
  }
}

/** Sorts `Apply` managers first, then by time, oldest first. */
const compareManagers = (a: Manager, b: Manager): number => compareText(keyOf(a), keyOf(b))

const keyOf = ({ operation, time = '', name, apiVersion, subresource }: Manager): string =>
  [operation, time, name, apiVersion, subresource].join(' ')

const capUpdaters = (managers: readonly Manager[]): readonly Manager[] => {
  const updaters = managers.filter(({ operation }) => operation === 'Update')
  if (updaters.length <= UPDATERS_MAX) return managers
  const sorted = updaters.toSorted((a, b) => ((a.time ?? '') < (b.time ?? '') ? -1 : 1))
  const old = new Set(sorted.slice(0, updaters.length - UPDATERS_MAX + 1))
  const last = [...old].at(-1)!
  const paths = new Set([...old].flatMap(manager => [...manager.paths]))
  return [...managers.filter(manager => !old.has(manager)), { ...last, name: OLD_UPDATERS, paths }]
}

/** Removes from a manager the fields that another manager's write changed or removed. */
export const withoutChanged = (manager: Manager, { changed, removed }: Difference): Manager => {
  const paths = manager.paths.difference(changed).difference(removed)
  return paths.size === manager.paths.size ? manager : { ...manager, paths }
}

export type Writer = {
  readonly name: string
  readonly time: string
  /** The subresource that was written, such as `scale`. Absent for a write to the object itself. */
  readonly subresource?: string
}

/**
 * Updates `managedFields` after a create, update or patch: the writer becomes the owner of the fields that it changed.
 */
export const trackUpdate = (
  before: KubernetesObject | null,
  after: KubernetesObject,
  schema: Schema,
  { name, time, subresource = '' }: Writer,
): KubernetesObject => {
  const sent = after.metadata.managedFields
  // A client may edit `managedFields`, or reset it by sending an empty list or one empty entry.
  const isReset = sent !== undefined && (sent.length === 0 || (sent.length === 1 && !sent[0]!.operation))
  const difference =
    before === null
      ? diffFields(emptyFields(schema), fieldsIn(after as JsonMap, schema))
      : diffObjects(before as JsonMap, after as JsonMap, schema)
  const { apiVersion } = after
  const own = { name: name || 'unknown', operation: 'Update', apiVersion, subresource } as const
  const repeated = before && trackRepeatedUpdate(before, after, { ...own, time }, difference)
  if (repeated !== null) return repeated
  const known = isReset ? [] : managersOf(sent === undefined && before !== null ? before : after)
  // An existing object without managers is not tracked until its first apply.
  if (known.length === 0 && before !== null) return withManagers(after, [])
  if (difference.changed.size === 0 && difference.removed.size === 0) return withManagers(after, known)
  const existing = known.find(manager => isSameManager(manager, own))
  const others = known
    .filter(manager => manager !== existing)
    .map(manager => withoutChanged(manager, difference))
  const paths = (existing?.paths ?? new Set<FieldPath>())
    .difference(difference.removed)
    .union(difference.changed)
  const isWriter = difference.changed.size > 0
  return withManagers(after, [...others, { ...own, paths, time: isWriter ? time : existing?.time }])
}

/**
 * A shortcut for the most common update: the latest writer changes only fields that it alone already owns. All field
 * sets then stay as they are, and only its time advances. Returns null for any other update.
 */
const trackRepeatedUpdate = (
  before: KubernetesObject,
  after: KubernetesObject,
  writer: Omit<Manager, 'paths'> & { readonly time: string },
  { changed, removed }: Difference,
): KubernetesObject | null => {
  const stored = before.metadata.managedFields ?? []
  const { managedFields: sent = stored, ...metadata } = after.metadata
  const last = stored.at(-1)
  if (last === undefined || changed.size === 0 || removed.size > 0 || !isSame(sent, stored)) return null
  const isUnchangedBy = (entry: ManagedFields): boolean => {
    const isLast = entry === last
    return (
      isSameManager(identityOf(entry), writer) === isLast &&
      changed.values().every(path => owns(entry, path) === isLast)
    )
  }
  // The entries are sorted by time, so the last one stays last unless the clock went back.
  if (last.time === undefined || last.time > writer.time || !stored.every(isUnchangedBy)) return null
  const managedFields = stored.with(-1, { ...last, time: writer.time })
  return { ...after, metadata: { ...metadata, managedFields } }
}

const owns = ({ fieldsV1 }: ManagedFields, path: FieldPath): boolean => {
  let node = fieldsV1
  for (const key of path.split(SEPARATOR))
    node = isMap(node) && Object.hasOwn(node, key) ? node[key] : undefined
  return isMap(node) && (Object.hasOwn(node, SELF) || Object.keys(node).length === 0)
}
