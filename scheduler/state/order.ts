/**
 * The order of rows in snapshots and tables. It ensures that a restored state iterates in the same order as the
 * original.
 */

import type { ClusterObject } from '../model/object.ts'
import type { Pod } from '../model/pod.ts'
import type { Workload } from '../model/workload.ts'
import { compareText } from '../primitives/canonical.ts'

type Age = Pick<Pod, 'createdIndex' | 'workload' | 'slot' | 'id'>

/** Orders pods by creation. The other keys break ties, because one log entry may create many pods. */
export const comparePods = (a: Age, b: Age): number =>
  a.createdIndex - b.createdIndex ||
  compareText(a.workload, b.workload) ||
  a.slot - b.slot ||
  compareText(a.id, b.id)

export const compareWorkloads = (a: Workload, b: Workload): number =>
  a.createdIndex - b.createdIndex || compareText(a.spec.name, b.spec.name)

/**
 * Orders objects by creation. Name and type break ties, because a plan may create several volumes, and a group
 * (transaction) several objects with one name.
 */
export const compareObjects = (a: ClusterObject, b: ClusterObject): number =>
  a.createdIndex - b.createdIndex ||
  compareText(a.spec.name, b.spec.name) ||
  compareText(a.spec.type, b.spec.type)
