/** Versions of an app are called by their time. Pure. */

import type { Version, Workload } from '../../../../scheduler/index.ts'
import { isoTime } from '../../../api/operations/view-input.ts'

const presentMs = ({ modifiedAtMs, createdAtMs = 0 }: Workload): number => modifiedAtMs ?? createdAtMs

export const versionOf = (workload: Workload): string => isoTime(presentMs(workload))

/** When its program last changed, which scaling does not. */
export const configuredAt = (workload: Workload): string =>
  isoTime(workload.origin?.atMs ?? presentMs(workload))

const timeOf = ({ origin, endedAtMs }: Version): string => isoTime(origin?.atMs ?? endedAtMs)

/** Of the pods of a generation. */
export const versionAt = (workload: Workload, generation: number): string => {
  const former = workload.versions?.find(each => each.generation >= generation)
  return former === undefined || generation === workload.generation ? configuredAt(workload) : timeOf(former)
}

/** The newest first. */
export const versionsOf = (workload: Workload): readonly string[] => [
  ...new Set(
    [versionOf(workload), configuredAt(workload), ...(workload.versions ?? []).map(timeOf)].sort().reverse(),
  ),
]

/** Null: it is not known any more. */
export const findVersion = (
  workload: Workload,
  time: string,
): Pick<Workload, 'spec' | 'manifests'> | null => {
  const wanted = isoTime(Date.parse(time) || 0)
  if (wanted === versionOf(workload) || wanted === configuredAt(workload)) return workload
  return workload.versions?.find(each => timeOf(each) === wanted) ?? null
}
