/**
 * The needs of the slots of one workload. A slot is looked at again when one of its pods has changed, or when its time has come. So a
 * workload costs a plan only what it has to do.
 */

import { isOwner } from '../model/lifecycle.ts'
import type { Node, NodeId } from '../model/node.ts'
import type { Pod } from '../model/pod.ts'
import { isResting, isWantedSlot, wantedSlots } from '../model/slots.ts'
import type { Workload } from '../model/workload.ts'
import { isBlocked } from '../rules/network/blocked-ports.ts'
import { isMisplaced, isOutdated } from '../rules/pods/replacement.ts'
import { viewSlot } from '../rules/slots/slot-view.ts'
import type { State } from '../state/state.ts'
import { podsOfSlot, podsOfWorkload, slotKey } from '../state/tables.ts'
import { needOf, type Review, type SlotNeed } from './slot-actions.ts'

export class SlotNeeds {
  workload: Workload
  /** It wants no pod. */
  readonly isOver: boolean
  /** By the number of the slot: those that have been looked for. */
  readonly #needs: (SlotNeed | undefined)[] = []
  /** Wanted slots that have had no pod yet, the lowest first. */
  readonly #vacant = new Set<number>()
  /** The other wanted slots that need something now or later, or may. */
  readonly #awake = new Set<number>()
  /** Wanted slots with a pod of an older version. The update counts all slots then. */
  readonly #replaced = new Set<number>()
  /** Unwanted slots that have or had pods. */
  readonly #unwanted = new Set<number>()
  /** Whether pods may stay there. */
  readonly #goodNodes = new Map<NodeId, boolean>()
  #atMs: number

  constructor({ state, nowMs }: Review, workload: Workload) {
    this.workload = workload
    this.isOver = isResting(workload) || workload.batch?.end !== undefined
    this.#atMs = nowMs
    for (const slot of this.#wanted()) this.#vacant.add(slot)
    for (const pod of podsOfWorkload(state, workload.spec.name))
      if (this.#vacant.has(pod.slot) && this.#isAsWanted(state, pod)) this.#vacant.delete(pod.slot)
      else this.change(pod.slot)
  }

  /** Returns false when the row has changed in a way that matters: then all must be found anew. */
  follow(before: Workload, after: Workload): boolean {
    if (before !== this.workload || !isSameButStatus(before, after)) return false
    this.workload = after
    return true
  }

  /** A pod of the slot has changed. */
  change(slot: number): void {
    if (this.#isWanted(slot)) {
      this.#needs[slot] = undefined
      this.#vacant.delete(slot)
      this.#awake.add(slot)
    } else this.#unwanted.add(slot)
  }

  /** Nodes have changed. `slots`: those with a live pod there. Needs of other slots may depend on them, too, but none begins with them. */
  changeNodes(slots: Iterable<number>): void {
    this.#goodNodes.clear()
    this.#needs.length = 0
    for (const slot of slots) this.change(slot)
  }

  /** Of all wanted slots. */
  all(review: Review): readonly SlotNeed[] {
    this.#passTime(review.nowMs)
    return this.#wanted().map(slot => this.#needAt(review, slot))
  }

  /**
   * Of the slots that need something, in their order, and of `vacantMax` slots without a pod. Null: an update goes on, and then all slots
   * count.
   */
  few(review: Review, vacantMax: number): readonly SlotNeed[] | null {
    this.#passTime(review.nowMs)
    const needs: SlotNeed[] = []
    for (const slot of this.#awake) {
      const need = this.#isCalm(review.state, slot) ? null : this.#needAt(review, slot)
      if (need !== null && isOpen(need)) needs.push(need)
      else {
        this.#awake.delete(slot)
        this.#needs[slot] = undefined
      }
    }
    if (this.#awake.size === 0) this.#goodNodes.clear()
    if (this.#replaced.size > 0) return null
    let left = vacantMax
    for (const slot of this.#vacant) {
      if (left-- === 0) break
      needs.push(this.#needAt(review, slot))
    }
    return needs.sort((a, b) => a.view.slot - b.view.slot)
  }

  /** The pods of unwanted slots, those of the highest slot first. */
  podsWithoutNeed(state: State): readonly Pod[] {
    const { name } = this.workload.spec
    return [...this.#unwanted].sort((a, b) => b - a).flatMap(slot => podsOfSlot(state, name, slot))
  }

  #wanted(): readonly number[] {
    return this.isOver ? [] : wantedSlots(this.workload)
  }

  #isWanted(slot: number): boolean {
    return !this.isOver && isWantedSlot(this.workload, slot)
  }

  /** Its only pod is as wanted, which a shorter look tells. So it is when thousands of pods start at once. */
  #isCalm(state: State, slot: number): boolean {
    const ids = state.podsBySlot.get(slotKey(this.workload.spec.name, slot))
    if (ids?.size !== 1) return false
    const [id] = ids
    if (!this.#isAsWanted(state, state.pods.get(id!)!)) return false
    this.#replaced.delete(slot)
    return true
  }

  #isAsWanted({ nodes }: State, pod: Pod): boolean {
    const { workload } = this
    const mayBeLeft =
      isOwner(pod) &&
      pod.generation === workload.generation &&
      (workload.rollout === undefined || workload.rollout.state === 'done') &&
      pod.movesTo === undefined &&
      pod.volumes === undefined &&
      !isBlocked(pod)
    if (!mayBeLeft) return false
    const isGood = this.#goodNodes.get(pod.node) ?? isGoodFor(workload, nodes.get(pod.node)!)
    this.#goodNodes.set(pod.node, isGood)
    return isGood
  }

  /** The clock of a leader may be set back. Then nothing that is known holds. */
  #passTime(nowMs: number): void {
    if (nowMs < this.#atMs)
      for (const slot of this.#wanted()) {
        this.#needs[slot] = undefined
        if (!this.#vacant.has(slot)) this.#awake.add(slot)
      }
    this.#atMs = nowMs
  }

  #needAt(review: Review, slot: number): SlotNeed {
    const known = this.#needs[slot]
    if (known !== undefined && (known.dueMs === null || review.nowMs < known.dueMs)) return known
    const pods = podsOfSlot(review.state, this.workload.spec.name, slot)
    const view = viewSlot(review.state, this.workload, { slot, pin: null, pods })
    const need = needOf(review, view.version, view)
    this.#needs[slot] = need
    const { outgoing } = view
    if (need.phase === 'outdated' || (outgoing !== null && isOutdated(outgoing, this.workload)))
      this.#replaced.add(slot)
    else this.#replaced.delete(slot)
    return need
  }
}

/** The end of a trial matters only for pods that take the place of others. */
const isOpen = ({ actions, dueMs, view }: SlotNeed): boolean =>
  actions.length > 0 || view.outgoing !== null || (dueMs !== null && view.current === null)

const isGoodFor = (workload: Workload, node: Node): boolean =>
  node.state === 'alive' && node.schedulable && node.diskProblem === undefined && !isMisplaced(workload, node)

/** Each change of a pod changes `statusIndex`. */
const isSameButStatus = (a: Workload, b: Workload): boolean => {
  const keys = new Set([...Object.keys(a), ...Object.keys(b)] as (keyof Workload)[])
  keys.delete('statusIndex')
  return [...keys].every(key => a[key] === b[key])
}
