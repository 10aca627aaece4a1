/** Shortens the grace period of a pod that is preempted from standby capacity during a region failover. */
import type { Pod } from '../model/pod.ts'
import { regionRankOf } from '../rules/nodes/region-ranks.ts'
import { revisionOf } from '../rules/pods/replacement.ts'
import type { State } from '../state/state.ts'

/**
 * This counts towards the ten seconds that a region failover may take. Many processes ignore their stop signal and use
 * the whole grace period.
 */
const STANDBY_GRACE_MS = 2_000

/**
 * Returns the grace period override for a pod that the workload `owner` preempts. Empty if the pod keeps its own grace
 * period.
 */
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
