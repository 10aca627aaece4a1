/** Who shares the cluster, and what each gets of it. */
import type { Resources } from '../model/container.ts'
import type { NodeId } from '../model/node.ts'

/**
 * A role of Mesos, or a namespace. The share of a tenant with weight 2 may be twice that of one with weight 1. `eng/dev` is a part of `eng`:
 * both together have the share, the guarantee and the limit of `eng`.
 */
export type Tenant = {
  readonly name: string
  readonly weight: number
  /** Kept free for it while it wants more. Absent: nothing. */
  readonly guarantee?: Resources
  /** It never has more. `Infinity`: no limit for this resource. Absent: no limit. */
  readonly limit?: Resources
  /** What it has now, offers that it has not answered included. Without that of its parts. */
  readonly used: Resources
  /** What counts towards its share: `used` without the part of those offers that its frameworks cannot use. Absent: `used`. */
  readonly counted?: Resources
}

export type WaitingPod = Resources & {
  /** It needs more than room, such as a certain node. So no room is kept for it. */
  readonly isBound?: true
}

/** Somebody who takes resources for a tenant: a framework, or the pods of the tenant's workloads that wait. */
export type Taker = {
  readonly id: string
  readonly tenant: string
  /** With the usable part of its offers. */
  readonly used: Resources
  /** Pods that wait, the first one first: it takes room for them one by one. Absent: a framework, which is offered all that is free on a node. */
  readonly waiting?: readonly WaitingPod[]
  /** Of a framework: what its next task needs, as far as that is known. It gets no offer with less. Absent: unknown. */
  readonly needs?: Resources
  /** The node that keeps room for it since an earlier call. It stays the same, so that the room can grow. */
  readonly awaits?: NodeId | undefined
  /** Whether it does not want this now: it has declined as much there, or more. Absent: it takes everything. */
  refuses?(node: NodeId, resources: Resources): boolean
}

/** A framework has at most one for each node. At most one of each taker is awaited. */
export type Share = {
  readonly taker: string
  readonly node: NodeId
  readonly resources: Resources
  /** Which of the pods that wait, from 0. Absent: it is for a framework. */
  readonly pod?: number
  /** The resources are not free yet. What is free on the node is kept for the taker until they are. */
  readonly isAwaited?: true
}

export type ShareInput = {
  /** Of all nodes, full ones included. */
  readonly total: Resources
  readonly nodes: readonly {
    readonly id: NodeId
    readonly free: Resources
    /**
     * What is free once all has ended that ends by itself, such as tasks and batches. A large pod or task may then wait for it. Absent: as
     * `free`.
     */
    readonly freeLater?: Resources
  }[]
  readonly tenants: readonly Tenant[]
  readonly takers: readonly Taker[]
  /** Another one for each call, so that each node is offered to others in turn. */
  readonly seed: number
}
