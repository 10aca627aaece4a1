/** What the pods of each namespace have now, and what its newest one needs. */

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
  /** The rows that are in the sums. */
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

  /** Ended pods tell it, too: a new leader may know no others. */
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

/** By namespace. Empty ones may be missing. */
export const useByNamespace = (state: State): ReadonlyMap<string, Resources> => useOf(state).sums

/** By namespace: its newest pod. */
export const lastStarts = (state: State): ReadonlyMap<string, Start> => useOf(state).lastStarts
