/** How many pods of a kind are in each domain, such as a node or a zone. Counted when an affinity asks, and updated with each placed pod. */
import { isEnded, isOwner } from '../../model/lifecycle.ts'
import type { Node, NodeId } from '../../model/node.ts'
import type { PodAffinity } from '../../model/placement.ts'
import type { Pod } from '../../model/pod.ts'
import { isResting } from '../../model/slots.ts'
import type { Workload, WorkloadSpec } from '../../model/workload.ts'
import type { State } from '../../state/state.ts'
import { podsOfSlot, podsOfWorkload } from '../../state/tables.ts'
import { attributeOf } from '../nodes/match.ts'
import { revisionOf } from './replacement.ts'
import { isSelected } from './selector.ts'

type Asked = Pick<PodAffinity, 'selector' | 'topologyKey'>
type Wisher = { readonly workload: Workload; readonly affinity: PodAffinity }

/** Workloads with a hard wish about pods of others. */
export const wishersFor = ({ workloads }: Pick<State, 'workloads'>): readonly Wisher[] => {
  const wishers: Wisher[] = []
  for (const workload of workloads.values())
    for (const affinity of workload.spec.place.podAffinity ?? [])
      if (affinity.hard && affinity.selector !== 'self') wishers.push({ workload, affinity })
  return wishers
}

export class PodPlaces {
  readonly #state: State
  readonly #nodes: readonly Node[]
  readonly rowOf: ReadonlyMap<NodeId, number>
  readonly #known = new Map<string, Census>()
  readonly #taken: { readonly spec: WorkloadSpec; readonly row: number }[] = []
  #separatists: readonly Wisher[] | null = null

  constructor(state: State, nodes: readonly Node[], rowOf: ReadonlyMap<NodeId, number>) {
    this.#state = state
    this.#nodes = nodes
    this.rowOf = rowOf
  }

  /** Workloads that allow only few pods of others near their own. */
  get separatists(): readonly Wisher[] {
    this.#separatists ??= wishersFor(this.#state).filter(({ affinity }) => affinity.atMost !== undefined)
    return this.#separatists
  }

  /** It has pods, or gets some. */
  isWanted(workload: string): boolean {
    const row = this.#state.workloads.get(workload)
    return row !== undefined && !isResting(row) && (row.spec.kind === 'global' || row.spec.count > 0)
  }

  /** `owner`: the workload that has the affinity. */
  censusOf({ selector, topologyKey }: Asked, owner: string): Census {
    const key = JSON.stringify([selector, topologyKey, owner])
    const known = this.#known.get(key)
    if (known) return known
    const domains = this.#nodes.map(node => attributeOf(node, topologyKey))
    const census = new Census(domains, spec => isSelected(selector, owner, spec))
    this.#known.set(key, census)
    for (const name of this.#state.podsByWorkload.keys()) this.#count(census, name)
    for (const { spec, row } of this.#taken) addNew(census, spec, row)
    return census
  }

  #count(census: Census, name: string): void {
    const workload = this.#state.workloads.get(name)
    const meant = new Map<number, boolean>()
    for (const pod of podsOfWorkload(this.#state, name)) {
      const { generation } = pod
      const isLive = !isEnded(pod.state)
      const row = this.rowOf.get(pod.node)
      if (row === undefined || this.#nodes[row]!.state !== 'alive') continue
      const isNear = isLive ? isOwner(pod) : isKept(this.#state, workload, pod)
      if (!isLive && !isNear) continue
      if (!meant.has(generation)) {
        // What is left of an ended pod has the present template.
        const template = revisionOf(workload, generation)?.pod ?? (isLive ? undefined : workload?.spec.pod)
        meant.set(generation, template !== undefined && census.isMeant({ name, pod: template }))
      }
      if (meant.get(generation)) census.add(row, { isLive, isNear })
    }
  }

  /** Adds a new pod. */
  take({ spec }: Workload, row: number): void {
    this.#taken.push({ spec, row })
    for (const census of this.#known.values()) addNew(census, spec, row)
  }
}

const addNew = (census: Census, spec: WorkloadSpec, row: number): void => {
  if (census.isMeant(spec)) census.add(row, { isLive: true, isNear: true })
}

/** Its containers are still there, though they do not run. */
const isKept = (state: State, workload: Workload | undefined, pod: Pod): boolean =>
  workload?.spec.pod.keepContainers === true &&
  pod.state !== 'lost' &&
  podsOfSlot(state, pod.workload, pod.slot).at(-1) === pod

export class Census {
  /** For each row; undefined: its node has no such label. */
  readonly domains: readonly (string | undefined)[]
  readonly isMeant: (spec: Pick<WorkloadSpec, 'name' | 'pod'>) => boolean
  readonly #live = new Map<string, number>()
  readonly #near = new Map<string, number>()
  #total = 0
  /** Of the last question. */
  #lowest: { readonly domains: readonly string[]; readonly count: number } | null = null

  constructor(domains: Census['domains'], isMeant: Census['isMeant']) {
    this.domains = domains
    this.isMeant = isMeant
  }

  add(row: number, { isLive, isNear }: { readonly isLive: boolean; readonly isNear: boolean }): void {
    const domain = this.domains[row]
    if (isNear) this.#total++
    if (domain === undefined) return
    if (isLive) this.#live.set(domain, this.live(domain) + 1)
    if (isNear) this.#near.set(domain, this.near(domain) + 1)
    this.#lowest = null
  }

  /** Pods that have not ended. */
  live(domain: string): number {
    return this.#live.get(domain) ?? 0
  }

  /** Pods that stay, and containers that are kept without running. */
  near(domain: string): number {
    return this.#near.get(domain) ?? 0
  }

  total(): number {
    return this.#total
  }

  /** Pods in the emptiest of the domains. */
  lowest(domains: readonly string[]): number {
    if (this.#lowest?.domains !== domains) {
      const count = domains.reduce(
        (low, domain) => Math.min(low, this.near(domain)),
        Number.POSITIVE_INFINITY,
      )
      this.#lowest = { domains, count }
    }
    return this.#lowest.count
  }
}
