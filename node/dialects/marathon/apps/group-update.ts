/** Parses a group update into the apps to write and the apps to remove. Pure. */

import { checkFields, fieldTable } from '../../../api/manifests/fields.ts'
import { isMap, type Json, type JsonMap } from '../../../api/manifests/json.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import {
  APPS_MAX,
  assertAppCount,
  assertAtMost,
  assertDocumentSize,
  DEPENDENCIES_MAX,
  GROUP_DEPTH_MAX,
} from '../limits.ts'
import { dependencyPath, parseId } from './translation.ts'

/** The field table of a group. Its apps and subgroups are checked separately. */
const GROUP_FIELDS = fieldTable({
  id: 'name',
  dependencies: 'dependsOn',
  scaleBy: 'count',
  enforceRole: { warned: 'there are no roles; limit the namespace with a quota' },
  pods: { refused: 'create pods with /v2/pods' },
  version: 'output',
})

export const groupPath = (text: string): string => (text.split('/').some(Boolean) ? parseId(text) : '/')

export const isIn = (id: string, group: string): boolean => group === '/' || id.startsWith(`${group}/`)

const childPath = (parent: string, id: Json | undefined): string => {
  const text = String(id ?? '')
  const path = groupPath(text.startsWith('/') ? text : `${parent}/${text}`)
  assertAtMost(path, path.split('/').length - 1, 'levels', GROUP_DEPTH_MAX)
  if (path === parent || isIn(path, parent)) return path
  throw invalid(`${path} is not in its group ${parent}`)
}

/** The group that a request changes. The `id` of the body repeats the end of the URL's path, or selects a group below it. */
export const targetGroup = (urlPath: string, { id }: JsonMap): string => {
  const path = groupPath(urlPath)
  const text = String(id ?? '')
  return !text.startsWith('/') && path.endsWith(groupPath(text)) ? path : childPath(path, text)
}

type ListedGroup = { readonly hasApps: boolean; readonly hasGroups: boolean }

type GroupUpdate = {
  /** The apps, with absolute ids and with the dependencies that they inherit from their groups. */
  readonly apps: readonly JsonMap[]
  /** For each absolute group id, whether the document has `apps` and `groups` for it. */
  readonly groups: ReadonlyMap<string, ListedGroup>
  readonly warnings: readonly string[]
}

const listIn = (group: JsonMap, name: string, id: string): readonly JsonMap[] => {
  const value = group[name] ?? []
  if (Array.isArray(value) && value.every(isMap)) return value as readonly JsonMap[]
  throw invalid(`${name} of the group ${id} must be a list of objects`)
}

const dependenciesIn = ({ dependencies }: JsonMap, id: string): readonly string[] => {
  if (dependencies == null) return []
  if (!Array.isArray(dependencies)) throw invalid(`dependencies of ${id} must be a list of ids`)
  assertAtMost(id, dependencies.length, 'dependencies', DEPENDENCIES_MAX)
  return dependencies.map(each => dependencyPath(String(each), id === '/' ? '' : id))
}

/** Throws E_INVALID. */
export const parseGroupUpdate = (document: JsonMap, rootId: string): GroupUpdate => {
  const apps: JsonMap[] = []
  const groups = new Map<string, ListedGroup>()
  const warnings: string[] = []
  const visit = (group: JsonMap, id: string, inherited: readonly string[]): void => {
    const { apps: ownApps, groups: ownGroups, ...fields } = group
    assertAtMost('the request', groups.size + 1, 'or more groups', APPS_MAX)
    assertDocumentSize(fields, null)
    warnings.push(...checkFields(GROUP_FIELDS, fields).warnings)
    groups.set(id, { hasApps: ownApps != null, hasGroups: ownGroups != null })
    const dependencies = [...inherited, ...dependenciesIn(group, id)]
    assertAtMost(id, dependencies.length, 'dependencies', DEPENDENCIES_MAX)
    const listed = listIn(group, 'apps', id)
    assertAtMost('the request', apps.length + listed.length, 'or more apps', APPS_MAX)
    for (const app of listed) {
      const path = childPath(id, app.id)
      if (path === id) throw invalid(`an app of the group ${id} has no id of its own`)
      apps.push({ ...app, id: path, dependencies: [...dependenciesIn(app, path), ...dependencies] })
    }
    for (const inner of listIn(group, 'groups', id)) {
      const path = childPath(id, inner.id)
      if (groups.has(path)) throw invalid(`the group ${path} is listed twice, or a subgroup has no id`)
      visit(inner, path, dependencies)
    }
  }
  visit(document, rootId, [])
  assertAppCount(apps)
  return { apps, groups, warnings }
}

/** The groups that contain an id, innermost first. */
const ancestorsOf = (id: string): readonly string[] => {
  const parts = id.split('/').slice(0, -1)
  return parts.map((_, at) => parts.slice(0, parts.length - at).join('/') || '/')
}

/**
 * Whether the update removes an app that it does not list. As in Marathon's GroupConversion, an absent `apps` or `groups` leaves that list
 * as it is, at every level.
 */
export const removalRule = ({ apps, groups }: GroupUpdate): ((appId: string) => boolean) => {
  // An id such as `db/main` implicitly lists its ancestor groups.
  const implied = new Set([...apps.map(({ id }) => String(id)), ...groups.keys()].flatMap(ancestorsOf))
  return appId => {
    for (const [level, id] of ancestorsOf(appId).entries()) {
      const listed = groups.get(id)
      if (listed !== undefined) return level === 0 ? listed.hasApps : listed.hasGroups
      if (implied.has(id)) return false
    }
    return false
  }
}

/**
 * Expands a dependency on a group into dependencies on each app in it. `existingIds` lists the apps that already exist.
 */
export const resolveDependencies = (
  apps: readonly JsonMap[],
  existingIds: readonly string[],
): readonly JsonMap[] => {
  const known = new Set([...apps.map(({ id }) => String(id)), ...existingIds])
  const members = Map.groupBy(
    [...known].flatMap(id => ancestorsOf(id).map(group => ({ group, id }))),
    ({ group }) => group,
  )
  return apps.map(({ dependencies, ...app }) => {
    const others = new Set<string>()
    for (const path of new Set(dependencies as readonly string[]))
      for (const { id } of known.has(path) ? [{ id: path }] : (members.get(path) ?? []))
        if (id !== app.id) others.add(id)
    assertAtMost(String(app.id), others.size, 'dependencies', DEPENDENCIES_MAX)
    return others.size === 0 ? app : { ...app, dependencies: [...others] }
  })
}
