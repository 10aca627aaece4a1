/** An index of the live pods that are being moved or are not ready. Such pods delay further rebalancing. */
import { isEnded, isReady } from '../model/lifecycle.ts'
import type { Pod, PodId } from '../model/pod.ts'
import type { State } from '../state/state.ts'

export class UnsettledPods {
  /** Pods that are being replaced by a pod of the same slot on another node. */
  readonly moving = new Map<PodId, Pod>()
  /** All other live pods that are not ready. */
  readonly starting = new Map<PodId, Pod>()

  constructor({ pods }: Pick<State, 'pods'>) {
    for (const pod of pods.values()) this.change(null, pod)
  }

  /** Applies a pod change. `before` is null for a new pod, and `after` is null for a deleted pod. */
  change(before: Pod | null, after: Pod | null): void {
    const { id } = (after ?? before)!
    const isLive = after !== null && !isEnded(after.state)
    if (isLive && after.movesTo !== undefined) this.moving.set(id, after)
    else this.moving.delete(id)
    if (isLive && after.movesTo === undefined && !isReady(after)) this.starting.set(id, after)
    else this.starting.delete(id)
  }
}
