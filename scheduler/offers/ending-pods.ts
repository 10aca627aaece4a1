/**
 * Tracks, per node, the resources that will become free without any intervention: those of tasks and batch jobs, but
 * not of services.
 */

import type { Resources } from '../model/container.ts'
import { isEnded } from '../model/lifecycle.ts'
import type { NodeId } from '../model/node.ts'
import type { Pod, PodId } from '../model/pod.ts'
import { type Amount, add, NOTHING, subtract } from '../share/amount.ts'
import { followPods } from '../share/pod-sums.ts'
import type { State } from '../state/state.ts'

/**
 * Whether a pod is expected to exit on its own. This includes framework executors, which are services that never
 * restart.
 */
const willExit = ({ workloads }: Pick<State, 'workloads'>, { workload }: Pod): boolean => {
  const spec = workloads.get(workload)?.spec
  return spec === undefined || spec.kind === 'batch' || spec.restart.policy === 'never'
}

class EndingPods {
  readonly sums = new Map<NodeId, Amount>()
  /** The pods that are included in `sums`, as they were when they were added. */
  readonly #counted = new Map<PodId, Pod>()

  update(id: PodId, pod: Pod | undefined, state: Pick<State, 'workloads'>): void {
    const before = this.#counted.get(id)
    if (before) subtract(this.sums.get(before.node)!, before.resources)
    if (pod && !isEnded(pod.state) && willExit(state, pod)) {
      const sum = this.sums.get(pod.node) ?? { ...NOTHING }
      add(sum, pod.resources)
      this.sums.set(pod.node, sum)
      this.#counted.set(id, pod)
    } else if (before) this.#counted.delete(id)
  }
}

const endingPods = followPods(() => new EndingPods())

/** Returns the resources that will become free, by node. A node that has no such pods may be absent. */
export const endingOn = (state: State): ReadonlyMap<NodeId, Resources> => endingPods(state).sums
