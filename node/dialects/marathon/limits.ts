/**
 * Size limits of Marathon and Chronos requests. Routes check them before they translate a document, so that no request
 * blocks the event loop. requests/body-limits.ts has already limited the nesting depth and the total number of values.
 * Translations do not check these limits, because they also read documents that earlier versions have stored. Pure.
 */

import type { Json, JsonMap } from '../../api/manifests/json.ts'
import { childOf, type PathNode, pathTree } from '../../api/manifests/paths.ts'
import { invalid } from '../../diagnostics/errors.ts'

/** The limit for apps in one request, and also for groups. Translating an app takes about a millisecond. */
export const APPS_MAX = 250
/**
 * The limit for regular expressions in the constraints of one request. They match in linear time, but each may take a
 * millisecond to compile.
 */
const PATTERNS_MAX = 250
/** The limit for path segments of an id in a group. */
export const GROUP_DEPTH_MAX = 16
/** The scheduler's own limit. */
export const DEPENDENCIES_MAX = 100
export const ID_LENGTH_MAX = 512
export const SCHEDULE_LENGTH_MAX = 256
export const DURATION_LENGTH_MAX = 64

/** The default limit for entries of a list or map. Workload files allow the same number of variables. */
const ENTRIES_MAX = 256
/**
 * The default limit for characters of a string. Linux cannot start a process with a longer argument or environment
 * variable.
 */
const STRING_LENGTH_MAX = 128 * 1_024
const PATH_LENGTH_MAX = 1_024
const LABELS_MAX = 1_000
const ARGUMENTS_MAX = 1_000

/** The limits for the fields of apps, pods and jobs that differ from the defaults. */
const LIMITS = pathTree<number>({
  id: ID_LENGTH_MAX,
  name: ID_LENGTH_MAX,
  dependencies: DEPENDENCIES_MAX,
  'dependencies[]': ID_LENGTH_MAX,
  parents: DEPENDENCIES_MAX,
  'parents[]': ID_LENGTH_MAX,
  labels: LABELS_MAX,
  'labels.*': 256 * 1_024,
  args: ARGUMENTS_MAX,
  arguments: ARGUMENTS_MAX,
  healthChecks: 8,
  containers: 20,
  volumes: 100,
  'containers[].volumeMounts': 100,
  // A low limit, because each use of a secret copies its source.
  'secrets.*.source': PATH_LENGTH_MAX,
  schedule: SCHEDULE_LENGTH_MAX,
  scheduleTimeZone: SCHEDULE_LENGTH_MAX,
  epsilon: DURATION_LENGTH_MAX,
  'container.volumes[].containerPath': PATH_LENGTH_MAX,
  'container.volumes[].hostPath': PATH_LENGTH_MAX,
  'containers[].volumeMounts[].mountPath': PATH_LENGTH_MAX,
  'volumes[].host': PATH_LENGTH_MAX,
})

/**
 * Output fields that clients send back with an app they have read. They are exempt, because they grow with the
 * instances and are never read.
 */
const OUTPUT: ReadonlySet<string> = new Set(['tasks', 'readinessCheckResults', 'deployments'])

/** Throws E_INVALID. `what` is the subject of the message "… has 300 entries". */
export const assertAtMost = (what: string, size: number, unit: string, limit: number): void => {
  if (size > limit)
    throw invalid(`${what.slice(0, ID_LENGTH_MAX)} has ${size} ${unit}; the limit is ${limit}`)
}

/** Throws E_INVALID for too many apps in one request, or too many patterns in all of them together. */
export const assertAppCount = (apps: readonly JsonMap[]): void => {
  assertAtMost('the request', apps.length, 'apps', APPS_MAX)
  const patterns = apps
    .flatMap(({ constraints }): readonly Json[] => (Array.isArray(constraints) ? constraints : []))
    .filter(constraint => Array.isArray(constraint) && /^(?:UN)?LIKE$/i.test(String(constraint[1])))
  assertAtMost('the request', patterns.length, 'LIKE and UNLIKE constraints', PATTERNS_MAX)
}

const sizeOf = (value: Json | undefined): number => {
  if (typeof value === 'string' || Array.isArray(value)) return value.length
  return typeof value === 'object' && value !== null ? Object.keys(value).length : 0
}

/** Throws E_INVALID. A field that already exceeds its limit in the `stored` document may keep its size. */
export const assertDocumentSize = (document: JsonMap, stored: JsonMap | null): void => {
  const visit = (value: Json, old: Json | undefined, path: string, node: PathNode<number> | undefined) => {
    const isString = typeof value === 'string'
    const size = sizeOf(value)
    const limit = node?.value ?? (isString ? STRING_LENGTH_MAX : ENTRIES_MAX)
    if (size > limit && size > sizeOf(old))
      assertAtMost(path || 'the document', size, isString ? 'characters' : 'entries', limit)
    if (typeof value !== 'object' || value === null) return
    const isList = Array.isArray(value)
    for (const [name, inner] of Object.entries(value as JsonMap)) {
      if (path === '' && OUTPUT.has(name)) continue
      const innerPath = isList ? `${path}[${name}]` : path === '' ? name : `${path}.${name}`
      visit(inner, (old as JsonMap | null)?.[name], innerPath, childOf(node, isList ? '[]' : name))
    }
  }
  visit(document, stored, '', LIMITS)
}
