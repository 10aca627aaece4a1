/**
 * Field tables. Each dialect (supported API) has a table that says how Tutti treats every field of its documents, and
 * requests are checked against it.
 */
import {
  classifyUnknown,
  isSame,
  reviewSettings,
  type SettingsReview,
  type UnsupportedSetting,
  type WorkloadSpec,
} from '../../../scheduler/index.ts'
import { invalid } from '../../diagnostics/errors.ts'
import { type Json, type JsonMap, mapFields, mapItems } from './json.ts'
import { nearest } from './nearest.ts'
import { childOf, type PathNode, pathTree, rowsOf } from './paths.ts'

/** The path of a field in a workload spec, such as `count` or `pod.containers[].image`. */
export type SpecPath = PathOf<WorkloadSpec>
type PathOf<Value> = Value extends readonly (infer Item)[]
  ? `[]${Below<Item>}`
  : Value extends object
    ? { [Name in keyof Value & string]: `${Name}${Below<NonNullable<Value[Name]>>}` }[keyof Value & string]
    : never
type Below<Value> = '' | (Value extends readonly unknown[] ? PathOf<Value> : `.${PathOf<Value>}`)

/**
 * The value that is accepted although its field is unsupported, such as the original server's default, or a predicate
 * for such values.
 */
type Unless = Json | ((value: Json) => boolean)
type Unsupported = ({ readonly unless?: Unless } & UnsupportedSetting) | ByValue

/**
 * Classifies a field by its value, even a falsy one. `classify` returns null if the value requests nothing unsupported.
 */
type ByValue = { readonly classify: (value: Json) => UnsupportedSetting | null }

/**
 * How Tutti treats a document field:
 * - one or more spec paths: the dialect's `read` and `write` translate it
 * - `stored`: it is stored without effect, and no client depends on one
 * - `output`: Tutti computes it for responses and ignores it in requests
 * - `warned`: it has no effect, and the client gets a warning
 * - `refused`: it is a security or otherwise essential setting, so the request fails
 *
 * A field that is not in the table gets a warning, or is rejected if its name suggests a security setting.
 */
export type Field = SpecPath | readonly SpecPath[] | 'stored' | 'output' | Unsupported

/**
 * A field table, keyed by paths such as `spec.containers[].image`. An entry also covers nested fields that have no
 * entry of their own.
 */
export type Fields = PathNode<Field>
export const fieldTable = (fields: Readonly<Record<string, Field>>): Fields => pathTree(fields)

export type CheckedDocument = {
  /** The document without its `output` fields. */
  readonly document: Json
  /** One message for each field that has no effect. */
  readonly warnings: readonly string[]
}

const REJECTIONS_LISTED_MAX = 10
/** Warnings travel in response headers, whose size clients limit. */
const WARNINGS_MAX = 30
/** Real documents have up to about 15 levels. */
const DEPTH_MAX = 64

const isDeeper = (value: Json, levels: number): boolean => {
  if (typeof value !== 'object' || value === null) return false
  if (levels === 0) return true
  for (const inner of Array.isArray(value) ? value : Object.values(value))
    if (typeof inner === 'object' && isDeeper(inner, levels - 1)) return true
  return false
}

/**
 * Returns the rejections that a write adds. An earlier version may have stored a setting that is rejected now, and its
 * object can still be scaled, labelled and stopped. `readStored` is called only if there are rejections.
 */
export const findNewRejections = (
  rejections: readonly string[],
  readStored: () => readonly string[],
): readonly string[] => {
  const stored = new Set(rejections.length === 0 ? [] : readStored())
  return rejections.filter(rejection => !stored.has(rejection))
}

/** Throws an E_INVALID that names each rejected setting and says what to do instead. */
export const assertEnforceable = ({ rejections }: Pick<SettingsReview, 'rejections'>): void => {
  if (rejections.length === 0) return
  throw invalid({
    message: rejections.slice(0, REJECTIONS_LISTED_MAX).join('\n'),
    why: 'Tutti rejects fields that it cannot honour, and has changed nothing',
  })
}

/** Throws E_INVALID if a field is rejected. */
export const checkFields = (fields: Fields, received: Json): CheckedDocument => {
  const { document, warnings, rejections } = reviewFields(fields, received)
  assertEnforceable({ rejections })
  return { document, warnings: limitWarnings(warnings) }
}

export const limitWarnings = (warnings: readonly string[]): readonly string[] =>
  warnings.length <= WARNINGS_MAX
    ? warnings
    : [...warnings.slice(0, WARNINGS_MAX), `${warnings.length - WARNINGS_MAX} more fields have no effect`]

/** Classifies every field of a document. */
export const reviewFields = (fields: Fields, received: Json): CheckedDocument & SettingsReview => {
  if (isDeeper(received, DEPTH_MAX)) throw invalid(`the document is nested deeper than ${DEPTH_MAX} levels`)
  const warnings: string[] = []
  const rejections: string[] = []
  const report = (path: string, setting: UnsupportedSetting): void => {
    const review = reviewSettings([[path, setting]])
    warnings.push(...review.warnings)
    rejections.push(...review.rejections)
  }
  const reportUnknown = (path: string, name: string, value: Json, known: Iterable<string>): void => {
    const setting = classifyUnknown(name)
    const guess = warnings.length + rejections.length < WARNINGS_MAX ? nearest(name, known) : null
    const hint = guess === null ? '' : `; did you mean "${guess}"?`
    if ('refused' in setting && !isUnset(value, undefined)) report(path, { refused: setting.refused + hint })
    else warnings.push(`${path} is not a known field and has no effect${hint}`)
  }

  /**
   * Returns the value without `output` fields, or undefined if nothing is left. `covering` is the table entry inherited
   * from a parent field.
   */
  const check = (
    value: Json,
    path: string,
    node: Fields | undefined,
    covering: Field | undefined,
  ): Json | undefined => {
    const field = node?.value ?? covering
    if (field === 'output') return undefined
    const setting = field !== undefined && isUnsupported(field) ? settingOf(field, value) : null
    if (setting !== null) {
      report(path, setting)
      return value
    }
    if (node === undefined || node.children.size === 0) {
      if (field === undefined) reportUnknown(path, path.slice(path.lastIndexOf('.') + 1), value, [])
      return value
    }
    if (Array.isArray(value))
      return mapItems(value, (item, at) => check(item, `${path}[${at}]`, childOf(node, '[]'), field))
    if (typeof value !== 'object' || value === null) return value
    return mapFields(value as JsonMap, (inner, name) => {
      const child = childOf(node, name)
      if (child !== undefined || field !== undefined) return check(inner, joinPath(path, name), child, field)
      reportUnknown(joinPath(path, name), name, inner, node.children.keys())
      return inner
    })
  }

  const document = check(received, '', fields, undefined) ?? {}
  return { document, warnings, rejections }
}

const joinPath = (path: string, name: string): string => (path === '' ? name : `${path}.${name}`)

const isUnsupported = (field: Field): field is Unsupported =>
  typeof field === 'object' && !Array.isArray(field)

const settingOf = (field: Unsupported, value: Json): UnsupportedSetting | null => {
  if ('classify' in field) return field.classify(value)
  return isUnset(value, field.unless) ? null : field
}

/** Go clients send the zero value for fields that their user has not set. */
const isUnset = (value: Json, unless: Unless | undefined): boolean =>
  !value ||
  (typeof value === 'object' && Object.keys(value).length === 0) ||
  (typeof unless === 'function' ? unless(value) : unless !== undefined && isSame(value, unless))

/**
 * Translates a spec path such as `pod.containers[0].image` to the document's path. Null if the document has no such
 * field.
 */
export const findDocumentPath = (fields: Fields, specPath: string): string | null => {
  const pattern = specPath.replace(/\[\d+\]/g, '[]')
  let best: { readonly path: string; readonly length: number } | null = null
  for (const [path, field] of rowsOf(fields)) {
    if (isUnsupported(field)) continue
    for (const target of [field].flat()) {
      const isAbove =
        pattern === target || pattern.startsWith(`${target}.`) || pattern.startsWith(`${target}[`)
      if (isAbove && target.length > (best?.length ?? 0)) best = { path, length: target.length }
    }
  }
  const positions = specPath.match(/\[\d+\]/g) ?? []
  return best?.path.replace(/\[\]/g, () => positions.shift() ?? '') ?? null
}
