/** Placement policy: hard constraints and soft preferences for where a workload's pods run. */
import type { Taint } from './node.ts'

/** The operators `>` and `<` compare integers. */
export type ConstraintOperator = '==' | '!=' | 'in' | 'notin' | 'exists' | 'regex' | '>' | '<'

/**
 * One condition on a node attribute. `attribute` is a label key, a key of the node's `attributes`, or one of
 * `node.name`, `node.id`, `node.address` and `node.runtime`. `values` has one element for `== != regex > <`, one or
 * more for `in` and `notin`, and none for `exists`. A hard constraint filters nodes out. A soft one only lowers their
 * score by `weight`.
 */
export type Constraint = {
  readonly attribute: string
  readonly operator: ConstraintOperator
  readonly values: readonly string[]
  readonly hard: boolean
  /** From 1 to 100. Used only by soft constraints. */
  readonly weight: number
  /** If set, the result of the condition is inverted. */
  readonly negated?: true
}

/**
 * Pod affinity (`atLeast`), anti-affinity (`atMost`) and topology spread (`maxSkew`). At least one of the three is set.
 * The rule is evaluated only when a pod is scheduled.
 */
export type PodAffinity = {
  /**
   * Selects the pods to count, by their labels and by `pod.workload`, `pod.namespace` and `pod.image`. The namespace
   * defaults to the workload's own. `self` selects the workload's own pods.
   */
  readonly selector: readonly Constraint[] | 'self'
  /**
   * The node attribute that defines topology domains, such as `node.name` or `zone`. Nodes with the same value form one
   * domain.
   */
  readonly topologyKey: string
  /**
   * The minimum number of matching pods in the domain. The first pod of a workload that selects itself is exempt. A
   * soft rule is ignored if the workload that it selects neither has nor desires any pods.
   */
  readonly atLeast?: number
  /**
   * The maximum number of other matching pods in the domain. The rule is symmetric: the matching pods also avoid this
   * workload.
   */
  readonly atMost?: number
  /** How many more matching pods a domain may have than the emptiest eligible domain. */
  readonly maxSkew?: number
  /** `hard` and `weight` have the same meaning as in `Constraint`. */
  readonly hard: boolean
  readonly weight: number
}

/** Tolerates every taint that matches the given fields. An empty toleration tolerates all taints. */
export type Toleration = Partial<Taint>

export type PlaceStrategy = 'spread' | 'binpack' | 'random'

export type PlacePolicy = {
  readonly strategy: PlaceStrategy
  readonly constraints: readonly Constraint[]
  /**
   * Alternative constraint lists. A node must satisfy all constraints of at least one list. If absent, every node
   * qualifies.
   */
  readonly anyOf?: readonly (readonly Constraint[])[]
  /** Pods are spread evenly over the values of these label keys, the most important key first, and then over nodes. */
  readonly spread: readonly string[]
  /** The maximum number of the workload's pods on one node. Null means no limit. */
  readonly maxPerNode: number | null
  readonly tolerations?: readonly Toleration[]
  readonly podAffinity?: readonly PodAffinity[]
  /**
   * The allowed values of the `region` node label, in order of preference. Pods go to the first region with free
   * capacity, and fail back to it. If absent, the label is ignored.
   */
  readonly regions?: readonly string[]
  /**
   * Standby capacity: the percentage of the pods, from 1 to 100, for which capacity is reserved in the regions after
   * the first. Only for services with `regions`. By default, nothing is reserved.
   */
  readonly standbyPercent?: number
  /**
   * If false, running pods are never moved to balance load. By default, the pods of services without volumes may be
   * moved.
   */
  readonly rebalance?: false
}
