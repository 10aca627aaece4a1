/**
 * Maintains an aggregate over all pods incrementally, so that a repeated call costs only as much as the rows that have
 * changed.
 */
import type { Pod, PodId } from '../model/pod.ts'
import { Table } from '../state/changes.ts'
import type { State } from '../state/state.ts'

type PodSums = {
  /** Called for each pod that was added, changed or deleted. `pod` is undefined after a deletion. */
  update(id: PodId, pod: Pod | undefined, state: Pick<State, 'pods' | 'workloads'>): void
}

export const followPods = <Sums extends PodSums>(
  begin: () => Sums,
): ((state: Pick<State, 'pods' | 'workloads'>) => Sums) => {
  const caches = new WeakMap<State['pods'], { readonly version: number; readonly sums: Sums }>()
  return state => {
    const { pods } = state
    const known = caches.get(pods)
    const written = known && pods instanceof Table ? pods.writtenSince(known.version) : null
    const sums = known && written ? known.sums : begin()
    for (const id of written ?? pods.keys()) sums.update(id, pods.get(id), state)
    if (pods instanceof Table) caches.set(pods, { version: pods.version, sums })
    return sums
  }
}
