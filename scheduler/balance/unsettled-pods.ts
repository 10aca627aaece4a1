/** Live pods that move or are not ready. While there are some, others wait with their moves for a more even load. */
import { isEnded, isReady } from '../model/lifecycle.ts'
import type { Pod, PodId } from '../model/pod.ts'
import type { State } from '../state/state.ts'

export class RestlessPods {
  /** They give way to another pod of their slot on another node. */
  readonly moving = new Map<PodId, Pod>()
  /** All others that are not ready. */
  readonly starting = new Map<PodId, Pod>()

  constructor({ pods }: Pick<State, 'pods'>) {
    for (const pod of pods.values()) this.change(null, pod)
  }

  /** Null: there was or is none. */
  change(before: Pod | null, after: Pod | null): void {
    const { id } = (after ?? before)!
    const isLive = after !== null && !isEnded(after.state)
    if (isLive && after.movesTo !== undefined) this.moving.set(id, after)
    else this.moving.delete(id)
    if (isLive && after.movesTo === undefined && !isReady(after)) this.starting.set(id, after)
    else this.starting.delete(id)
  }
}
