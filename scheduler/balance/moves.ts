/** Chooses the next pods to move for rebalancing: a few at a time, and only while the cluster is otherwise idle. */
import type { Pod } from '../model/pod.ts'
import type { Workload } from '../model/workload.ts'
import { hardAffinities } from '../rules/pods/pod-topology.ts'
import { isSelected } from '../rules/pods/selector.ts'
import type { PlanChange } from '../state/plan-changes.ts'
import type { State } from '../state/state.ts'
import { type Balance, createBalance } from './balance.ts'
import { busyUntilMs } from './busy.ts'
import { type Gain, Gains, mayGain, newestOf } from './gains.ts'
import { Loads } from './loads.ts'
import { settledPods } from './movable.ts'
import { Targets } from './targets.ts'

type Move = Extract<PlanChange, { type: 'move' }>

/** At most one in this many pods moves at a time, both per workload and in the whole cluster. */
const PODS_PER_MOVE = 20
const MOVES_MIN = 3
const MOVES_MAX = 20

export const newMoves = (
  state: State,
  nowMs: number,
  { nodes, unsettled, scan }: Balance = createBalance(state),
): readonly Move[] => {
  if (state.nodes.size < 2 || busyUntilMs(state, nowMs, unsettled) !== null) return []
  const loads = new Loads(state, nodes, unsettled)
  const free =
    Math.min(MOVES_MAX, Math.max(MOVES_MIN, Math.ceil(loads.podCount / PODS_PER_MOVE))) - loads.movingCount
  if (free <= 0) return []
  const targets = new Targets(state, nowMs, nodes)
  const rules = hardAffinities(state)
  // A workload that a pod affinity or anti-affinity rule selects is not moved, because other pods were placed relative
  // to it.
  const isAffinityTarget = ({ spec }: Workload): boolean =>
    rules.some(({ workload, affinity }) => isSelected(affinity.selector, workload.spec.name, spec))
  const candidates = scan
    .next(state, nowMs)
    .flatMap(workload => candidateOf(state, workload, loads))
    .filter(({ workload }) => !isAffinityTarget(workload))
  // First spread the pods of each workload. Only when all workloads are even, balance the total pod counts of the
  // nodes.
  const own = choose(candidates, { loads, targets, free, isLast: false })
  const moves = own ?? choose(candidates, { loads, targets, free, isLast: true }) ?? []
  // The plan may never be committed, so the next search must be able to find these moves again.
  if (moves.length > 0) scan.restart()
  return moves
}

type Candidate = {
  readonly workload: Workload
  readonly gains: Gains
  /** The movable pods, by node row. */
  readonly pods: Map<number, readonly Pod[]>
  /** How many more pods of this workload may start moving now. */
  free: number
}

const candidateOf = (state: State, workload: Workload, loads: Loads): readonly Candidate[] => {
  const settled = settledPods(state, workload)
  if (settled === null) return []
  const { pods, moving } = settled
  if (!mayGain(workload, pods, loads)) return []
  const homes = [...pods.map(({ node }) => node), ...moving.map(({ movesTo }) => movesTo!)]
  const movable = pods.filter(({ node }) => state.nodes.get(node)!.cordoned !== true)
  return [
    {
      workload,
      gains: new Gains(workload, homes, loads),
      pods: Map.groupBy(movable, ({ node }) => loads.rowOf.get(node)!),
      free: Math.ceil(workload.spec.count / PODS_PER_MOVE) - moving.length,
    },
  ]
}

type Round = {
  readonly loads: Loads
  readonly targets: Targets
  readonly free: number
  /**
   * If true, considers only moves that improve the last score key, the total pod count. If false, considers only the
   * other moves.
   */
  readonly isLast: boolean
}

/**
 * Returns null if no move is an improvement. Returns an empty list if there are such moves, but the limits allow none
 * now.
 */
const choose = (
  candidates: readonly Candidate[],
  { loads, targets, free, isLast }: Round,
): readonly Move[] | null => {
  const moves: Move[] = []
  let isEven = true
  for (const candidate of candidates) {
    const { workload, gains, pods } = candidate
    while (moves.length < free) {
      const best = findBestMove(candidate, { loads, targets, isLast })
      if (best === null) break
      isEven = false
      if (candidate.free <= 0) break
      const { from, to } = best
      const pod = newestOf(pods.get(from)!)
      const left = pods.get(from)!.filter(other => other !== pod)
      if (left.length > 0) pods.set(from, left)
      else pods.delete(from)
      candidate.free--
      gains.move(from, to)
      loads.move(from, to)
      targets.take(workload, loads.nodes[to]!.id)
      moves.push({ type: 'move', pod: pod.id, to: loads.nodes[to]!.id })
    }
  }
  return isEven ? null : moves
}

type Best = Gain & { readonly from: number; readonly to: number }

/**
 * Finds a workload's best move. Rows of one equivalence class (`kindOf`) have the same gain, so only classes are
 * compared. Ties go to the first rows.
 */
const findBestMove = (
  { workload, gains, pods }: Candidate,
  { loads, targets, isLast }: Omit<Round, 'free'>,
): Best | null => {
  const sources = new Map<string, number>()
  for (const row of pods.keys()) {
    const kind = gains.kindOf(row)
    if (!sources.has(kind)) sources.set(kind, row)
  }
  const kinds = Map.groupBy(loads.nodes.keys(), row => gains.kindOf(row))
  const fitting = new Map<readonly number[], number | null>()
  const firstFitting = (rows: readonly number[]): number | null => {
    const known = fitting.get(rows)
    if (known !== undefined) return known
    const found = rows.find(row => targets.fits(workload, loads.nodes[row]!.id)) ?? null
    fitting.set(rows, found)
    return found
  }
  let best: Best | null = null
  for (const from of sources.values())
    for (const rows of kinds.values()) {
      const gain = gains.of(from, rows[0]!)
      if (gain === null || (gain.key === gains.lastKey) !== isLast) continue
      if (best !== null && isBetter(loads, best, { ...gain, from, to: rows[0]! })) continue
      const to = firstFitting(rows)
      if (to === null) continue
      const next = { ...gain, from, to }
      const isFirst = best !== null && !isBetter(loads, next, best) && from === best.from && to < best.to
      if (best === null || isFirst || isBetter(loads, next, best)) best = next
    }
  return best
}

const isBetter = (loads: Loads, a: Best, b: Best): boolean => {
  const difference =
    b.key - a.key || a.amount - b.amount || loads.gain(a.from, a.to) - loads.gain(b.from, b.to)
  return difference > 0
}
