/** Counts a workload's pods for the status of its controller object. */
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
  /** Pods that are neither terminated nor terminating. */
  readonly all: number
  /** Pods with the current template. */
  readonly updated: number
  readonly ready: number
  /** Pods that have been ready for `minReadyMs`. */
  readonly available: number
  readonly updatedAvailable: number
}

/**
 * The pods that count as replicas. Excludes pods of a deleted workload with the same name, which may still be stopping.
 * A pod that is being rebalanced and its replacement count once, because clients would mistake a surplus for a rollout.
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

/**
 * `readyAtMs` comes from the clock of the pod's node. A time in the future counts as available, so that clock skew
 * causes no delay.
 */
export const isAvailable = (pod: Pod, minReadyMs: number, nowMs: number): boolean => {
  const waitedMs = nowMs - (pod.readyAtMs ?? pod.stateChangedAtMs)
  return isReady(pod) && (waitedMs < 0 || waitedMs >= minReadyMs)
}

/** `pods` must be live pods of the workload (see `livePodsOf`). */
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
