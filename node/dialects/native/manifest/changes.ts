/** Diffs two specs of a workload: one line per changed field, named as in a workload file. */
import { isSame, type WorkloadSpec } from '../../../../scheduler/index.ts'
import { asFile } from './as-file.ts'
import { withPoliciesOnMounts } from './volume-policy-fields.ts'

type Limits = { readonly lines: number; readonly valueLength: number }
const SUMMARY: Limits = { lines: 12, valueLength: 60 }
/** The limits for a full diff. */
export const IN_FULL: Limits = { lines: 1_000, valueLength: 4_096 }
const NONE = 'none'
/**
 * Paths whose values are redacted. Environment variables, request headers and password hashes are often secret, and
 * diffs end up in CI logs.
 */
const SECRET =
  /^pod\.containers\[\d+\]\.(?:env|\w+\.http\.headers)\.|^sites\[\d+\]\.(?:basicAuth\.users|requestHeaders\.)|labels\..*(?:basic_?auth|customrequestheaders|header_up|request_header)/i

/** Returns lines such as `pod.containers[0].image: nginx:1.26 → nginx:1.27`. */
export const changesOf = (
  before: WorkloadSpec,
  after: WorkloadSpec,
  limits: Limits = SUMMARY,
): readonly string[] => {
  const [from, to] = differing(withPoliciesOnMounts(before) as Fields, withPoliciesOnMounts(after) as Fields)
  const lines = [...changes({ before: asFile(from), after: asFile(to), path: '' }, limits)]
  const more = lines.length - limits.lines
  return more > 0 ? [...lines.slice(0, limits.lines), `and ${more} more`] : lines
}

type Fields = Readonly<Record<string, unknown>>
type Two<Value> = readonly [before: Value, after: Value]

/**
 * Returns both specs without their equal fields, at the level of the workload, the pod and each container. This keeps
 * the diff cheap, since every write computes it.
 */
const differing = (before: Fields, after: Fields): Two<Fields> => {
  const left: Two<Record<string, unknown>> = [{}, {}]
  for (const name of new Set([...Object.keys(before), ...Object.keys(after)])) {
    if (isSame(before[name], after[name])) continue
    const [from, to] = name === 'pod' || name === 'containers' ? inner(before[name], after[name]) : []
    if (name in before) left[0][name] = from ?? before[name]
    if (name in after) left[1][name] = to ?? after[name]
  }
  return left
}

const inner = (before: unknown, after: unknown): Two<unknown> => {
  if (!Array.isArray(before) || !Array.isArray(after)) return differing(before as Fields, after as Fields)
  const count = Math.min(before.length, after.length)
  const pairs = before.slice(0, count).map((one: Fields, at) => differing(one, after[at] as Fields))
  return [
    [...pairs.map(([from]) => from), ...before.slice(count)],
    [...pairs.map(([, to]) => to), ...after.slice(count)],
  ]
}

type Pair = { readonly before: unknown; readonly after: unknown; readonly path: string }

function* changes({ before, after, path }: Pair, limits: Limits): Generator<string> {
  if (isTree(before) && isTree(after)) {
    const isList = Array.isArray(after)
    for (const key of new Set([...Object.keys(before), ...Object.keys(after)])) {
      const inner = isList ? `${path}[${key}]` : path === '' ? key : `${path}.${key}`
      yield* changes({ before: before[key], after: after[key], path: inner }, limits)
    }
    return
  }
  const [from, to] = [formatValue(before), formatValue(after)]
  if (from === to) return
  const hasValues = !isTree(before) && !isTree(after) && !SECRET.test(path)
  const { valueLength } = limits
  if (hasValues) yield `${path}: ${truncate(from, valueLength)} → ${truncate(to, valueLength)}`
  else yield `${path}: ${from === NONE ? 'new' : to === NONE ? 'removed' : 'changed'}`
}

/** Whether the value is a map or a list of maps. A list of scalars, such as a command, is compared as one string. */
const isTree = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !(Array.isArray(value) && value.every(item => !isTree(item)))

const formatValue = (value: unknown): string => {
  if (value === null || value === undefined) return NONE
  const text = isTree(value) ? JSON.stringify(value) : Array.isArray(value) ? value.join(' ') : String(value)
  return text === '' ? NONE : text
}

const truncate = (text: string, lengthMax: number): string =>
  text.length <= lengthMax ? text : `${text.slice(0, lengthMax - 1)}…`
