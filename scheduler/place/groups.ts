/** New pods that share their request and their checks, so that nodes are looked through once for all of them. */
import type { NodeId } from '../model/node.ts'
import type { StartAction } from '../reconcile/action.ts'
import { runtimeNeeds } from '../rules/nodes/match.ts'
import { hasVolumes } from '../rules/workloads/volumes.ts'
import type { State } from '../state/state.ts'
import { type SoftWishes, softWishes } from './affinity.ts'
import type { BestRows } from './best-rows.ts'
import type { Check } from './check.ts'
import { type Held, NodeColumns } from './columns.ts'
import type { RefusedRows } from './decision.ts'
import { checksOf } from './filters.ts'
import { probationCheck } from './probation.ts'
import { type PlacementRequest, placementRequestOf, requestInGeneration } from './request.ts'
import type { NodeTable } from './rows/node-table.ts'
import type { PodCounts } from './rows/pod-counts.ts'
import { VolumePlaces } from './volumes.ts'

/**
 * A decision with its candidates needs a look at all nodes, so one placement makes them only for as many pods as this number of rows allows.
 * That is all of them in a small cluster.
 */
const RANKED_ROWS_MAX = 5_000

/** The leader does nothing else meanwhile. At least one pod is placed. */
const ROWS_MAX = 100_000

/** The same for groups, each of which takes a look at all nodes. */
const NEW_ROWS_MAX = 100_000

/** What placement reuses from earlier plans. `PlanMemory` implements it. */
type PlacementMemory = {
  readonly nodes: NodeTable
  countsOf(state: State, workload: string): PodCounts | undefined
}

export type ContextOptions = {
  /** Decides between equal nodes, and for the random strategy. */
  readonly seed: number
  readonly nowMs: number
  /** Of the same state. */
  readonly memory?: PlacementMemory | undefined
  /** Absent: what is reserved. */
  readonly held?: Held | undefined
  /** As `RANKED_ROWS_MAX`, which is the default. */
  readonly rankedRowsMax?: number
}

export type Context = {
  readonly state: State
  readonly columns: NodeColumns
  readonly volumes: VolumePlaces
  readonly seed: number
  readonly nowMs: number
  readonly memory: PlacementMemory | undefined
  /** Ignored when no other node fits. */
  readonly trust: Check
  /** Rows that it refuses. */
  readonly doubted: ReadonlySet<number>
  /** By workload. Those of its older templates count the same pods. */
  readonly requests: Map<string, PlacementRequest>
  rankedRowsLeft: number
  /** To look at for the first pods of more groups. */
  newRowsLeft: number
  /** To look at for pods that need a look at all nodes. The next plan goes on. */
  rowsLeft: number
}

/** What the new pods of one workload and generation ask for, and the nodes for them. */
export type Group = {
  readonly request: PlacementRequest
  readonly checks: readonly Check[]
  /** Rows that no lasting check rules out. */
  readonly eligible: readonly number[]
  readonly ruledOut: readonly RefusedRows[]
  /** No node fits. Placing only uses capacity up, so none will fit later either. */
  isFull: boolean
  /** All its pods have the same choice of nodes, but for failures of their slots. */
  readonly isUniform: boolean
  best: BestRows | null
  readonly wishes: SoftWishes
}

/** The new pods of a group, in their order. */
export type Queue = {
  readonly priority: number
  readonly actions: readonly StartAction[]
  next: number
  /** Null: none of them has had its turn. Making it takes a look at all nodes. */
  group: Group | null
}

export const contextOf = (state: State, options: ContextOptions): Context => {
  const { seed, nowMs, memory, held, rankedRowsMax = RANKED_ROWS_MAX } = options
  const columns = new NodeColumns(state, nowMs, memory?.nodes, held)
  const trust = probationCheck(columns, nowMs)
  return {
    state,
    columns,
    volumes: new VolumePlaces(state, columns),
    seed,
    nowMs,
    memory,
    trust,
    doubted: new Set(columns.nodes.keys().filter(row => !trust.fits(row))),
    requests: new Map(),
    rankedRowsLeft: rankedRowsMax,
    newRowsLeft: NEW_ROWS_MAX,
    rowsLeft: ROWS_MAX,
  }
}

export const queuesOf = (state: State, actions: readonly StartAction[]): readonly Queue[] => {
  const queues = new Map<string, StartAction[]>()
  for (const action of actions) {
    const key = `${action.workload} ${action.generation} ${action.resumes === true}`
    const queue = queues.get(key)
    if (queue) queue.push(action)
    else queues.set(key, [action])
  }
  return [...queues.values()].map(own => {
    const { spec } = state.workloads.get(own[0]!.workload)!
    return { priority: spec.priority ?? 0, actions: own, next: 0, group: null }
  })
}

export const groupFor = (context: Context, { workload: name, generation, resumes }: StartAction): Group => {
  const { state, columns, memory, requests } = context
  const request =
    requests.get(name) ?? placementRequestOf(state, name, columns, memory?.countsOf(state, name))
  requests.set(name, request)
  const ofGeneration = requestInGeneration(request, generation)
  return groupOf(context, resumes ? { ...ofGeneration, resumes } : ofGeneration)
}

export const groupOf = ({ columns }: Context, request: PlacementRequest): Group => {
  const checks = checksOf(request, columns)
  const lasting = checks.filter(({ isLasting }) => isLasting)
  const { fitting, refused } = columns.lasting.of(questionOf(request), lasting, () =>
    sift(
      columns.nodes.map((_node, row) => row),
      lasting,
    ),
  )
  return {
    request,
    checks: checks.filter(({ isLasting }) => !isLasting),
    eligible: fitting,
    ruledOut: refused,
    isFull: false,
    isUniform: isUniform(request),
    best: null,
    wishes: softWishes(request.workload, columns),
  }
}

/** All that lasting checks read, beside the nodes. Null: they also look at the ports of services. */
const questionOf = ({ workload: { spec }, declared, resumes }: PlacementRequest): string | null => {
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

const isUniform = ({ workload, resumes }: PlacementRequest): boolean => {
  const { place } = workload.spec
  return (
    place.strategy !== 'random' &&
    place.constraints.every(({ hard }) => hard) &&
    (place.podAffinity ?? []).every(({ hard }) => hard) &&
    !resumes &&
    !hasVolumes(workload.spec)
  )
}

/** Sorts each row to the first check that refuses it, or to `fitting`. */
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

/** Rows on probation count only when no other row fits. */
export const siftTrusted = (
  { trust, doubted: { size } }: Pick<Context, 'trust' | 'doubted'>,
  checks: readonly Check[],
  rows: readonly number[],
): ReturnType<typeof sift> => {
  if (size === 0) return sift(rows, checks)
  const { fitting: trusted, refused: doubted } = sift(rows, [trust])
  const first = sift(trusted, checks)
  if (doubted.length === 0) return first
  if (first.fitting.length > 0) return { ...first, refused: [...doubted, ...first.refused] }
  return sift(rows, checks)
}

export const only = (
  columns: NodeColumns,
  rows: readonly number[],
  node: NodeId | null,
): readonly number[] => (node === null ? rows : rows.filter(row => columns.nodes[row]!.id === node))
