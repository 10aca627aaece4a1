/**
 * An incremental cache of what each slot of one workload needs. A slot is reconciled again only when one of its pods
 * changes or its timer expires, so that a plan's cost depends on the work to do, not on the workload's size.
 */

import { isOwner } from '../model/lifecycle.ts'
import type { Node, NodeId } from '../model/node.ts'
import type { Pod } from '../model/pod.ts'
import { desiredSlots, highestSlot, isDesiredSlot, isDormant } from '../model/slots.ts'
import type { Workload } from '../model/workload.ts'
import { isBlocked } from '../rules/network/blocked-ports.ts'
import { isMisplaced, isOutdated } from '../rules/pods/replacement.ts'
import { viewSlot } from '../rules/slots/slot-view.ts'
import type { State } from '../state/state.ts'
import { podsOfSlot, podsOfWorkload } from '../state/tables.ts'
import { needOf, type Review, type SlotNeed } from './slot-actions.ts'

export class SlotNeeds {
  workload: Workload
  /** True if the workload should have no pods. */
  readonly isOver: boolean
  /** The needs computed so far, indexed by slot number. */
  readonly #needs: (SlotNeed | undefined)[] = []
  /** By slot number: 1 if the slot is desired and has never had a pod. */
  readonly #isVacant: Uint8Array
  /** No slot below this one is vacant. */
  #firstVacant = 0
  /** The other desired slots that may need an action, now or later. */
  readonly #dirty = new Set<number>()
  /** The desired slots that have a pod of an older version. While there are any, the rolling update needs all slots. */
  readonly #replaced = new Set<number>()
  /** The slots that are no longer desired, but have or had pods. */
  readonly #unwanted = new Set<number>()
  /** Caches, by node, whether the workload's pods may stay on it. */
  readonly #goodNodes = new Map<NodeId, boolean>()
  #atMs: number

  constructor({ state, nowMs }: Review, workload: Workload) {
    this.workload = workload
    this.isOver = isDormant(workload) || workload.batch?.end !== undefined
    this.#atMs = nowMs
    this.#isVacant = new Uint8Array(this.isOver ? 0 : highestSlot(workload) + 1).fill(1, 1)
    for (const slot of workload.excludedSlots ?? []) this.#isVacant[slot] = 0
    for (const pod of podsOfWorkload(state, workload.spec.name))
      if (this.#isVacant[pod.slot] && this.#isAsDesired(state, pod)) this.#isVacant[pod.slot] = 0
      else this.change(pod.slot)
  }

  /**
   * Adopts a new version of the workload's state row. Returns false if more than its status has changed, in which case
   * this cache must be rebuilt.
   */
  follow(before: Workload, after: Workload): boolean {
    if (before !== this.workload || !isSameButStatus(before, after)) return false
    this.workload = after
    return true
  }

  /**
   * Like `change`, for a new pod. The first pod of a slot usually leaves nothing to do. The caller must still report later
   * changes of the pod and of its node.
   */
  add({ nodes }: State, pod: Pod): void {
    const node = nodes.get(pod.node)
    if (this.#isVacant[pod.slot] && this.#mayBeLeft(pod) && node && isGoodFor(this.workload, node)) {
      this.#isVacant[pod.slot] = 0
      this.#needs[pod.slot] = undefined
    } else this.change(pod.slot)
  }

  /** Invalidates a slot, because one of its pods has changed. */
  change(slot: number): void {
    if (this.#isWanted(slot)) {
      this.#needs[slot] = undefined
      this.#isVacant[slot] = 0
      this.#dirty.add(slot)
    } else this.#unwanted.add(slot)
  }

  /**
   * Invalidates the cache after nodes have changed. `slots` are those with a live pod on these nodes. Other slots'
   * needs are recomputed too, but a node change cannot give them a new need.
   */
  changeNodes(slots: Iterable<number>): void {
    this.#goodNodes.clear()
    this.#needs.length = 0
    for (const slot of slots) this.change(slot)
  }

  /** Returns the needs of all desired slots. */
  all(review: Review): readonly SlotNeed[] {
    this.#passTime(review.nowMs)
    return this.#desired().map(slot => this.#needAt(review, slot))
  }

  /**
   * Returns, in slot order, the needs of the slots that have work to do and of up to `vacantMax` vacant slots. Returns
   * null during an update, which needs all slots.
   */
  few(review: Review, vacantMax: number): readonly SlotNeed[] | null {
    this.#passTime(review.nowMs)
    const needs: SlotNeed[] = []
    for (const slot of this.#dirty) {
      const need = this.#isSettled(review.state, slot) ? null : this.#needAt(review, slot)
      if (need !== null && isOpen(need)) needs.push(need)
      else {
        this.#dirty.delete(slot)
        this.#needs[slot] = undefined
      }
    }
    if (this.#dirty.size === 0) this.#goodNodes.clear()
    if (this.#replaced.size > 0) return null
    const vacant = this.#vacantNeeds(review, vacantMax)
    return needs.length === 0 ? vacant : [...needs, ...vacant].sort((a, b) => a.view.slot - b.view.slot)
  }

  #vacantNeeds(review: Review, countMax: number): readonly SlotNeed[] {
    const isVacant = this.#isVacant
    while (this.#firstVacant < isVacant.length && !isVacant[this.#firstVacant]) this.#firstVacant++
    const needs: SlotNeed[] = []
    for (let slot = this.#firstVacant; slot < isVacant.length && needs.length < countMax; slot++)
      if (isVacant[slot]) needs.push(this.#needAt(review, slot))
    return needs
  }

  /** Returns the pods of slots that are no longer desired, highest slot first. */
  podsWithoutNeed(state: State): readonly Pod[] {
    const { name } = this.workload.spec
    return [...this.#unwanted].sort((a, b) => b - a).flatMap(slot => podsOfSlot(state, name, slot))
  }

  #desired(): readonly number[] {
    return this.isOver ? [] : desiredSlots(this.workload)
  }

  #isWanted(slot: number): boolean {
    return !this.isOver && isDesiredSlot(this.workload, slot)
  }

  /**
   * A fast path: whether the slot has exactly one pod, which is as desired. This is the common case when thousands of
   * pods start at once.
   */
  #isSettled(state: State, slot: number): boolean {
    const ids = state.podsBySlot.get(this.workload.spec.name)?.get(slot)
    if (ids?.length !== 1 || !this.#isAsDesired(state, state.pods.get(ids[0]!)!)) return false
    this.#replaced.delete(slot)
    return true
  }

  /** Whether the pod needs no action if its node is good. */
  #mayBeLeft(pod: Pod): boolean {
    const { workload } = this
    return (
      isOwner(pod) &&
      pod.generation === workload.generation &&
      (workload.rollout === undefined || workload.rollout.state === 'done') &&
      pod.movesTo === undefined &&
      pod.volumes === undefined &&
      !isBlocked(pod)
    )
  }

  #isAsDesired({ nodes }: State, pod: Pod): boolean {
    if (!this.#mayBeLeft(pod)) return false
    const known = this.#goodNodes.get(pod.node)
    if (known !== undefined) return known
    const isGood = isGoodFor(this.workload, nodes.get(pod.node)!)
    this.#goodNodes.set(pod.node, isGood)
    return isGood
  }

  /** Invalidates all cached needs if the leader's clock was set back. */
  #passTime(nowMs: number): void {
    if (nowMs < this.#atMs)
      for (const slot of this.#desired()) {
        this.#needs[slot] = undefined
        if (!this.#isVacant[slot]) this.#dirty.add(slot)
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

/** Whether a slot still has work to do. A `minReady` timer counts only if the new pod replaces another pod. */
const isOpen = ({ actions, dueMs, view }: SlotNeed): boolean =>
  actions.length > 0 || view.outgoing !== null || (dueMs !== null && view.current === null)

const isGoodFor = (workload: Workload, node: Node): boolean =>
  node.state === 'alive' && node.schedulable && node.diskProblem === undefined && !isMisplaced(workload, node)

/** Ignores `statusIndex`, which changes with every pod change. */
const isSameButStatus = (a: Workload, b: Workload): boolean => {
  const isSame = (key: string): boolean =>
    key === 'statusIndex' || a[key as keyof Workload] === b[key as keyof Workload]
  return Object.keys(a).every(isSame) && Object.keys(b).every(isSame)
}
