/** A workload file changes only what it can describe. Fields that clients of other APIs have set stay. */
import type { WorkloadSpec } from '../../../../scheduler/index.ts'
import { mergeSpecs } from '../../../api/manifests/shared-workload.ts'
import { FIELDS } from '../workload-fields.ts'
import { FILE_NAMES, GIVEN } from './as-file.ts'

/** Fields of a spec that a file writes in another form. */
const OTHER_FORMS: Readonly<Record<string, readonly string[]>> = {
  pod: [...GIVEN],
  ...Object.fromEntries(
    ['health', 'readiness', 'startup'].map(name => [
      `pod.containers.*.${name}`,
      ['type', 'path', 'command', 'tls', 'headers', 'service'],
    ]),
  ),
  'pod.containers.*.hooks.postStart': ['command', 'port', 'path'],
  'pod.containers.*.hooks.preStop': ['command', 'port', 'path'],
  'pod.containers.*.mounts.*': ['source'],
  ...Object.fromEntries(
    ['place.constraints.*', 'place.anyOf.*.*', 'place.podAffinity.*.selector.*'].map(list => [
      list,
      ['attribute', 'operator', 'values', 'hard'],
    ]),
  ),
  'place.podAffinity.*': ['hard'],
}

/** `pattern` is the place of a value, with `*` for a position in a list. */
const namesAt = (pattern: string): ReadonlySet<string> | undefined => {
  const known = FIELDS[pattern]
  if (known === undefined) return undefined
  const names = namesKnown.get(pattern) ?? new Set([...known, ...(OTHER_FORMS[pattern] ?? [])])
  namesKnown.set(pattern, names)
  return names
}

const namesKnown = new Map<string, ReadonlySet<string>>()

/** Nearly every spec is, and each write asks. */
const isDescribable = (value: unknown, pattern: string): boolean => {
  if (typeof value !== 'object' || value === null) return true
  if (Array.isArray(value)) return value.every(item => isDescribable(item, `${pattern}.*`))
  const names = namesAt(pattern)
  if (names === undefined) return true
  for (const [name, inner] of Object.entries(value)) {
    if (!names.has(FILE_NAMES[name] ?? name)) return false
    if (!isDescribable(inner, pattern === '' ? name : `${pattern}.${name}`)) return false
  }
  return true
}

/** The part of a value that a file can describe. */
const describable = <Value>(value: Value, pattern: string): Value => {
  if (Array.isArray(value)) return value.map(item => describable(item, `${pattern}.*`)) as Value
  const names = namesAt(pattern)
  if (typeof value !== 'object' || value === null || names === undefined) return value
  const kept = Object.entries(value)
    .filter(([name]) => names.has(FILE_NAMES[name] ?? name))
    .map(([name, inner]) => [name, describable(inner, pattern === '' ? name : `${pattern}.${name}`)])
  return Object.fromEntries(kept) as Value
}

/** The spec that a file asks for, with the fields of the present one that no file can describe; `asked` itself without such fields. */
export const withOtherFields = (present: WorkloadSpec, asked: WorkloadSpec): WorkloadSpec =>
  isDescribable(present, '') ? asked : mergeSpecs(describable(present, ''), present, asked)
