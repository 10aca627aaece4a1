/** Counts the pods of one workload on each node, for `maxPerNode` and for spreading. */
import { isEnded } from '../../model/lifecycle.ts'
import type { Node, NodeId } from '../../model/node.ts'
import type { Pod } from '../../model/pod.ts'
import type { Workload } from '../../model/workload.ts'
import { isDrained, isMisplaced, isOutdated } from '../../rules/pods/replacement.ts'
import { isOutOfReach } from '../../rules/slots/slot-version.ts'
import type { State } from '../../state/state.ts'
import { podsOfWorkload } from '../../state/tables.ts'

type Rows = { readonly nodes: readonly Node[]; readonly rowOf: ReadonlyMap<NodeId, number> }

export class PodCounts {
  readonly #workload: Workload
  readonly #nodes: Rows
  /** The number of live pods per node row. */
  readonly live: Int32Array
  /** The number of pods per node row that are not about to be replaced, moved or stopped. */
  readonly staying: Int32Array

  constructor(state: State, workload: Workload, nodes: Rows) {
    this.#workload = workload
    this.#nodes = nodes
    this.live = new Int32Array(nodes.nodes.length)
    this.staying = new Int32Array(nodes.nodes.length)
    for (const pod of podsOfWorkload(state, workload.spec.name)) this.#add(pod, 1)
  }

  /**
   * Applies a change to one of the workload's pods. `before` is null for a new pod, and `after` is null for a deleted
   * pod.
   */
  change(before: Pod | null, after: Pod | null): void {
    if (before !== null && after !== null && isCountedAlike(before, after)) return
    if (before !== null) this.#add(before, -1)
    if (after !== null) this.#add(after, 1)
  }

  /** Recounts the given nodes after they have changed. `pods` are the workload's pods on these nodes. */
  changeNodes(ids: Iterable<NodeId>, pods: readonly Pod[]): void {
    for (const id of ids) {
      const row = this.#nodes.rowOf.get(id)
      if (row === undefined) continue
      this.live[row] = 0
      this.staying[row] = 0
    }
    for (const pod of pods) this.#add(pod, 1)
  }

  #add(pod: Pod, sign: 1 | -1): void {
    const row = this.#nodes.rowOf.get(pod.node)
    if (row === undefined || isEnded(pod.state)) return
    this.live[row]! += sign
    if (this.#isStaying(pod, row)) this.staying[row]! += sign
  }

  #isStaying(pod: Pod, row: number): boolean {
    const workload = this.#workload
    const node = this.#nodes.nodes[row]!
    if (node.state !== 'alive' || pod.desired !== 'running' || pod.movesTo !== undefined) return false
    const isReplaced = isOutdated(pod, workload) && !isOutOfReach(workload, pod.slot)
    return !isReplaced && !isDrained(node) && !isMisplaced(workload, node)
  }
}

/** Most changes of a pod are status reports, which affect no count. A pod's node and slot never change. */
const isCountedAlike = (a: Pod, b: Pod): boolean =>
  isEnded(a.state) === isEnded(b.state) &&
  a.desired === b.desired &&
  a.movesTo === b.movesTo &&
  a.generation === b.generation
