/** The input and output types of the fair-share allocator: tenants, their consumers, and allocations. */
import type { Resources } from '../model/container.ts'
import type { NodeId } from '../model/node.ts'

/**
 * A Mesos role or a namespace. A tenant with weight 2 is entitled to twice the share of one with weight 1. `eng/dev` is
 * a child of `eng`, and counts toward the share, guarantee and limit of `eng`.
 */
export type Tenant = {
  readonly name: string
  readonly weight: number
  /**
   * The resources that the tenant gets before any fair sharing, as long as it has demand. Absent if nothing is
   * guaranteed.
   */
  readonly guarantee?: Resources
  /** A hard cap on the tenant's usage. `Infinity` leaves one resource uncapped. Absent if there is no limit. */
  readonly limit?: Resources
  /** The current usage, including outstanding offers, but excluding the usage of child tenants. */
  readonly used: Resources
  /**
   * The usage that counts toward the share: `used` without the part of outstanding offers that frameworks cannot use.
   * Defaults to `used`.
   */
  readonly counted?: Resources
}

export type WaitingPod = Resources & {
  /** The pod has requirements beyond capacity, such as a specific node, so no node is held for it. */
  readonly isBound?: true
}

/** A consumer of resources within a tenant: a Mesos framework, or the pending pods of the tenant's workloads. */
export type Consumer = {
  readonly id: string
  readonly tenant: string
  /** The consumer's usage, including the usable part of its outstanding offers. */
  readonly used: Resources
  /**
   * The pending pods, which are allocated capacity one by one in this order. Absent for a framework, which is offered a
   * node's free resources instead.
   */
  readonly waiting?: readonly WaitingPod[]
  /**
   * The expected size of a framework's next task. The framework gets no smaller offer. Absent if the size is unknown.
   */
  readonly needs?: Resources
  /**
   * The node that an earlier allocation held for this consumer. The same node is held again, so that free capacity
   * accumulates on it.
   */
  readonly awaits?: NodeId | undefined
  /**
   * An offer filter: true if the consumer has recently declined at least this much on the node. If absent, the consumer
   * accepts everything.
   */
  refuses?(node: NodeId, resources: Resources): boolean
}

/**
 * One allocation to a consumer. A framework gets at most one per node. At most one allocation per consumer has
 * `isAwaited`.
 */
export type Share = {
  readonly consumer: string
  readonly node: NodeId
  readonly resources: Resources
  /** The index of the pod in the consumer's `waiting` list. Absent for a framework. */
  readonly pod?: number
  /** The resources are not free yet. The node's free capacity is held for the consumer until they are. */
  readonly isAwaited?: true
}

export type ShareInput = {
  /** The total capacity of all nodes, including full ones. */
  readonly total: Resources
  readonly nodes: readonly {
    readonly id: NodeId
    readonly free: Resources
    /**
     * What will be free once all work that runs to completion, such as Mesos tasks and batches, has finished. A large
     * pod or task may wait for that capacity. If absent, no more than `free` is expected.
     */
    readonly freeLater?: Resources
  }[]
  readonly tenants: readonly Tenant[]
  readonly consumers: readonly Consumer[]
  /** Should differ on each call, so that nodes are offered to different consumers in turn. */
  readonly seed: number
}
