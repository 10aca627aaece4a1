/** Incrementally tracks, for each namespace, the resources that its pods request and its most recently created pod. */

import type { Resources } from '../model/container.ts'
import { isEnded } from '../model/lifecycle.ts'
import type { Pod, PodId } from '../model/pod.ts'
import { namespaceOf } from '../names/namespace.ts'
import type { State } from '../state/state.ts'
import { type Amount, add, NOTHING, subtract } from './amount.ts'
import { followPods } from './pod-sums.ts'

type Start = { readonly atMs: number; readonly resources: Resources }

class NamespaceUse {
  readonly sums = new Map<string, Amount>()
  readonly lastStarts = new Map<string, Start>()
  /** The pod rows that are currently included in `sums`. */
  readonly #counted = new Map<PodId, Pod>()

  update(id: PodId, pod: Pod | undefined): void {
    const before = this.#counted.get(id)
    if (before) subtract(this.#sumOf(before), before.resources)
    else if (pod) this.#noteStart(pod)
    if (pod && !isEnded(pod.state)) {
      this.#counted.set(id, pod)
      add(this.#sumOf(pod), pod.resources)
    } else if (before) this.#counted.delete(id)
  }

  /** Finished pods count too, because a new leader may know no others. */
  #noteStart({ workload, createdAtMs, resources }: Pod): void {
    const namespace = namespaceOf(workload)
    const last = this.lastStarts.get(namespace)
    if (last === undefined || last.atMs <= createdAtMs)
      this.lastStarts.set(namespace, { atMs: createdAtMs, resources })
  }

  #sumOf({ workload }: Pod): Amount {
    const namespace = namespaceOf(workload)
    const sum = this.sums.get(namespace) ?? { ...NOTHING }
    this.sums.set(namespace, sum)
    return sum
  }
}

const useOf = followPods(() => new NamespaceUse())

/** Returns the total requests of unfinished pods by namespace. A namespace without pods may be missing. */
export const useByNamespace = (state: State): ReadonlyMap<string, Resources> => useOf(state).sums

/** Returns the creation time and requests of each namespace's newest pod. */
export const lastStarts = (state: State): ReadonlyMap<string, Start> => useOf(state).lastStarts
