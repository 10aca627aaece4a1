/**
 * Tracks the slots of a batch that have no result yet. Each plan rechecks only the slots whose pods changed since the
 * previous plan.
 */
import { desiredSlots, isDesiredSlot } from '../model/slots.ts'
import type { Workload } from '../model/workload.ts'
import { hasResult } from '../rules/workloads/batch-progress.ts'
import type { State } from '../state/state.ts'
import { podsOfSlot } from '../state/tables.ts'

export class OpenSlots {
  readonly workload: Workload
  readonly #open: Set<number>
  readonly #changed: Set<number>

  /** The instance is valid only for this version of the workload's state row. */
  constructor(workload: Workload) {
    this.workload = workload
    this.#open = new Set(desiredSlots(workload))
    this.#changed = new Set(this.#open)
  }

  /** Marks a slot for rechecking, because one of its pods has changed. */
  change(slot: number): void {
    if (isDesiredSlot(this.workload, slot)) this.#changed.add(slot)
  }

  hasAny(state: State): boolean {
    const { generation, spec } = this.workload
    for (const slot of this.#changed) {
      const pods = podsOfSlot(state, spec.name, slot).filter(pod => pod.generation === generation)
      if (hasResult(this.workload, pods)) this.#open.delete(slot)
      else this.#open.add(slot)
    }
    this.#changed.clear()
    return this.#open.size > 0
  }
}
