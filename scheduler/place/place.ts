/**
 * Placement chooses a node for each new pod, like kube-scheduler: filters (filters.ts) reject the infeasible nodes,
 * scores (scores.ts) rank the rest, and the best node wins. It is deterministic: the same state, actions, seed and time
 * give the same result. Workloads are placed round-robin in small chunks, because a long run of identical pods fills
 * nodes unevenly. Planning blocks the leader, so each call has a work budget (groups.ts), and leaves the remaining pods
 * to the next plan.
 */
import assert from 'node:assert'
import { isEnded } from '../model/lifecycle.ts'
import type { NodeId } from '../model/node.ts'
import type { Candidate, Decision, Pod } from '../model/pod.ts'
import { compareText } from '../primitives/canonical.ts'
import type { StartAction } from '../reconcile/action.ts'
import { reusablePodOf } from '../rules/pods/container-reuse.ts'
import { versionOfSlot } from '../rules/slots/slot-version.ts'
import { hasReservation } from '../share/reservations.ts'
import type { State } from '../state/state.ts'
import { podsOfSlot } from '../state/tables.ts'
import { mayOpen } from './affinity.ts'
import { BestRows } from './best-rows.ts'
import type { NodeColumns } from './columns.ts'
import { candidatesOf, refusalSentence } from './decision.ts'
import { Finalists, isPerNode } from './finalists.ts'
import {
  buildGroup,
  buildQueues,
  type Context,
  type ContextOptions,
  createContext,
  type Group,
  groupFor,
  only,
  type Queue,
  sift,
  siftTrusted,
} from './groups.ts'
import type { Feasibility, Placed, Placements, Unplaced } from './placement.ts'
import { allocatePorts } from './ports.ts'
import { buildRequest, requestInGeneration } from './request.ts'
import { bestOf, compareRanked, type Ranking, rank } from './scores.ts'
import { isRankedByCost, Shortlist } from './shortlist.ts'

/** How many pods of one workload are placed before the next workload's turn. */
const CHUNK = 5

/**
 * Above this many nodes, recording the candidates of one decision costs as much as a hundred placements. Candidates are
 * then recorded only if the plan has at most `RECORDED_MAX` pods.
 */
const RECORDED_NODES_MAX = 500
const RECORDED_MAX = 10

/** Building the heaps of `Finalists` costs about as much as this many more scans of the nodes. */
const FINALISTS_SCANS = 3

export type PlaceOptions = ContextOptions & {
  /** The most pods to place. Unlimited if absent. */
  readonly limit?: number
  /** Whether to leave the remaining pods to the next plan, given how many are placed. Must not be true for 0. */
  readonly isOverdue?: ((placedCount: number) => boolean) | undefined
}

/** The workload of each action must exist. */
export const place = (state: State, actions: readonly StartAction[], options: PlaceOptions): Placements => {
  const found = placeRoundRobin(state, sortByName(actions), options)
  const isClaimLost =
    found.unplaced.some(({ action }) => action.hasMadeRoom) &&
    found.placed.some(({ action }) => !action.hasMadeRoom)
  // Place again with replacements first. Otherwise pending pods would take the capacity that an update has just freed
  // for its own new pod.
  return isClaimLost ? placeRoundRobin(state, actions.toSorted(compareClaims), options) : found
}

/**
 * Places workloads round-robin, in the order of their first actions. Lower priorities wait until all higher ones are
 * done. If there are more workloads than one plan can scan, the seed rotates the starting point, so that none starves.
 */
const placeRoundRobin = (
  state: State,
  actions: readonly StartAction[],
  options: PlaceOptions,
): Placements => {
  const { limit = Number.POSITIVE_INFINITY, seed, isOverdue } = options
  const context = createContext(state, options)
  const { length: nodeCount } = context.columns.nodes
  if (actions.length > RECORDED_MAX && nodeCount > RECORDED_NODES_MAX) context.rankedRowsLeft = 0
  const queues = buildQueues(state, actions)
  const first = queues.length * nodeCount > context.newRowsLeft ? seed % queues.length : 0
  const inOrder = [...queues.slice(first), ...queues.slice(0, first)]
  const placed: Placed[] = []
  const refused: Refused[] = []
  const canContinue = (): boolean => placed.length < limit && (context.rowsLeft > 0 || placed.length === 0)
  const hasGroup = (queue: Queue): boolean =>
    queue.group !== null || context.newRowsLeft > 0 || placed.length === 0
  while (canContinue() && !isOverdue?.(placed.length)) {
    const round = topPriority(inOrder.filter(isOpen)).filter(hasGroup)
    if (round.length === 0) break
    for (const queue of round) {
      if (!hasGroup(queue)) continue
      if (queue.group === null) context.newRowsLeft -= nodeCount
      queue.group ??= groupFor(context, queue.actions[0]!)
      const { group } = queue
      for (let i = 0; i < CHUNK && isOpen(queue) && canContinue(); i++) {
        const podCount = queue.actions.length - queue.next
        const action = queue.actions[queue.next++]!
        const placement = group.isFull ? null : placeOne(context, group, action, podCount)
        if (placement) placed.push(placement)
        else refused.push({ group, action })
      }
    }
  }
  const late = canContinue() ? placeLate(context, refused) : []
  const found = new Set(late.map(({ action }) => action))
  const left = refused.filter(({ action }) => !found.has(action))
  return {
    placed: [...placed, ...late],
    unplaced: explainAll(context, left),
    isPartial: queues.some(isOpen),
  }
}

type Refused = { readonly group: Group; readonly action: StartAction }

/** Retries rejected pods whose affinity may be satisfied by pods that were placed after them. */
const placeLate = (context: Context, refused: readonly Refused[]): readonly Placed[] => {
  const placed: Placed[] = []
  let open = refused.filter(({ group }) => mayOpen(group.request.workload))
  for (let count = -1; count !== open.length; ) {
    count = open.length
    open = open.filter(({ group, action }) => {
      const placement = placeOne(context, group, action)
      if (placement) placed.push(placement)
      return placement === null
    })
  }
  return placed
}

const isOpen = ({ next, actions }: Queue): boolean => next < actions.length

const topPriority = (queues: readonly Queue[]): readonly Queue[] => {
  const highest = queues.reduce((most, { priority }) => Math.max(most, priority), Number.NEGATIVE_INFINITY)
  return queues.filter(({ priority }) => priority === highest)
}

const compareNames = (a: StartAction, b: StartAction): number => compareText(a.workload, b.workload)

/** Reconciliation already returns its actions in this order, and checking that is cheaper than sorting. */
const sortByName = (actions: readonly StartAction[]): readonly StartAction[] => {
  for (let at = 1; at < actions.length; at++) {
    const [before, after] = [actions[at - 1]!.workload, actions[at]!.workload]
    if (before !== after && before > after) return actions.toSorted(compareNames)
  }
  return actions
}

const compareClaims = (a: StartAction, b: StartAction): number =>
  Number(b.hasMadeRoom ?? false) - Number(a.hasMadeRoom ?? false) || compareNames(a, b)

/** `podCount` is how many pods of the group are left, including this one. It only affects the speed. */
const placeOne = (context: Context, group: Group, action: StartAction, podCount = 1): Placed | null => {
  const { columns, volumes } = context
  const { request } = group
  const { spec } = request.workload
  const choice = mustRank(context, group, action)
    ? choose(context, group, action)
    : group.preferences.length > 0 || group.checks.some(isPerNode)
      ? chooseFromFinalists(context, group, action)
      : chooseBest(context, group, podCount)
  if (choice === null) return null
  const { row, candidates } = choice
  const previous = action.resumes ? reusablePodOf(context.state, request.workload, action.slot) : null
  const ports = allocatePorts(columns, row, request.declared, previous?.ports)
  assert(ports, 'the filters accept only rows with free ports')
  const isFree = isFreeToChoose(action)
  const decision = shareDecision(context, {
    strategy: isFree ? spec.place.strategy : action.resumes ? 'kept containers' : 'global',
    index: context.state.index,
    atMs: context.nowMs,
    cause: action.cause,
    candidates,
    consideredCount: isFree ? columns.nodes.length : 1,
  })
  columns.take(row, request.demand, ports)
  columns.places.take(request.workload, row)
  volumes.take(spec, action.slot, columns.nodes[row]!.id)
  request.liveCount[row]! += 1
  request.stayingCount[row]! += 1
  group.best?.take(row)
  return { action, node: columns.nodes[row]!.id, ports, decision }
}

/** Returns the previous decision if it is equal, so that the pods of a large plan share one object. */
const shareDecision = (context: Context, decision: Decision): Decision => {
  const last = context.lastDecision
  const isEqual =
    last?.candidates.length === 0 &&
    decision.candidates.length === 0 &&
    last.strategy === decision.strategy &&
    last.cause === decision.cause &&
    last.consideredCount === decision.consideredCount
  context.lastDecision = isEqual ? last : decision
  return context.lastDecision
}

type Choice = { readonly row: number; readonly candidates: readonly Candidate[] }

const isFreeToChoose = ({ node, isMove }: StartAction): boolean => node === null || isMove === true

/** Whether this pod needs a ranking of all rows, either to choose its node or to record the candidates. */
const mustRank = (context: Context, group: Group, { node, slot }: StartAction): boolean => {
  if (!group.isUniform || node !== null || context.rankedRowsLeft > 0) return true
  const { name } = group.request.workload.spec
  return podsOfSlot(context.state, name, slot).some(({ state }) => state === 'failed')
}

/** The fast path: makes the same choice as `choose`, without recording the candidates. */
const chooseBest = (
  { columns, seed, onProbation }: Context,
  group: Group,
  podCount: number,
): Choice | null => {
  const { request, eligible, checks } = group
  const options = { columns, request, seed, checks, onProbation }
  if (group.best === null && isRankedByCost(options)) {
    group.shortlist ??= new Shortlist(eligible, podCount, options)
    const listed = group.shortlist.next()
    if (listed !== null) return { row: listed, candidates: [] }
  }
  group.best ??= new BestRows(eligible, options)
  const row = group.best.next()
  group.isFull = row === null && !mayOpen(request.workload)
  return row === null ? null : { row, candidates: [] }
}

/** The fast path for pods with preferences, or with a required affinity to single nodes. */
const chooseFromFinalists = (context: Context, group: Group, { slot }: StartAction): Choice | null => {
  const { columns, seed, onProbation } = context
  const { request, eligible, checks, preferences, labels } = group
  if (group.finalists === null) context.newRowsLeft -= FINALISTS_SCANS * eligible.length
  group.finalists ??= new Finalists(eligible, {
    columns,
    request,
    seed,
    checks,
    preferences,
    labels,
    onProbation,
  })
  const { rows, examinedCount } = group.finalists.next()
  context.rowsLeft -= examinedCount
  group.isFull = rows.length === 0 && !mayOpen(request.workload)
  return rows.length === 0 ? null : { row: bestOf(rankingOf(context, group, slot, rows)), candidates: [] }
}

const choose = (context: Context, group: Group, action: StartAction): Choice | null => {
  const { columns, volumes } = context
  const { request } = group
  const volumeCheck = volumes.checkOf(request.workload.spec, action.slot)
  context.rowsLeft -= action.node === null ? group.eligible.length : 1
  const { fitting, refused } = siftTrusted(
    context,
    volumeCheck ? [volumeCheck, ...group.checks] : group.checks,
    only(columns, group.eligible, action.isMove ? null : action.node),
  )
  if (fitting.length === 0) {
    // With volumes, the group is not full: another slot may have its volumes on a different node.
    group.isFull = action.node === null && volumeCheck === null && !mayOpen(request.workload)
    return null
  }
  const ranking = rankingOf(context, group, action.slot, fitting)
  if (context.rankedRowsLeft <= 0 && !action.isMove) return { row: bestOf(ranking), candidates: [] }
  context.rankedRowsLeft -= Math.max(fitting.length, 100)
  const ranked = rank(ranking)
  const chosen = action.isMove
    ? ranked.find(({ row }) => columns.nodes[row]!.id === action.node)
    : ranked.reduce((best, next) => (compareRanked(next, best) < 0 ? next : best))
  if (chosen === undefined) return null
  // The target was chosen when the move was planned, so leave the nodes that score the same or better out of the
  // record.
  const compared = action.isMove ? ranked.filter(one => one === chosen || one.total < chosen.total) : ranked
  const ruledOut = isFreeToChoose(action) ? group.ruledOut : []
  return { row: chosen.row, candidates: candidatesOf(columns, compared, [...ruledOut, ...refused]) }
}

const rankingOf = (
  context: Context,
  { request, preferences, labels }: Group,
  slot: number,
  rows: readonly number[],
): Ranking => {
  const failuresByRow = new Map<number, number>()
  for (const pod of podsOfSlot(context.state, request.workload.spec.name, slot)) {
    const row = context.columns.rowOf.get(pod.node)
    if (row === undefined || pod.state !== 'failed' || pod.generation !== request.workload.generation)
      continue
    failuresByRow.set(row, (failuresByRow.get(row) ?? 0) + 1)
  }
  return {
    columns: context.columns,
    request,
    preferences,
    labels,
    rows,
    slot,
    seed: context.seed,
    failuresByRow,
  }
}

/**
 * Computes the reasons after all pods are placed, so that the next plan computes the same reasons and has nothing to
 * update.
 */
const explainAll = ({ columns, volumes }: Context, refused: readonly Refused[]): readonly Unplaced[] => {
  const reasons = new Map<Group, string>()
  return refused.map(({ group, action }) => {
    if (action.isMove) return { action, reason: 'the target node of the move is full' }
    const { spec } = group.request.workload
    const ofVolume = volumes.sentence(spec, action, row => filterReason(group, row))
    if (ofVolume !== null) return { action, reason: ofVolume }
    if (action.node !== null) return { action, reason: pinnedSentence(columns, group, action.node) }
    let reason = reasons.get(group)
    if (reason === undefined) {
      reason = refusalSentence([...group.ruledOut, ...sift(group.eligible, group.checks).refused])
      reasons.set(group, reason)
    }
    return { action, reason }
  })
}

const pinnedSentence = (columns: NodeColumns, group: Group, node: NodeId): string => {
  const row = columns.rowOf.get(node)
  assert(row !== undefined, 'a pod is only pinned to a cluster member')
  const why = filterReason(group, row)
  assert(why !== null, 'an unplaced pod was rejected by a filter')
  const { name } = columns.nodes[row]!
  return group.request.resumes
    ? `its containers are on node ${name}, which does not fit: it ${why}`
    : `node ${name} does not fit: it ${why}`
}

/** Returns why a row was rejected, as a phrase such as `is dead`. Returns null if the row is feasible. */
const filterReason = ({ ruledOut, checks }: Group, row: number): string | null => {
  const refused = [...ruledOut, ...sift([row], checks).refused].find(({ rows }) => rows.includes(row))
  return refused?.check.phrase([row])[0] ?? null
}

/** Returns the placement options that let a task use the resources reserved for its framework. */
export const besideReserved = (state: State, workload: string): Pick<ContextOptions, 'held'> =>
  hasReservation(state, workload) ? { held: new Map() } : {}

/** Returns the nodes that would be feasible for the pod if all pods that match `isGone` had stopped. */
export const fittingNodes = (
  state: State,
  action: StartAction,
  nowMs: number,
  isGone: (pod: Pod) => boolean,
): readonly NodeId[] => {
  const pods = new Map(state.pods)
  for (const pod of state.pods.values())
    if (!isEnded(pod.state) && isGone(pod)) pods.set(pod.id, { ...pod, state: 'stopped' })
  const context = createContext(
    { ...state, pods },
    { seed: 0, nowMs, ...besideReserved(state, action.workload) },
  )
  const { columns, volumes } = context
  const group = groupFor(context, action)
  const volumeCheck = volumes.checkOf(group.request.workload.spec, action.slot)
  const checks = volumeCheck ? [volumeCheck, ...group.checks] : group.checks
  const { fitting } = siftTrusted(context, checks, only(columns, group.eligible, action.node))
  return fitting.map(row => columns.nodes[row]!.id)
}

/** Returns each node's score or rejection reason for a new pod in the slot. Used for explanations. */
export const checkFeasibility = (
  state: State,
  { workload, slot, nowMs }: { readonly workload: string; readonly slot: number; readonly nowMs: number },
): Feasibility => {
  const context = createContext(state, { seed: 0, nowMs, ...besideReserved(state, workload) })
  const request = buildRequest(state, workload, context.columns)
  const { generation } = versionOfSlot(state, request.workload, slot, podsOfSlot(state, workload, slot))
  const group = buildGroup(context, requestInGeneration(request, generation))
  const { spec } = group.request.workload
  const volumeCheck = context.volumes.checkOf(spec, slot)
  const checks = volumeCheck ? [volumeCheck, ...group.checks] : group.checks
  const { fitting, refused } = siftTrusted(context, checks, group.eligible)
  const all = [...group.ruledOut, ...refused]
  const ofVolume = context.volumes.sentence(spec, { slot, node: null }, row => filterReason(group, row))
  return {
    candidates: candidatesOf(context.columns, rank(rankingOf(context, group, slot, fitting)), all),
    consideredCount: context.columns.nodes.length,
    fittingCount: fitting.length,
    reason: fitting.length === 0 ? (ofVolume ?? refusalSentence(all)) : null,
    remedies: all.map(({ check }) => check.remedy),
  }
}
