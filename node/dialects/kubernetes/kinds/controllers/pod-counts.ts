/** How many pods a workload has, as the status of its object tells. */
import {
  isEnded,
  isOutdated,
  isReady,
  type Pod,
  podsOfWorkload,
  type State,
  type Workload,
} from '../../../../../scheduler/index.ts'

export type PodCounts = {
  /** That have not ended, without those that are on their way out. */
  readonly all: number
  /** With the present template. */
  readonly updated: number
  readonly ready: number
  /** Ready for `minReadyMs`. */
  readonly available: number
  readonly updatedAvailable: number
}

/**
 * Pods of an earlier workload with this name may still be stopping. A pod that is being rebalanced and its successor are one replica:
 * clients would take a surplus for a rollout.
 */
export const livePodsOf = (state: State, workload: Workload): readonly Pod[] => {
  const live = podsOfWorkload(state, workload.spec.name).filter(
    pod => !isEnded(pod.state) && pod.desired === 'running' && pod.createdIndex > workload.createdIndex,
  )
  const moving = live.filter(pod => pod.movesTo !== undefined && !isOutdated(pod, workload))
  if (moving.length === 0) return live
  const movingSlots = new Set(moving.map(({ slot }) => slot))
  return live.filter(pod => pod.movesTo !== undefined || !movingSlots.has(pod.slot))
}

/** The node's clock said when the pod became ready. It may be ahead, and that must not delay anything. */
export const isAvailable = (pod: Pod, minReadyMs: number, nowMs: number): boolean => {
  const waitedMs = nowMs - (pod.readyAtMs ?? pod.stateChangedAtMs)
  return isReady(pod) && (waitedMs < 0 || waitedMs >= minReadyMs)
}

/** `pods`: of the workload, that have not ended. */
export const countPods = (pods: readonly Pod[], workload: Workload, nowMs: number): PodCounts => {
  const { minReadyMs = 0 } = workload.spec.update
  const updated = pods.filter(pod => !isOutdated(pod, workload))
  const available = (pod: Pod): boolean => isAvailable(pod, minReadyMs, nowMs)
  return {
    all: pods.length,
    updated: updated.length,
    ready: pods.filter(isReady).length,
    available: pods.filter(available).length,
    updatedAvailable: updated.filter(available).length,
  }
}
