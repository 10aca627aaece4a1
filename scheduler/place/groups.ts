/**
 * Groups new pods that have the same placement request and checks, so that the nodes are filtered once per group
 * instead of once per pod.
 */
import type { NodeId } from '../model/node.ts'
import type { Decision } from '../model/pod.ts'
import type { StartAction } from '../reconcile/action.ts'
import { runtimeNeeds } from '../rules/nodes/match.ts'
import { hasVolumes } from '../rules/workloads/volumes.ts'
import type { State } from '../state/state.ts'
import type { BestRows } from './best-rows.ts'
import type { Check } from './check.ts'
import { type Held, NodeColumns } from './columns.ts'
import type { RefusedRows } from './decision.ts'
import { buildChecks } from './filters.ts'
import type { Finalists } from './finalists.ts'
import { LabelCounts } from './label-counts.ts'
import { buildPreferences, type Preference } from './preferences.ts'
import { probationCheck } from './probation.ts'
import { buildRequest, type PlacementRequest, requestInGeneration } from './request.ts'
import type { NodeTable } from './rows/node-table.ts'
import type { PodCounts } from './rows/pod-counts.ts'
import { includesSorted, type Shortlist } from './shortlist.ts'
import { VolumeBindings } from './volumes.ts'

/**
 * Recording the candidates of a decision requires ranking all nodes. One placement ranks at most this many node rows in
 * total, and records no candidates for later pods. In a small cluster, the budget covers every pod.
 */
const RANKED_ROWS_MAX = 5_000

/**
 * The most node rows that one placement scans for individual pods, because planning blocks the leader. At least one pod
 * is always placed.
 */
const ROWS_MAX = 100_000

/** The same limit for creating groups, each of which scans all nodes. */
const NEW_ROWS_MAX = 100_000

/** What placement reuses from earlier plans. `PlanMemory` implements it. */
type PlacementMemory = {
  readonly nodes: NodeTable
  countsOf(state: State, workload: string): PodCounts | undefined
}

export type ContextOptions = {
  /** Seeds tie-breaking between equal nodes, and the random strategy. */
  readonly seed: number
  readonly nowMs: number
  /** Must be up to date with the state that is being planned. */
  readonly memory?: PlacementMemory | undefined
  /** The resources to leave free on each node. Defaults to the unused reservations of roles. */
  readonly held?: Held | undefined
  /** Overrides `RANKED_ROWS_MAX`. */
  readonly rankedRowsMax?: number
}

export type Context = {
  readonly state: State
  readonly columns: NodeColumns
  readonly volumes: VolumeBindings
  readonly seed: number
  readonly nowMs: number
  readonly memory: PlacementMemory | undefined
  /** The check that rejects nodes on probation. It is ignored when no other node is feasible. */
  readonly probation: Check
  /** The rows of the nodes on probation. */
  readonly onProbation: ReadonlySet<number>
  /**
   * The placement requests, by workload. Requests for a workload's older templates share the pod counts of this one.
   */
  readonly requests: Map<string, PlacementRequest>
  lastDecision: Decision | null
  rankedRowsLeft: number
  /** The remaining budget of node rows for creating groups. */
  newRowsLeft: number
  /** The remaining budget of node rows for pods that need a full scan. When it is used up, the next plan continues. */
  rowsLeft: number
}

/** The placement request of the new pods of one workload and generation, and their candidate nodes. */
export type Group = {
  readonly request: PlacementRequest
  readonly checks: readonly Check[]
  /** The rows that pass all static checks. */
  readonly eligible: readonly number[]
  readonly ruledOut: readonly RefusedRows[]
  /**
   * True once no node is feasible. Placement only consumes capacity, so no node will be feasible for the group's later
   * pods either.
   */
  isFull: boolean
  /**
   * True if all pods of the group rank the nodes alike, apart from past failures of their slots. Such a group can use
   * `BestRows` or `Finalists`.
   */
  readonly isUniform: boolean
  /** Serves the first pods. `best` takes over once the list is exhausted. */
  shortlist: Shortlist | null
  best: BestRows | null
  finalists: Finalists | null
  readonly preferences: readonly Preference[]
  readonly labels: readonly LabelCounts[]
}

/** The pods of one group that are waiting to be placed, in order. */
export type Queue = {
  readonly priority: number
  readonly actions: readonly StartAction[]
  next: number
  /** Null until the queue's first pod is placed. Created lazily, because that scans all nodes. */
  group: Group | null
}

export const createContext = (state: State, options: ContextOptions): Context => {
  const { seed, nowMs, memory, held, rankedRowsMax = RANKED_ROWS_MAX } = options
  const columns = new NodeColumns(state, nowMs, memory?.nodes, held)
  const probation = probationCheck(columns, nowMs)
  return {
    state,
    columns,
    volumes: new VolumeBindings(state, columns),
    seed,
    nowMs,
    memory,
    probation,
    onProbation: new Set(columns.nodes.keys().filter(row => !probation.fits(row))),
    requests: new Map(),
    lastDecision: null,
    rankedRowsLeft: rankedRowsMax,
    newRowsLeft: NEW_ROWS_MAX,
    rowsLeft: ROWS_MAX,
  }
}

export const buildQueues = (state: State, actions: readonly StartAction[]): readonly Queue[] => {
  const queues = new Map<string, StartAction[]>()
  // The actions are sorted by workload, so whole runs of them belong to one queue.
  for (let from = 0, to = 0; from < actions.length; from = to) {
    const first = actions[from]!
    while (to < actions.length && isSameGroup(first, actions[to]!)) to++
    const key = `${first.workload} ${first.generation} ${first.resumes === true}`
    const queue = queues.get(key)
    if (queue) for (let at = from; at < to; at++) queue.push(actions[at]!)
    else queues.set(key, actions.slice(from, to))
  }
  return [...queues.values()].map(own => {
    const { spec } = state.workloads.get(own[0]!.workload)!
    return { priority: spec.priority ?? 0, actions: own, next: 0, group: null }
  })
}

const isSameGroup = (a: StartAction, b: StartAction): boolean =>
  a.workload === b.workload && a.generation === b.generation && a.resumes === b.resumes

export const groupFor = (context: Context, { workload: name, generation, resumes }: StartAction): Group => {
  const { state, columns, memory, requests } = context
  const request = requests.get(name) ?? buildRequest(state, name, columns, memory?.countsOf(state, name))
  requests.set(name, request)
  const ofGeneration = requestInGeneration(request, generation)
  return buildGroup(context, resumes ? { ...ofGeneration, resumes } : ofGeneration)
}

export const buildGroup = ({ columns }: Context, request: PlacementRequest): Group => {
  const checks = buildChecks(request, columns)
  const staticChecks = checks.filter(({ isStatic }) => isStatic)
  const { fitting, refused } = columns.staticRows.of(cacheKeyOf(request), staticChecks, () =>
    sift(
      columns.nodes.map((_node, row) => row),
      staticChecks,
    ),
  )
  return {
    request,
    checks: checks.filter(({ isStatic }) => !isStatic),
    eligible: fitting,
    ruledOut: refused,
    isFull: false,
    isUniform: isUniform(request),
    shortlist: null,
    best: null,
    finalists: null,
    preferences: buildPreferences(request.workload, columns),
    labels: request.workload.spec.place.spread.map(key => new LabelCounts(key, request, columns)),
  }
}

/**
 * Returns the cache key for static checks: all their inputs except the nodes. Returns null for pods with fixed host
 * ports, whose checks also depend on the ports of services.
 */
const cacheKeyOf = ({ workload: { spec }, declared, resumes }: PlacementRequest): string | null => {
  if (declared.some(({ port }) => port.host !== null)) return null
  const { constraints, anyOf, tolerations, regions } = spec.place
  return JSON.stringify([
    spec.kind === 'global',
    resumes,
    constraints.filter(({ hard }) => hard),
    anyOf,
    tolerations,
    regions,
    runtimeNeeds(spec.pod),
  ])
}

const isUniform = ({ workload, resumes }: PlacementRequest): boolean =>
  workload.spec.place.strategy !== 'random' && !resumes && !hasVolumes(workload.spec)

/** Filters rows: each row goes to `fitting`, or is listed under the first check that rejects it. */
export const sift = (
  rows: readonly number[],
  checks: readonly Check[],
): { fitting: number[]; refused: RefusedRows[] } => {
  const fitting: number[] = []
  const refused = new Map<Check, number[]>()
  for (const row of rows) {
    const check = checks.find(candidate => !candidate.fits(row))
    if (!check) fitting.push(row)
    else if (!refused.get(check)?.push(row)) refused.set(check, [row])
  }
  const groups = checks.flatMap(check => {
    const own = refused.get(check)
    return own ? [{ check, rows: own }] : []
  })
  return { fitting, refused: groups }
}

/** Like `sift`, but accepts nodes on probation only if no other node is feasible. */
export const siftTrusted = (
  { probation, onProbation: { size } }: Pick<Context, 'probation' | 'onProbation'>,
  checks: readonly Check[],
  rows: readonly number[],
): ReturnType<typeof sift> => {
  if (size === 0) return sift(rows, checks)
  const { fitting: trusted, refused: onProbation } = sift(rows, [probation])
  const first = sift(trusted, checks)
  if (onProbation.length === 0) return first
  if (first.fitting.length > 0) return { ...first, refused: [...onProbation, ...first.refused] }
  return sift(rows, checks)
}

/** Narrows `rows`, which must be in ascending order, to the node that a pod is pinned to. */
export const only = (
  columns: NodeColumns,
  rows: readonly number[],
  node: NodeId | null,
): readonly number[] => {
  if (node === null) return rows
  const row = columns.rowOf.get(node)
  return row !== undefined && includesSorted(rows, row) ? [row] : []
}
