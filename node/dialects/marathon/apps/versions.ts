/** The versions of an app, which Marathon identifies by timestamp. Pure. */

import type { Version, Workload } from '../../../../scheduler/index.ts'
import { isoTime } from '../../../api/operations/view-input.ts'

const modifiedMs = ({ modifiedAtMs, createdAtMs = 0 }: Workload): number => modifiedAtMs ?? createdAtMs

export const versionOf = (workload: Workload): string => isoTime(modifiedMs(workload))

/** The time of the last configuration change. Scaling does not count as one. */
export const configuredAt = (workload: Workload): string =>
  isoTime(workload.origin?.atMs ?? modifiedMs(workload))

const timeOf = ({ origin, endedAtMs }: Version): string => isoTime(origin?.atMs ?? endedAtMs)

/** The version of the pods of a generation. */
export const versionAt = (workload: Workload, generation: number): string => {
  const past = workload.versions?.find(each => each.generation >= generation)
  return past === undefined || generation === workload.generation ? configuredAt(workload) : timeOf(past)
}

/** All known versions, newest first. */
export const versionsOf = (workload: Workload): readonly string[] => [
  ...new Set(
    [versionOf(workload), configuredAt(workload), ...(workload.versions ?? []).map(timeOf)].sort().reverse(),
  ),
]

/** Null if the version is not in the retained history. */
export const findVersion = (
  workload: Workload,
  time: string,
): Pick<Workload, 'spec' | 'manifests'> | null => {
  const version = isoTime(Date.parse(time) || 0)
  if (version === versionOf(workload) || version === configuredAt(workload)) return workload
  return workload.versions?.find(each => timeOf(each) === version) ?? null
}
