/** Compares a real engine's recorded result with a cluster's result for the same step. */
import { normalize } from '../normalize.ts'
import { EXCEPTIONS } from './exceptions.ts'
import type { Noted } from './note.ts'

/** Numeric fields that differ between runs: times, sizes and process ids. */
const CHANGING = /^(Created|CreatedAt|Pid|Size|VirtualSize|SpaceReclaimed|UpdatedAt|Index|mtime|size)$/

/** A flattened result: each value is keyed by its path, such as `result.HostConfig.Memory`. */
export type Step = { readonly step: string; readonly values: Readonly<Record<string, string>> }

/** Normalizes a string. Each engine has its own directory, and its storage driver depends on the file system. */
const normalizeValue = (text: string, nodes: readonly string[]): string =>
  normalize(text, nodes)
    .replaceAll(/[\w/-]*\/tutti-docker-[\w-]+/g, 'ENGINE')
    .replace(/^(overlay2|vfs)$/, 'STORAGE')

/** Flattens a value into paths. Empty maps and lists count as null, because clients treat them alike. */
const flatten = (
  value: unknown,
  path: string,
  nodes: readonly string[],
): readonly (readonly [path: string, text: string])[] => {
  if (typeof value !== 'object' || value === null) {
    const isChanging = typeof value === 'number' && value !== 0 && CHANGING.test(path.split('.').at(-1)!)
    return [
      [
        path,
        typeof value === 'string' ? normalizeValue(value, nodes) : isChanging ? 'NUMBER' : String(value),
      ],
    ]
  }
  const entries = Object.entries(value)
  if (entries.length === 0) return [[path, 'null']]
  if (Array.isArray(value) && value.every(item => typeof item === 'string'))
    return value.map(item => [`${path}[${normalize(item, nodes)}]`, 'there'])
  return entries.flatMap(([name, inner]) => flatten(inner, `${path}.${normalize(name, nodes)}`, nodes))
}

const isException = (part: string, step: string, path: string): boolean =>
  EXCEPTIONS.some(one => one.path.test(path) && (one.step === undefined || one.step.test(`${part}: ${step}`)))

/** Flattens a result, and omits the paths in `EXCEPTIONS`. `nodes` are the names of the server's machines. */
export const toStep = (part: string, { step, result, error }: Noted, nodes: readonly string[]): Step => {
  const values = error === undefined ? flatten(result, 'result', nodes) : flatten(error, 'error', nodes)
  return { step, values: Object.fromEntries(values.filter(([path]) => !isException(part, step, path))) }
}

/** An error message only has to start with the engine's, because a cluster appends a reason and a hint. */
const isSame = (path: string, expected: string | undefined, got: string | undefined): boolean =>
  expected === got ||
  (path === 'error.message' &&
    expected !== undefined &&
    expected !== '' &&
    got?.startsWith(expected) === true)

/** Returns one line for each difference. Empty if the steps match. */
export const diffSteps = (engine: Step, cluster: Step): readonly string[] => {
  const [expected, got] = [engine.values, cluster.values]
  return [...new Set([...Object.keys(expected), ...Object.keys(got)])]
    .filter(path => !isSame(path, expected[path], got[path]))
    .map(path => `${engine.step}: ${path}: ${expected[path]} → ${got[path]}`)
}
