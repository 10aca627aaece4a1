/** What will come free on each node without a decision: that of tasks and jobs. Services stay. */

import type { Resources } from '../model/container.ts'
import { isEnded } from '../model/lifecycle.ts'
import type { NodeId } from '../model/node.ts'
import type { Pod, PodId } from '../model/pod.ts'
import { type Amount, add, NOTHING, subtract } from '../share/amount.ts'
import { followPods } from '../share/pod-sums.ts'
import type { State } from '../state/state.ts'

/** Executors of frameworks are services that never start again. */
const endsByItself = ({ workloads }: Pick<State, 'workloads'>, { workload }: Pod): boolean => {
  const spec = workloads.get(workload)?.spec
  return spec === undefined || spec.kind === 'batch' || spec.restart.policy === 'never'
}

class EndingPods {
  readonly sums = new Map<NodeId, Amount>()
  /** The rows that are in the sums. */
  readonly #counted = new Map<PodId, Pod>()

  update(id: PodId, pod: Pod | undefined, state: Pick<State, 'workloads'>): void {
    const before = this.#counted.get(id)
    if (before) subtract(this.sums.get(before.node)!, before.resources)
    if (pod && !isEnded(pod.state) && endsByItself(state, pod)) {
      const sum = this.sums.get(pod.node) ?? { ...NOTHING }
      add(sum, pod.resources)
      this.sums.set(pod.node, sum)
      this.#counted.set(id, pod)
    } else if (before) this.#counted.delete(id)
  }
}

const endingPods = followPods(() => new EndingPods())

/** By node. Those without such pods may be missing. */
export const endingOn = (state: State): ReadonlyMap<NodeId, Resources> => endingPods(state).sums
