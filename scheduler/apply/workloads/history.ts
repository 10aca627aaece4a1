/** The earlier versions of a workload. An update adds one, and a rollback uses them. */

import { isEnded, isReady } from '../../model/lifecycle.ts'
import type { Version, Workload, WorkloadSpec } from '../../model/workload.ts'
import { isSame } from '../../primitives/canonical.ts'
import { sameLease } from '../../rules/pods/lease.ts'
import { wasAvailable } from '../../rules/workloads/rollout.ts'
import { hasLivePod, podsOfWorkload, type Tables } from '../../state/tables.ts'
import { sameTemplate } from '../../validate/spec.ts'
import { isOldEntry } from '../protocol.ts'

const VERSIONS_MAX = 10
/** Of all versions together as JSON. The newest is always kept. */
const VERSIONS_LENGTH_MAX = 256 * 1024

/** Adds the present version to the earlier ones, because `next` replaces it. A version with the template of `next` is removed there. */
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
  const again: Version[] = []
  const past: Version[] = []
  for (const version of [...versions, ended])
    (sameTemplate(version.spec.pod, next.pod) && sameLease(version.spec, next) ? again : past).push(version)
  const kept = shortened(past)
  const { freshGeneration = 0 } = workload
  const running = again
    .flatMap(version => runningOf(tables, version, next))
    .filter(other => other >= freshGeneration)
  return {
    ...rest,
    ...(kept.length > 0 ? { versions: kept } : {}),
    ...(running.length > 0 ? { resumed: running } : {}),
  }
}

/** Generations whose pods need not be replaced. A batch always runs again. */
const runningOf = (tables: Tables, version: Version, next: WorkloadSpec): readonly number[] =>
  next.kind === 'batch' || !isSame(version.spec.restart, next.restart)
    ? []
    : [...(version.resumed ?? []), version.generation].filter(generation =>
        hasLivePod(tables, next.name, generation),
      )

/** Versions never change, and each change of a workload asks for the length of all. */
const lengths = new WeakMap<Version, number>()

const lengthOf = (version: Version): number => {
  const known = lengths.get(version)
  if (known !== undefined) return known
  const { length } = JSON.stringify([version.spec, version.manifests ?? {}])
  lengths.set(version, length)
  return length
}

const shortened = (versions: readonly Version[]): readonly Version[] => {
  let length = 0
  const older = versions.toReversed().findIndex((version, number) => {
    length += lengthOf(version)
    return number === VERSIONS_MAX || (number > 0 && length > VERSIONS_LENGTH_MAX)
  })
  return older < 0 ? versions : versions.slice(versions.length - older)
}

/** A pod of the present version has failed, and none stays up. */
const hasFailed = (tables: Tables, { spec, generation }: Workload): boolean => {
  const own = podsOfWorkload(tables, spec.name).filter(pod => pod.generation === generation)
  const isFailing = own.some(pod => pod.state === 'failed' || (pod.failures ?? 0) > 0)
  return isFailing && !own.some(pod => !isEnded(pod.state) && isReady(pod) && pod.failures === undefined)
}

/** Whether pods of this template have stayed up in an earlier version. */
export const isProven = ({ versions = [] }: Pick<Workload, 'versions'>, { pod }: WorkloadSpec): boolean =>
  versions.some(
    version => version.hasFailed !== true && wasAvailable(version) && sameTemplate(version.spec.pod, pod),
  )
