/** How many more machines the pods need that wait for room. Tries their placement on imagined machines. */

import type { Resources } from '../model/container.ts'
import { isEnded } from '../model/lifecycle.ts'
import type { Labels } from '../model/meta.ts'
import type { Node, NodeId } from '../model/node.ts'
import type { PodId } from '../model/pod.ts'
import { isResting } from '../model/slots.ts'
import type { WorkloadSpec } from '../model/workload.ts'
import { place } from '../place/place.ts'
import { withinLimits } from '../plan/fair-starts.ts'
import type { StartAction } from '../reconcile/action.ts'
import { startsOf } from '../reconcile/reconcile.ts'
import { resourceRequestsOf } from '../rules/nodes/capacity.ts'
import { ELASTIC } from '../rules/nodes/machine-settings.ts'
import { regionOf } from '../rules/nodes/region.ts'
import type { State } from '../state/state.ts'
import { podsOfNode, slotKey } from '../state/tables.ts'

/** Machines of one region that are on their way. */
export type Expected = { readonly count: number; readonly region?: string | undefined }

export type Demand = {
  readonly count: number
  /** Null: the pods want none. */
  readonly region: string | null
  readonly reason: string
  /** Of the pods that the machines are for. */
  readonly needs: Resources & { readonly pods: number }
  /** The size that was assumed. */
  readonly machine: Resources
}

/** In one call. The next one follows when these are on their way. */
const MACHINES_MAX = 100

/**
 * As if pods that are about to end, and those with a priority below 0, were gone. Such work only takes what is left: no machine comes for it,
 * and none stays.
 */
export const withoutSpareWork = (state: State): State => {
  const pods = new Map(state.pods)
  for (const pod of state.pods.values()) {
    const priority = state.workloads.get(pod.workload)?.spec.priority ?? 0
    if (!isEnded(pod.state) && (priority < 0 || pod.desired === 'stopped'))
      pods.set(pod.id, { ...pod, state: 'stopped' })
  }
  return { ...state, pods }
}

export const isElastic = ({ labels }: Pick<Node, 'labels'>): boolean => ELASTIC in labels

/** Pods that no node has room for are among them. */
const waitingStarts = (state: State, nowMs: number): readonly StartAction[] => {
  const starts = [...state.workloads.values()].flatMap(workload => {
    const { kind, priority = 0 } = workload.spec
    if (workload.pending.length === 0 || isResting(workload) || kind === 'global' || priority < 0) return []
    return startsOf(state, workload, nowMs).filter(
      ({ node, isMove, replaces }) => node === null && !isMove && mustMove(state, replaces?.pod),
    )
  })
  return withinLimits(state, starts, undefined).filter(({ waitsFor }) => waitsFor === undefined)
}

/** An update makes room by itself. */
const mustMove = ({ pods, nodes }: State, replaced: PodId | undefined): boolean =>
  replaced === undefined || nodes.get(pods.get(replaced)!.node)?.schedulable === false

/** Those whose nodes are all dead. Most likely no machine can start there. */
const lostRegions = ({ nodes }: State): ReadonlySet<string | null> => {
  const members = [...nodes.values()].filter(({ state }) => state !== 'left')
  const lost = [...Map.groupBy(members, regionOf)].filter(([, own]) =>
    own.every(({ state }) => state === 'dead'),
  )
  return new Set(lost.map(([region]) => region))
}

/** The first that may take its pods, and is not lost unless all are. Null: any may. */
const wantedRegionOf = ({ place }: WorkloadSpec, lost: ReadonlySet<string | null>): string | null => {
  const regions =
    place.regions ??
    place.constraints.find(
      ({ attribute, operator, hard, negated }) =>
        attribute === 'region' && hard && !negated && (operator === '==' || operator === 'in'),
    )?.values ??
    []
  return regions.find(region => !lost.has(region)) ?? regions[0] ?? null
}

const common = (all: readonly Labels[]): Labels =>
  Object.fromEntries(
    Object.entries(all[0] ?? {}).filter(([key, value]) => all.every(labels => labels[key] === value)),
  )

/** As the others of its kind. Null: there is no node to compare with. */
const usualMachine = ({ nodes, tokens }: State): Node | null => {
  const members = [...nodes.values()].filter(({ state }) => state !== 'left')
  const elastic = members.filter(isElastic)
  const known = (elastic.length > 0 ? elastic : members).toSorted(
    (a, b) => a.capacity.cpuMillis - b.capacity.cpuMillis || a.capacity.memoryBytes - b.capacity.memoryBytes,
  )
  const usual = known[Math.floor((known.length - 1) / 2)]
  if (usual === undefined) return null
  const granted = [...tokens.values()].filter(
    token => token.kind === 'join' && !token.revoked && isElastic(token),
  )
  const labels = common(
    elastic.length > 0 ? elastic.map(node => node.labels) : granted.map(token => token.labels),
  )
  const { cordoned: _c, ailing: _a, stopped: _s, diskProblem: _d, losses: _l, ...rest } = usual
  return { ...rest, labels: { [ELASTIC]: 'yes', ...labels }, state: 'alive', schedulable: true }
}

const withMachines = (state: State, usual: Node, expected: readonly Expected[]): State => {
  const nodes = new Map(state.nodes)
  let number = 0
  for (const { count, region } of expected)
    for (let i = 0; i < count; i++) {
      const name = `machine ${++number}`
      const labels = region === undefined ? usual.labels : { ...usual.labels, region }
      nodes.set(name as NodeId, { ...usual, id: name as NodeId, name, address: name, labels })
    }
  return { ...state, nodes }
}

/** As if these workloads filled one node after the other. So the fewest machines are counted. */
const packed = (state: State, names: ReadonlySet<string>): State => {
  const workloads = new Map(state.workloads)
  for (const name of names) {
    const workload = workloads.get(name)!
    const place = { ...workload.spec.place, strategy: 'binpack', spread: [] } as const
    workloads.set(name, { ...workload, spec: { ...workload.spec, place } })
  }
  return { ...state, workloads }
}

/** Null: no pod waits that another machine would help. `countMax`: how many more there may be. At 0, the answer is for one. */
export const demandOf = (
  state: State,
  expected: readonly Expected[],
  { nowMs, countMax }: { readonly nowMs: number; readonly countMax: number },
): Demand | null => {
  const starts = waitingStarts(state, nowMs)
  const usual = starts.length === 0 ? null : usualMachine(state)
  if (usual === null) return null
  const free = packed(withoutSpareWork(state), new Set(starts.map(({ workload }) => workload)))
  const options = { seed: 0, nowMs, rankedRowsMax: 0 }
  const lost = lostRegions(state)
  const likely = expected.filter(({ region }) => region === undefined || !lost.has(region))
  const waiting = place(withMachines(free, usual, likely), starts, options).unplaced
  const byRegion = Map.groupBy(
    waiting.map(({ action }) => action),
    ({ workload }) => wantedRegionOf(state.workloads.get(workload)!.spec, lost),
  )
  for (const [region, own] of byRegion) {
    const isAskedFor = region !== null && lost.has(region) && expected.some(one => one.region === region)
    if (isAskedFor || hasUnused(free, region)) continue
    const count = Math.min(MACHINES_MAX, Math.max(1, countMax))
    const more = region === null ? { count } : { count, region }
    const { placed } = place(withMachines(free, usual, [more]), own, options)
    const helped = placed.filter(({ node }) => !state.nodes.has(node))
    if (helped.length === 0) continue
    const actions = helped.map(({ action }) => action)
    return {
      count: new Set(helped.map(({ node }) => node)).size,
      region,
      reason: reasonOf(state, actions),
      needs: needsOf(state, actions),
      machine: usual.capacity,
    }
  }
  return null
}

/** Such a machine has come already, and did not help: more of them would not either. */
const hasUnused = (free: State, region: string | null): boolean =>
  [...free.nodes.values()].some(
    node =>
      isElastic(node) &&
      node.state === 'alive' &&
      node.schedulable &&
      (region === null || node.labels.region === region) &&
      isEmpty(free, node.id),
  )

/** Nothing runs there but what runs on each node. */
export const isEmpty = (state: State, node: NodeId): boolean =>
  podsOfNode(state, node).every(
    pod => isEnded(pod.state) || state.workloads.get(pod.workload)?.spec.kind === 'global',
  )

const needsOf = ({ workloads }: State, starts: readonly StartAction[]): Demand['needs'] => {
  const needs = { pods: starts.length, cpuMillis: 0, memoryBytes: 0 }
  for (const { workload } of starts) {
    const { cpuMillis, memoryBytes } = resourceRequestsOf(workloads.get(workload)!.spec.pod)
    needs.cpuMillis += cpuMillis
    needs.memoryBytes += memoryBytes
  }
  return needs
}

/** `web.3 and 4 more pods wait: no node fits: 3 nodes lack 2 CPU`. */
const reasonOf = ({ workloads }: State, starts: readonly StartAction[]): string => {
  const { workload, slot } = starts[0]!
  const { pending } = workloads.get(workload)!
  const why = (pending.find(entry => entry.slot === slot) ?? pending[0])?.reason ?? 'no node has room'
  const more = starts.length === 1 ? ' waits' : ` and ${starts.length - 1} more wait`
  return `${slotKey(workload, slot)}${more}: ${why}`
}
