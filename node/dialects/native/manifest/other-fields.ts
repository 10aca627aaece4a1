/**
 * Applying a workload file changes only the fields that a file can express. This module preserves the other fields,
 * which clients of other APIs have set.
 */
import type { WorkloadSpec } from '../../../../scheduler/index.ts'
import { mergeSpecs } from '../../../api/manifests/shared-workload.ts'
import { FILE_NAMES, GIVEN } from './as-file.ts'
import { FIELDS } from './workload-fields.ts'

/** Spec fields that a file expresses in a different form. */
export const OTHER_FORMS: Readonly<Record<string, readonly string[]>> = {
  '': ['volumePolicies'],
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

/** Returns the known field names at a path. In `pattern`, `*` stands for a list index. */
const namesAt = (pattern: string): ReadonlySet<string> | undefined => {
  const known = FIELDS[pattern]
  if (known === undefined) return undefined
  const names = namesKnown.get(pattern) ?? new Set([...known, ...(OTHER_FORMS[pattern] ?? [])])
  namesKnown.set(pattern, names)
  return names
}

const namesKnown = new Map<string, ReadonlySet<string>>()

/**
 * Whether a file can express the whole value. This is a fast path: it holds for nearly every spec, and every write
 * checks it.
 */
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

/** Returns the part of a value that a file can express. */
const describable = <Value>(value: Value, pattern: string): Value => {
  if (Array.isArray(value)) return value.map(item => describable(item, `${pattern}.*`)) as Value
  const names = namesAt(pattern)
  if (typeof value !== 'object' || value === null || names === undefined) return value
  const entries = Object.entries(value)
    .filter(([name]) => names.has(FILE_NAMES[name] ?? name))
    .map(([name, inner]) => [name, describable(inner, pattern === '' ? name : `${pattern}.${name}`)])
  return Object.fromEntries(entries) as Value
}

/**
 * Merges the fields of the current spec that no file can express into the desired spec. Returns `desired` itself if
 * there are none.
 */
export const withOtherFields = (current: WorkloadSpec, desired: WorkloadSpec): WorkloadSpec =>
  isDescribable(current, '') ? desired : mergeSpecs(describable(current, ''), current, desired)
