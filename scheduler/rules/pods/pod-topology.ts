/**
 * Counts matching pods per topology domain, such as a node or a zone, for pod affinity and anti-affinity. Counts are
 * computed on first use, and updated as pods are placed. A `row` is a node's index in the list of nodes.
 */
import { isEnded, isOwner } from '../../model/lifecycle.ts'
import type { Node, NodeId } from '../../model/node.ts'
import type { PodAffinity } from '../../model/placement.ts'
import type { Pod } from '../../model/pod.ts'
import { isDormant } from '../../model/slots.ts'
import type { Workload, WorkloadSpec } from '../../model/workload.ts'
import type { State } from '../../state/state.ts'
import { podsOfSlot, podsOfWorkload } from '../../state/tables.ts'
import { attributeOf } from '../nodes/match.ts'
import { revisionOf } from './replacement.ts'
import { isSelected } from './selector.ts'

type Term = Pick<PodAffinity, 'selector' | 'topologyKey'>
type OwnedAffinity = { readonly workload: Workload; readonly affinity: PodAffinity }

/**
 * Lists the required affinities and anti-affinities that select pods by a selector other than `self`, each with its
 * workload.
 */
export const hardAffinities = ({ workloads }: Pick<State, 'workloads'>): readonly OwnedAffinity[] => {
  const found: OwnedAffinity[] = []
  for (const workload of workloads.values())
    for (const affinity of workload.spec.place.podAffinity ?? [])
      if (affinity.hard && affinity.selector !== 'self') found.push({ workload, affinity })
  return found
}

export class PodTopology {
  readonly #state: State
  readonly #nodes: readonly Node[]
  readonly rowOf: ReadonlyMap<NodeId, number>
  readonly #known = new Map<string, Census>()
  /** By topology key: the domain of each row. */
  readonly #domains = new Map<string, Census['domains']>()
  readonly #isPerNode = new Map<string, boolean>()
  readonly #taken: { readonly spec: WorkloadSpec; readonly row: number }[] = []
  #antiAffinities: readonly OwnedAffinity[] | null = null

  constructor(state: State, nodes: readonly Node[], rowOf: ReadonlyMap<NodeId, number>) {
    this.#state = state
    this.#nodes = nodes
    this.rowOf = rowOf
  }

  /** The required anti-affinities: those that limit the number of selected pods near a workload's own pods. */
  get antiAffinities(): readonly OwnedAffinity[] {
    this.#antiAffinities ??= hardAffinities(this.#state).filter(
      ({ affinity }) => affinity.atMost !== undefined,
    )
    return this.#antiAffinities
  }

  /** Whether the workload should have pods now. */
  isWanted(workload: string): boolean {
    const row = this.#state.workloads.get(workload)
    return row !== undefined && !isDormant(row) && (row.spec.kind === 'global' || row.spec.count > 0)
  }

  /** Returns the cached counts for an affinity term. `owner` is the workload that declares the affinity. */
  censusOf({ selector, topologyKey }: Term, owner: string): Census {
    const key = JSON.stringify([selector, topologyKey, owner])
    const known = this.#known.get(key)
    if (known) return known
    const census = new Census(this.#domainsOf(topologyKey), spec => isSelected(selector, owner, spec))
    this.#known.set(key, census)
    for (const name of selector === 'self' ? [owner] : this.#state.podsByWorkload.keys())
      this.#count(census, name)
    for (const { spec, row } of this.#taken) addNew(census, spec, row)
    return census
  }

  /** Whether no two nodes share a domain of this key. */
  isPerNode(topologyKey: string): boolean {
    if (!this.#isPerNode.has(topologyKey)) {
      const domains = this.#domainsOf(topologyKey).filter(domain => domain !== undefined)
      this.#isPerNode.set(topologyKey, new Set(domains).size === domains.length)
    }
    return this.#isPerNode.get(topologyKey)!
  }

  #domainsOf(topologyKey: string): Census['domains'] {
    const domains = this.#domains.get(topologyKey) ?? this.#nodes.map(node => attributeOf(node, topologyKey))
    this.#domains.set(topologyKey, domains)
    return domains
  }

  #count(census: Census, name: string): void {
    const workload = this.#state.workloads.get(name)
    const matches = new Map<number, boolean>()
    for (const pod of podsOfWorkload(this.#state, name)) {
      const { generation } = pod
      const isLive = !isEnded(pod.state)
      const row = this.rowOf.get(pod.node)
      if (row === undefined || this.#nodes[row]!.state !== 'alive') continue
      const isNear = isLive ? isOwner(pod) : isRetained(this.#state, workload, pod)
      if (!isLive && !isNear) continue
      if (!matches.has(generation)) {
        // The retained containers of a finished pod count with the current template if the pod's own template is gone.
        const template = revisionOf(workload, generation)?.pod ?? (isLive ? undefined : workload?.spec.pod)
        matches.set(generation, template !== undefined && census.matches({ name, pod: template }))
      }
      if (matches.get(generation)) census.add(row, { isLive, isNear })
    }
  }

  /** Counts a newly placed pod. */
  take({ spec }: Workload, row: number): void {
    this.#taken.push({ spec, row })
    for (const census of this.#known.values()) addNew(census, spec, row)
  }
}

const addNew = (census: Census, spec: WorkloadSpec, row: number): void => {
  if (census.matches(spec)) census.add(row, { isLive: true, isNear: true })
}

/** Whether the containers of a finished pod are retained on its node for reuse. */
const isRetained = (state: State, workload: Workload | undefined, pod: Pod): boolean =>
  workload?.spec.pod.keepContainers === true &&
  pod.state !== 'lost' &&
  podsOfSlot(state, pod.workload, pod.slot).at(-1) === pod

/** The number of pods that match one selector, per topology domain. */
export class Census {
  /** The topology domain of each row. Undefined if the row's node lacks the topology label. */
  readonly domains: readonly (string | undefined)[]
  readonly matches: (spec: Pick<WorkloadSpec, 'name' | 'pod'>) => boolean
  readonly #live = new Map<string, number>()
  readonly #near = new Map<string, number>()
  #total = 0

  constructor(domains: Census['domains'], matches: Census['matches']) {
    this.domains = domains
    this.matches = matches
  }

  add(row: number, { isLive, isNear }: { readonly isLive: boolean; readonly isNear: boolean }): void {
    const domain = this.domains[row]
    if (isNear) this.#total++
    if (domain === undefined) return
    if (isLive) this.#live.set(domain, this.live(domain) + 1)
    if (isNear) this.#near.set(domain, this.near(domain) + 1)
  }

  /** Counts the domain's unfinished pods, including those that are stopping. */
  live(domain: string): number {
    return this.#live.get(domain) ?? 0
  }

  /** Counts the domain's pods that are not stopping, plus finished pods whose containers are retained. */
  near(domain: string): number {
    return this.#near.get(domain) ?? 0
  }

  total(): number {
    return this.#total
  }

  /**
   * Returns a function that gives the smallest `near` count among the domains. Counts only rise, so it scans all domains
   * only when none has the previous minimum any more.
   */
  trackLowest(domains: readonly string[]): () => number {
    let lowest = Number.NEGATIVE_INFINITY
    /** The domains before this position are above `lowest`. */
    let position = domains.length
    return () => {
      while (position < domains.length && this.near(domains[position]!) > lowest) position++
      if (position < domains.length) return lowest
      position = 0
      lowest = domains.reduce((low, domain) => Math.min(low, this.near(domain)), Number.POSITIVE_INFINITY)
      return lowest
    }
  }
}
