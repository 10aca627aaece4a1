/** The version history of a workload. Each template change adds a version, and rollbacks restore one. */

import { isEnded, isReady } from '../../model/lifecycle.ts'
import type { PodTemplate } from '../../model/pod.ts'
import type { Version, Workload, WorkloadSpec } from '../../model/workload.ts'
import { memoized } from '../../objects/memoized.ts'
import { isSame } from '../../primitives/canonical.ts'
import { sameLease } from '../../rules/pods/lease.ts'
import { wasAvailable } from '../../rules/workloads/rollout.ts'
import { hasLivePod, podsOfWorkload, type Tables } from '../../state/tables.ts'
import { sameTemplate } from '../../validate/spec.ts'
import { isOldEntry } from '../protocol.ts'

const VERSIONS_MAX = 10
/** The maximum total length of all versions as JSON. The newest version is always retained. */
const VERSIONS_LENGTH_MAX = 256 * 1024

/**
 * Adds the current version to the history, because `next` replaces it. Any version with the same template as `next`
 * leaves the history.
 */
export const rememberVersion = (
  tables: Tables,
  workload: Workload,
  next: WorkloadSpec,
  atMs: number,
): Workload => {
  if (isOldEntry(tables)) return workload
  const { versions = [], resumed, ...rest } = workload
  const { generation, spec, rollout, origin } = workload
  const ended: Version = {
    generation,
    endedAtMs: atMs,
    spec,
    ...(workload.manifests ? { manifests: workload.manifests } : {}),
    ...(rollout?.state === 'failed' || hasFailed(tables, workload) ? { hasFailed: true } : {}),
    ...(resumed ? { resumed } : {}),
    ...(rollout ? { rollout } : {}),
    ...(origin ? { origin } : {}),
  }
  const isNextTemplate = templateMatcher(next.pod, spec.pod)
  const matching: Version[] = []
  const past: Version[] = []
  for (const version of [...versions, ended])
    (isNextTemplate(version.spec.pod) && sameLease(version.spec, next) ? matching : past).push(version)
  const retained = trimVersions(past)
  const { freshGeneration = 0 } = workload
  const running = matching
    .flatMap(version => runningOf(tables, version, next))
    .filter(other => other >= freshGeneration)
  return {
    ...rest,
    ...(retained.length > 0 ? { versions: retained } : {}),
    ...(running.length > 0 ? { resumed: running } : {}),
  }
}

/**
 * Returns the version's generations whose live pods need no replacement under `next`. A batch always reruns, so it has
 * none.
 */
const runningOf = (tables: Tables, version: Version, next: WorkloadSpec): readonly number[] =>
  next.kind === 'batch' || !isSame(version.spec.restart, next.restart)
    ? []
    : [...(version.resumed ?? []), version.generation].filter(generation =>
        hasLivePod(tables, next.name, generation),
      )

/** Memoized, because versions are immutable, and each template change sums the lengths of all of them. */
const lengthOf = memoized(({ spec, manifests }: Version) => JSON.stringify([spec, manifests ?? {}]).length)

const trimVersions = (versions: readonly Version[]): readonly Version[] => {
  let length = 0
  const older = versions.toReversed().findIndex((version, number) => {
    length += lengthOf(version)
    return number === VERSIONS_MAX || (number > 0 && length > VERSIONS_LENGTH_MAX)
  })
  return older < 0 ? versions : versions.slice(versions.length - older)
}

/** Whether a pod of the current generation has failed, and none is ready without recent failures. */
const hasFailed = (tables: Tables, { spec, generation }: Workload): boolean => {
  const own = podsOfWorkload(tables, spec.name).filter(pod => pod.generation === generation)
  const isFailing = own.some(pod => pod.state === 'failed' || (pod.failures ?? 0) > 0)
  return isFailing && !own.some(pod => !isEnded(pod.state) && isReady(pod) && pod.failures === undefined)
}

/** Whether this template's pods became available in an earlier version. */
export const isProven = ({ versions = [] }: Pick<Workload, 'versions'>, { pod }: WorkloadSpec): boolean => {
  const isTemplate = templateMatcher(pod, versions.at(-1)?.spec.pod ?? pod)
  return versions.some(
    version => isTemplate(version.spec.pod) && version.hasFailed !== true && wasAvailable(version),
  )
}

/**
 * Returns a test that equals `sameTemplate(other, pod)`. Successive versions mostly differ in the same field, such as
 * an image, so it first compares the one field in which `recent` differs.
 */
export const templateMatcher = (pod: PodTemplate, recent: PodTemplate): ((other: PodTemplate) => boolean) => {
  const path = findDifference(pod.containers, recent.containers) ?? []
  const own = valueAt(pod.containers, path)
  return other => isSame(valueAt(other.containers, path), own) && sameTemplate(other, pod)
}

type Fields = Readonly<Record<string, unknown>>

/** Returns the path of the first value in `a` that differs in `b`, or null. */
const findDifference = (a: unknown, b: unknown): string[] | null => {
  if (a === b) return null
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return []
  for (const key of Object.keys(a)) {
    const path = findDifference((a as Fields)[key], (b as Fields)[key])
    if (path !== null) return [key, ...path]
  }
  return null
}

const valueAt = (root: unknown, path: readonly string[]): unknown => {
  let value = root
  for (const key of path) value = (value as Fields | null | undefined)?.[key]
  return value
}
