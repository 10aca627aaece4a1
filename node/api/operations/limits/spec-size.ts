/** Limits on the size of a workload's spec, for all APIs. They are not in `validateSpec`, because `apply` must accept what older versions wrote. */
import type { WorkloadSpec } from '../../../../scheduler/index.ts'
import { invalid } from '../../../diagnostics/errors.ts'

/**
 * The limit for environment variables, labels, mounts and every other list or map. Large real pods have several hundred
 * variables.
 */
const ENTRIES_MAX = 1_000
/** The limit for command arguments, which is higher because a command may name many files. */
const ARGUMENTS_MAX = 10_000
const ARGUMENT_LISTS: ReadonlySet<string> = new Set(['command', 'entrypoint'])
/**
 * The limit on the total length of a spec's strings. Request bodies are smaller, but placeholders and defaults expand
 * them.
 */
const TEXT_LENGTH_MAX = 1.5 * 1024 * 1024

/**
 * `current` is the stored spec, if any. An oversized spec from an earlier version may keep its size. Throws E_INVALID.
 */
export const checkSpecSize = (spec: WorkloadSpec, current: WorkloadSpec | null): void => {
  const { entries, length } = measure(spec)
  if (entries > ENTRIES_MAX) checkEntries(spec, current, '', '')
  if (length > TEXT_LENGTH_MAX && length > measure(current).length)
    throw invalid({
      message: `the workload has ${length} characters of text, and at most ${TEXT_LENGTH_MAX} are allowed`,
      ...ADVICE,
    })
}

const ADVICE = {
  why: 'every node stores the spec of every workload',
  try: 'move the data into a config; tutti help limits',
} as const

type Size = { entries: number; length: number }

/**
 * Counts the entries of all lists and maps, and the characters of all strings. This runs on every write, so it
 * allocates little.
 */
const measure = (value: unknown, size: Size = { entries: 0, length: 0 }): Size => {
  if (typeof value === 'string') size.length += value.length
  else if (typeof value === 'object' && value !== null)
    for (const key in value) {
      size.entries++
      measure(Reflect.get(value, key), size)
    }
  return size
}

const checkEntries = (value: object, current: unknown, path: string, name: string): void => {
  const stored = typeof current === 'object' && current !== null ? current : {}
  const entries = Object.entries(value)
  const max = ARGUMENT_LISTS.has(name) ? ARGUMENTS_MAX : ENTRIES_MAX
  if (entries.length > max && entries.length > Object.keys(stored).length)
    throw invalid({
      message: `${path} has ${entries.length} entries, and at most ${max} are allowed`,
      ...ADVICE,
      facts: { field: path, entriesMax: max },
    })
  for (const [key, inner] of entries) {
    if (typeof inner !== 'object' || inner === null) continue
    const below = Array.isArray(value) ? `${path}[${key}]` : path === '' ? key : `${path}.${key}`
    checkEntries(inner, Reflect.get(stored, key), below, key)
  }
}
