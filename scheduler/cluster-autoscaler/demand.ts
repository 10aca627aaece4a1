/**
 * Scale-up: computes how many more machines the unschedulable pods need, by simulating their placement on hypothetical
 * machines.
 */

import type { Resources } from '../model/container.ts'
import { isEnded } from '../model/lifecycle.ts'
import type { Labels } from '../model/meta.ts'
import type { Node, NodeId } from '../model/node.ts'
import type { PodId } from '../model/pod.ts'
import { isDormant } from '../model/slots.ts'
import type { WorkloadSpec } from '../model/workload.ts'
import { place } from '../place/place.ts'
import { withinLimits } from '../plan/fair-starts.ts'
import type { StartAction } from '../reconcile/action.ts'
import { startsOf } from '../reconcile/reconcile.ts'
import { resourceRequestsOf } from '../rules/nodes/capacity.ts'
import { ELASTIC } from '../rules/nodes/machine-settings.ts'
import { regionOf } from '../rules/nodes/region.ts'
import { add } from '../share/amount.ts'
import type { State } from '../state/state.ts'
import { podsOfNode, slotKey } from '../state/tables.ts'

/** Machines that were requested for one region and have not joined yet. */
export type Expected = { readonly count: number; readonly region?: string | undefined }

export type Demand = {
  readonly count: number
  /** Null if the pods require no particular region. */
  readonly region: string | null
  readonly reason: string
  /** The number and total resource requests of the pods that the machines are for. */
  readonly needs: Resources & { readonly pods: number }
  /** The capacity that the simulation assumed for each machine. */
  readonly machine: Resources
}

/** The limit for one request. Another request follows if more machines are needed. */
const MACHINES_MAX = 100

/**
 * Returns a copy of the state in which terminating pods and pods with a negative priority have stopped. Such expendable
 * pods only use spare capacity: they neither cause a scale-up nor prevent a scale-down.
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

/**
 * Lists the pending pod starts that could run on a new machine: those that are not pinned to a node, are no rebalancing
 * move, and wait for nothing but capacity.
 */
const waitingStarts = (state: State, nowMs: number): readonly StartAction[] => {
  const starts = [...state.workloads.values()].flatMap(workload => {
    const { kind, priority = 0 } = workload.spec
    if (workload.pending.length === 0 || isDormant(workload) || kind === 'global' || priority < 0) return []
    return startsOf(state, workload, nowMs).filter(
      ({ node, isMove, replaces }) => node === null && !isMove && mustMove(state, replaces?.pod),
    )
  })
  return withinLimits(state, starts, undefined).filter(({ waitsFor }) => waitsFor === undefined)
}

/**
 * True for a new pod, and for one that replaces a pod on a drained node. An update needs no machine, because it can
 * stop the old pod first.
 */
const mustMove = ({ pods, nodes }: State, replaced: PodId | undefined): boolean =>
  replaced === undefined || nodes.get(pods.get(replaced)!.node)?.schedulable === false

/** Returns the regions whose nodes are all dead. A new machine is unlikely to start in such a region. */
const lostRegions = ({ nodes }: State): ReadonlySet<string | null> => {
  const members = [...nodes.values()].filter(({ state }) => state !== 'left')
  const lost = [...Map.groupBy(members, regionOf)].filter(([, own]) =>
    own.every(({ state }) => state === 'dead'),
  )
  return new Set(lost.map(([region]) => region))
}

/**
 * Returns the workload's first allowed region that is not lost, or its first region if all are lost. Null if any region
 * is allowed.
 */
const pickRegion = ({ place }: WorkloadSpec, lost: ReadonlySet<string | null>): string | null => {
  const regions =
    place.regions ??
    place.constraints.find(
      ({ attribute, operator, hard, negated }) =>
        attribute === 'region' && hard && !negated && (operator === '==' || operator === 'in'),
    )?.values ??
    []
  return regions.find(region => !lost.has(region)) ?? regions[0] ?? null
}

const commonLabels = (all: readonly Labels[]): Labels =>
  Object.fromEntries(
    Object.entries(all[0] ?? {}).filter(([key, value]) => all.every(labels => labels[key] === value)),
  )

/**
 * Builds the template for a new machine: the median autoscaled node by capacity, or the median of all nodes if none is
 * autoscaled. Null if the cluster has no node.
 */
const buildTemplate = ({ nodes, tokens }: State): Node | null => {
  const members = [...nodes.values()].filter(({ state }) => state !== 'left')
  const elastic = members.filter(isElastic)
  const known = (elastic.length > 0 ? elastic : members).toSorted(
    (a, b) => a.capacity.cpuMillis - b.capacity.cpuMillis || a.capacity.memoryBytes - b.capacity.memoryBytes,
  )
  const template = known[Math.floor((known.length - 1) / 2)]
  if (template === undefined) return null
  const granted = [...tokens.values()].filter(
    token => token.kind === 'join' && !token.revoked && isElastic(token),
  )
  const labels = commonLabels(
    elastic.length > 0 ? elastic.map(node => node.labels) : granted.map(token => token.labels),
  )
  const {
    cordoned: _c,
    ailing: _a,
    stopped: _s,
    stalled: _t,
    diskProblem: _d,
    losses: _l,
    ...rest
  } = template
  return { ...rest, labels: { [ELASTIC]: 'yes', ...labels }, state: 'alive', schedulable: true }
}

const withMachines = (state: State, template: Node, expected: readonly Expected[]): State => {
  const nodes = new Map(state.nodes)
  let number = 0
  for (const { count, region } of expected)
    for (let i = 0; i < count; i++) {
      const name = `machine ${++number}`
      const labels = region === undefined ? template.labels : { ...template.labels, region }
      nodes.set(name as NodeId, { ...template, id: name as NodeId, name, address: name, labels })
    }
  return { ...state, nodes }
}

/**
 * Returns a copy of the state in which these workloads use bin packing, so that the simulation needs the fewest
 * machines.
 */
const packed = (state: State, names: ReadonlySet<string>): State => {
  const workloads = new Map(state.workloads)
  for (const name of names) {
    const workload = workloads.get(name)!
    const place = { ...workload.spec.place, strategy: 'binpack', spread: [] } as const
    workloads.set(name, { ...workload, spec: { ...workload.spec, place } })
  }
  return { ...state, workloads }
}

/**
 * Returns the machines to request, or null if another machine would help no pending pod. `countMax` is how many more
 * machines are allowed. If it is 0, the result is computed for one machine.
 */
export const findDemand = (
  state: State,
  expected: readonly Expected[],
  { nowMs, countMax }: { readonly nowMs: number; readonly countMax: number },
): Demand | null => {
  const starts = waitingStarts(state, nowMs)
  const template = starts.length === 0 ? null : buildTemplate(state)
  if (template === null) return null
  const free = packed(withoutSpareWork(state), new Set(starts.map(({ workload }) => workload)))
  const options = { seed: 0, nowMs, rankedRowsMax: 0 }
  const lost = lostRegions(state)
  const likely = expected.filter(({ region }) => region === undefined || !lost.has(region))
  const waiting = place(withMachines(free, template, likely), starts, options).unplaced
  const byRegion = Map.groupBy(
    waiting.map(({ action }) => action),
    ({ workload }) => pickRegion(state.workloads.get(workload)!.spec, lost),
  )
  for (const [region, own] of byRegion) {
    const isRequested = region !== null && lost.has(region) && expected.some(one => one.region === region)
    if (isRequested || hasUnused(free, region)) continue
    const count = Math.min(MACHINES_MAX, Math.max(1, countMax))
    const more = region === null ? { count } : { count, region }
    const { placed } = place(withMachines(free, template, [more]), own, options)
    const helped = placed.filter(({ node }) => !state.nodes.has(node))
    if (helped.length === 0) continue
    const actions = helped.map(({ action }) => action)
    return {
      count: new Set(helped.map(({ node }) => node)).size,
      region,
      reason: formatReason(state, actions),
      needs: needsOf(state, actions),
      machine: template.capacity,
    }
  }
  return null
}

/**
 * Whether the region already has an empty autoscaled node. The pending pods do not fit on that node, so more such
 * machines would not help.
 */
const hasUnused = (free: State, region: string | null): boolean =>
  [...free.nodes.values()].some(
    node =>
      isElastic(node) &&
      node.state === 'alive' &&
      node.schedulable &&
      (region === null || node.labels.region === region) &&
      isEmpty(free, node.id),
  )

/** Whether the node runs only pods of global workloads, which are like DaemonSets. */
export const isEmpty = (state: State, node: NodeId): boolean =>
  podsOfNode(state, node).every(
    pod => isEnded(pod.state) || state.workloads.get(pod.workload)?.spec.kind === 'global',
  )

const needsOf = ({ workloads }: State, starts: readonly StartAction[]): Demand['needs'] => {
  const needs = { pods: starts.length, cpuMillis: 0, memoryBytes: 0 }
  for (const { workload } of starts) add(needs, resourceRequestsOf(workloads.get(workload)!.spec.pod))
  return needs
}

/** Formats the reason for a request, such as `web.3 and 4 more wait: no node fits: 3 nodes lack 2 CPU`. */
const formatReason = ({ workloads }: State, starts: readonly StartAction[]): string => {
  const { workload, slot } = starts[0]!
  const { pending } = workloads.get(workload)!
  const why = (pending.find(entry => entry.slot === slot) ?? pending[0])?.reason ?? 'insufficient capacity'
  const more = starts.length === 1 ? ' waits' : ` and ${starts.length - 1} more wait`
  return `${slotKey(workload, slot)}${more}: ${why}`
}
