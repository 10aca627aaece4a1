/**
 * Volume node affinity: a pod can run only on the node that has its volumes. The bindings are updated with each placed
 * pod.
 */

import { isEnded } from '../model/lifecycle.ts'
import type { NodeId } from '../model/node.ts'
import type { WorkloadSpec } from '../model/workload.ts'
import { VOLUME_KIND } from '../objects/kinds.ts'
import { explainVolumeWait } from '../rules/volumes/promotion.ts'
import { exclusiveVolumes } from '../rules/workloads/shared-storage.ts'
import { awaitsActivation, hasVolumes, nodesOfVolume, ownVolumes } from '../rules/workloads/volumes.ts'
import type { State } from '../state/state.ts'
import type { Check } from './check.ts'
import type { NodeColumns } from './columns.ts'

/**
 * A volume and the nodes that store or use it. After a volume move there may be two nodes, until the pods on the old
 * node have terminated.
 */
type Held = { readonly volume: string; readonly nodes: readonly NodeId[] }

export class VolumeBindings {
  readonly #state: State
  readonly #columns: NodeColumns
  readonly #nodes = new Map<string, Set<NodeId>>()
  #isFilled = false

  constructor(state: State, columns: NodeColumns) {
    this.#state = state
    this.#columns = columns
  }

  /** Returns the check that pins the slot to the node of its volumes, or null if its pod may run on any node. */
  checkOf(spec: WorkloadSpec, slot: number): Check | null {
    if (!hasVolumes(spec)) return null
    const held = this.#heldBy(spec, slot)
    const [first] = held
    if (first === undefined) return null
    const { nodes } = this.#columns
    const where = first.nodes.map(id => this.#nameOf(id)).join(' and ')
    const isPending = held.some(({ volume }) => awaitsActivation(this.#state, volume))
    return {
      isStatic: false,
      fits: row => !isPending && held.every(({ nodes: ids }) => ids.every(id => id === nodes[row]!.id)),
      phrase: () => {
        const what = `its volume ${first.volume}, which is on ${where}`
        return [`lacks ${what}`, `lack ${what}`]
      },
      remedy: `wait for node ${where}, or move the volume ${first.volume} to another node`,
    }
  }

  /** Binds the slot's volumes to the node. */
  take(spec: WorkloadSpec, slot: number, node: NodeId): void {
    if (!hasVolumes(spec)) return
    for (const name of this.#volumesOf(spec, slot)) this.#nodesOf(name).add(node)
  }

  /**
   * Explains why a pod's volumes prevent its placement. `node` is the node that the pod is pinned to, if any. `whyNot`
   * returns why a node row was rejected. Returns null if no volume is bound to a node yet, or if the volumes are not
   * the cause.
   */
  sentence(
    spec: WorkloadSpec,
    { slot, node }: { readonly slot: number; readonly node: NodeId | null },
    whyNot: (row: number) => string | null,
  ): string | null {
    const held = this.#heldBy(spec, slot)
    for (const { volume } of held) {
      const wait = explainVolumeWait(this.#state, volume)
      if (wait !== null) return wait
    }
    const moving = held.find(({ nodes }) => nodes.length > 1)
    if (moving !== undefined) {
      const [home, next] = nodesOfVolume(this.#state, moving.volume)
      if (next !== undefined)
        return `its volume ${moving.volume} is being copied from node ${this.#nameOf(home!)} to ${this.#nameOf(next)}: it waits for the copy to finish`
      const users = moving.nodes.filter(id => id !== home).map(id => this.#nameOf(id))
      return `its volume ${moving.volume} is still in use on node ${users.join(' and ')}: it waits for the pods there to stop`
    }
    const [first] = held
    if (first === undefined) return null
    const home = first.nodes[0]!
    const other = held.find(({ nodes }) => nodes[0] !== home)
    if (other !== undefined)
      return `its volumes are on different nodes: ${first.volume} on ${this.#nameOf(home)}, ${other.volume} on ${this.#nameOf(other.nodes[0]!)}`
    const what = `its volume ${first.volume} is on node ${this.#nameOf(home)}`
    if (node !== null) return node === home ? null : `${what}, and not on ${this.#nameOf(node)}`
    const row = this.#columns.rowOf.get(home)
    if (row === undefined && VOLUME_KIND.get(this.#state, first.volume)?.status?.backup?.last !== undefined)
      return `${what}, which has left the cluster: it waits for the restore of a backup. If none is in progress: tutti volume restore`
    if (row === undefined)
      return `${what}, which has left the cluster: move the volume to another node, or remove it`
    const why = whyNot(row)
    return `${what}${why === null ? '' : `, which ${why}`}: it waits for that node`
  }

  /** An exclusive shared volume has no node of its own. It pins pods only while a pod uses it. */
  #volumesOf(spec: WorkloadSpec, slot: number): readonly string[] {
    const own = ownVolumes(this.#state, spec, slot)
    const exclusive = exclusiveVolumes(this.#state, spec, slot)
    return exclusive.length === 0 ? own : [...own, ...exclusive]
  }

  #heldBy(spec: WorkloadSpec, slot: number): readonly Held[] {
    return this.#volumesOf(spec, slot).flatMap(volume => {
      const nodes = [...this.#nodesOf(volume)]
      return nodes.length === 0 ? [] : [{ volume, nodes }]
    })
  }

  #nodesOf(name: string): Set<NodeId> {
    if (!this.#isFilled) this.#addUsers()
    const known = this.#nodes.get(name) ?? new Set()
    this.#nodes.set(name, known)
    for (const node of nodesOfVolume(this.#state, name)) known.add(node)
    return known
  }

  /**
   * Indexes the volumes that live pods use. Runs lazily, because it scans all pods and few placements involve volumes.
   */
  #addUsers(): void {
    this.#isFilled = true
    for (const { volumes, attached, state, node } of this.#state.pods.values()) {
      if (attached !== undefined && !isEnded(state))
        for (const name of attached) this.#nodes.set(name, new Set([node]))
      if (volumes === undefined || isEnded(state) || !this.#columns.rowOf.has(node)) continue
      for (const name of volumes) this.#nodes.set(name, (this.#nodes.get(name) ?? new Set()).add(node))
    }
  }

  #nameOf(id: NodeId): string {
    return this.#state.nodes.get(id)?.name ?? this.#state.departed.get(id) ?? id
  }
}
