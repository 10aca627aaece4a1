/** Limits on the size of a workload's spec, for all APIs. They are not in `validateSpec`, because `apply` must accept what older versions wrote. */
import type { WorkloadSpec } from '../../../../scheduler/index.ts'
import { invalid } from '../../../diagnostics/errors.ts'

/** Variables, labels, mounts and every other list or map. Large real pods have several hundred variables. */
const ENTRIES_MAX = 1_000
/** Commands may name many files. */
const WORDS_MAX = 10_000
const WORD_LISTS: ReadonlySet<string> = new Set(['command', 'entrypoint'])
/** Of all its texts. Bodies are smaller, but placeholders and defaults expand them. */
const TEXT_LENGTH_MAX = 1.5 * 1024 * 1024

/** Throws E_INVALID. What an earlier version stored may keep its size. `present`: the stored spec, if any. */
export const checkSpecSize = (spec: WorkloadSpec, present: WorkloadSpec | null): void => {
  const { entries, length } = measure(spec)
  if (entries > ENTRIES_MAX) checkEntries(spec, present, '', '')
  if (length > TEXT_LENGTH_MAX && length > measure(present).length)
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

/** The entries of all lists and maps, and the characters of all texts. Every write pays for this pass, so it allocates little. */
const measure = (value: unknown, size: Size = { entries: 0, length: 0 }): Size => {
  if (typeof value === 'string') size.length += value.length
  else if (typeof value === 'object' && value !== null)
    for (const key in value) {
      size.entries++
      measure(Reflect.get(value, key), size)
    }
  return size
}

const checkEntries = (value: object, present: unknown, path: string, name: string): void => {
  const stored = typeof present === 'object' && present !== null ? present : {}
  const entries = Object.entries(value)
  const max = WORD_LISTS.has(name) ? WORDS_MAX : ENTRIES_MAX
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
