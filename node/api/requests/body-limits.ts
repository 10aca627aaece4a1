/**
 * Limits on the structure of request bodies, the same for all APIs and encodings. Handlers run on the thread that also
 * sends heartbeats, and their work grows with the number of values rather than bytes. `cli/docs/reference/limits.md` documents
 * the limits. Pure.
 */
import { isMap } from '../manifests/json.ts'

/** The limit on scalars, lists and maps in one body. A large Deployment has a few thousand. */
export const BODY_VALUES_MAX = 30_000
/** The limit on the entries of one list or map. */
const ENTRIES_MAX = 10_000
/**
 * The limit on maps in one list, such as containers, ports or rules. Each is validated and translated, and some are
 * compared pairwise.
 */
const LISTED_MAPS_MAX = 2_000
/**
 * Paths are limited because warnings, errors and managed fields name a value by its path, which repeats a long key for
 * every nested value.
 */
const PATH_LENGTH_MAX = 8_192
const PATHS_LENGTH_MAX = 16 * 1024 * 1024
const SHOWN_PATH_LENGTH_MAX = 100

const [BACKSLASH, QUOTE, COMMA] = [0x5c, 0x22, 0x2c]
const [OPEN_LIST, CLOSE_LIST, OPEN_MAP, CLOSE_MAP] = [0x5b, 0x5d, 0x7b, 0x7d]

export const TOO_MANY_VALUES = `the body has more than ${BODY_VALUES_MAX} values`

const tooDeep = (depthMax: number): string => `the body nests more than ${depthMax} levels deep`

/**
 * Returns the nesting depth and an upper bound on the number of values, in one pass without allocation. The JSON need
 * not be valid.
 */
export const measureJson = (text: string): { readonly depth: number; readonly values: number } => {
  let [level, depth, values] = [0, 0, 1]
  for (let at = 0; at < text.length; at++) {
    const char = text.charCodeAt(at)
    if (char === QUOTE) {
      for (at++; at < text.length && text.charCodeAt(at) !== QUOTE; at++)
        if (text.charCodeAt(at) === BACKSLASH) at++
    } else if (char === COMMA) values++
    else if (char === OPEN_LIST || char === OPEN_MAP) {
      depth = Math.max(depth, ++level)
      // Commas count all entries but the first.
      const next = text.charCodeAt(at + 1)
      if (next !== CLOSE_LIST && next !== CLOSE_MAP) values++
    } else if (char === CLOSE_LIST || char === CLOSE_MAP) level--
  }
  return { depth, values }
}

/**
 * Returns an error message if the JSON text exceeds a limit, or null. Call it before `JSON.parse`, and `findExcess`
 * afterwards.
 */
export const findJsonExcess = (text: string, depthMax: number): string | null => {
  const { depth, values } = measureJson(text)
  if (depth > depthMax) return tooDeep(depthMax)
  return values > BODY_VALUES_MAX ? TOO_MANY_VALUES : null
}

/**
 * Returns an error message if a decoded document exceeds a limit, or null. It stops at the first violation, so it also
 * terminates on a cycle.
 */
export const findExcess = (document: unknown, depthMax: number): string | null => {
  const path: string[] = []
  let [values, pathsLength] = [0, 0]
  const visit = (value: unknown, pathLength: number): string | null => {
    if (++values > BODY_VALUES_MAX) return TOO_MANY_VALUES
    pathsLength += pathLength
    if (pathLength > PATH_LENGTH_MAX || pathsLength > PATHS_LENGTH_MAX)
      return `the field names at ${formatPath(path)} are too long: a path has at most ${PATH_LENGTH_MAX} characters, and all paths of a body ${PATHS_LENGTH_MAX}`
    if (typeof value !== 'object' || value === null) return null
    if (path.length >= depthMax) return tooDeep(depthMax)
    const keys = Object.keys(value)
    if (keys.length > ENTRIES_MAX)
      return `${formatPath(path)} has ${keys.length} entries, and a list or map has at most ${ENTRIES_MAX}`
    if (Array.isArray(value) && value.length > LISTED_MAPS_MAX && value.some(isMap))
      return `${formatPath(path)} has ${value.length} entries, and a list of maps has at most ${LISTED_MAPS_MAX}`
    for (const key of keys) {
      path.push(key)
      const excess = visit(Reflect.get(value, key), pathLength + key.length + 1)
      if (excess !== null) return excess
      path.pop()
    }
    return null
  }
  return visit(document, 0)
}

const formatPath = (path: readonly string[]): string => {
  const text = path.join('.') || 'the body'
  return text.length > SHOWN_PATH_LENGTH_MAX ? `${text.slice(0, SHOWN_PATH_LENGTH_MAX)}…` : text
}
