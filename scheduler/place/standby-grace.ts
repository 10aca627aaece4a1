/** How soon a pod must leave stand-by room when its owner needs it. */
import type { Pod } from '../model/pod.ts'
import { regionRankOf } from '../rules/nodes/region-ranks.ts'
import { revisionOf } from '../rules/pods/replacement.ts'
import type { State } from '../state/state.ts'

/** Part of the ten seconds in which another region takes over. Many programs ignore their stop signal, and use all the time they have. */
const STANDBY_GRACE_MS = 2_000

/** For a pod that gives way to the workload `owner`. Empty: it has its own time. */
export const standbyGraceOf = (
  { workloads, nodes }: State,
  pod: Pod,
  owner: string,
): Pick<Pod, 'stopGraceMs'> => {
  const { place } = workloads.get(owner)!.spec
  if (place.standbyPercent === undefined || regionRankOf(place, nodes.get(pod.node)!) === 0) return {}
  const ownMs = revisionOf(workloads.get(pod.workload), pod.generation)?.pod.stopGraceMs ?? STANDBY_GRACE_MS
  return { stopGraceMs: Math.min(STANDBY_GRACE_MS, ownMs) }
}
