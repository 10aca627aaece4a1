/**
 * Scores the feasible node rows. A strategy is a list of score keys that are compared lexicographically, and soft
 * constraints are weighed against the result. Each key is a column of integer costs, where lower is better, so the
 * order is exact and the same on all machines.
 */
import { hashNumbers, hashText } from '../primitives/hash.ts'
import { hasRegions, regionRankOf } from '../rules/nodes/region-ranks.ts'
import { repellingTaint } from '../rules/nodes/taints.ts'
import { slotKey } from '../state/tables.ts'
import type { NodeColumns } from './columns.ts'
import type { LabelCounts } from './label-counts.ts'
import type { Preference } from './preferences.ts'
import type { PlacementRequest } from './request.ts'

/**
 * A soft constraint with a higher weight than this overrides the strategy. One with a lower weight only decides between
 * similar nodes.
 */
export const STRATEGY_WEIGHT = 50
/** Fractions are converted to fixed-point integers with this scale. */
const FRACTION_STEPS = 10_000

/** The input for scoring one slot. `rows` are its feasible node rows. */
export type Ranking = {
  readonly columns: NodeColumns
  readonly request: PlacementRequest
  readonly preferences: readonly Preference[]
  /** One for each spread label, the most important first. */
  readonly labels: readonly LabelCounts[]
  readonly rows: readonly number[]
  readonly slot: number
  readonly seed: number
  /** By row: how many of the slot's pods have recently failed on that node. */
  readonly failuresByRow: ReadonlyMap<number, number>
}

/** A score key. It returns one cost per element of `rows`. */
type Score = (ranking: Ranking) => { readonly name: string; readonly costs: Float64Array }

export type Ranked = {
  readonly row: number
  /** The total score, from 0 to 1. Higher is better. */
  readonly total: number
  /** Breaks ties between equal totals. The lowest value wins. */
  readonly tie: number
  /** Returns each key's contribution to `total`. Computed only for the few rows that a decision records. */
  parts(): Readonly<Record<string, number>>
}

/** Uses a plain loop, because `Float64Array.from` with a callback is several times slower. */
const columnOf = (rows: readonly number[], cost: (row: number) => number): Float64Array => {
  const costs = new Float64Array(rows.length)
  for (let i = 0; i < rows.length; i++) costs[i] = cost(rows[i]!)
  return costs
}

/** A slot that has failed more often than this on a node prefers all other nodes. */
const FAILURES_TOLERATED = 1

const failuresScore: Score = ({ rows, failuresByRow }) => ({
  name: 'failures',
  costs: columnOf(rows, row => Number((failuresByRow.get(row) ?? 0) > FAILURES_TOLERATED)),
})

/** Whether the node has an untolerated `prefer-no-schedule` taint, which ranks it behind the other nodes. */
export const isAvoided = ({ workload }: PlacementRequest, { nodes }: NodeColumns, row: number): boolean =>
  repellingTaint(nodes[row]!, workload.spec.place, ['prefer-no-schedule']) !== undefined

const taintScore: Score = ({ columns, request, rows }) => ({
  name: 'taints',
  costs: columnOf(rows, row => Number(isAvoided(request, columns, row))),
})

const regionScore: Score = ({ columns, request, rows }) => {
  const { place } = request.workload.spec
  return { name: 'region', costs: columnOf(rows, row => regionRankOf(place, columns.nodes[row]!)) }
}

/** Topology spread: prefers label values that have few pods of the workload. */
const labelScore =
  (label: LabelCounts): Score =>
  ({ rows }) => ({ name: `spread ${label.key}`, costs: columnOf(rows, row => label.countAt(row)) })

const ownPodsScore: Score = ({ request, rows }) => ({
  name: 'spread',
  costs: columnOf(rows, row => request.stayingCount[row]!),
})

const fewestPodsScore: Score = ({ columns, rows }) => ({
  name: 'fewest pods',
  costs: columnOf(rows, row => columns.podCount[row]!),
})

const mostPodsScore: Score = ({ columns, rows }) => {
  const most = rows.reduce((highest, row) => Math.max(highest, columns.podCount[row]!), 0)
  return { name: 'most pods', costs: columnOf(rows, row => most - columns.podCount[row]!) }
}

/** Bin packing: prefers the fullest nodes, by the mean of their reserved CPU and memory fractions. */
const packedScore: Score = ({ columns, request, rows }) => ({
  name: 'binpack',
  costs: columnOf(rows, row => emptyShare(columns, request, row)),
})

/** Returns the node's free fraction after adding the new pod, scaled to `FRACTION_STEPS`. */
const emptyShare = (columns: NodeColumns, { demand }: PlacementRequest, row: number): number => {
  const cpu = fraction(columns.cpuMillisReserved[row]! + demand.cpuMillis, columns.cpuMillisCapacity[row]!)
  const memory = fraction(
    columns.memoryBytesReserved[row]! + demand.memoryBytes,
    columns.memoryBytesCapacity[row]!,
  )
  return FRACTION_STEPS - Math.round(((cpu + memory) / 2) * FRACTION_STEPS)
}

const fraction = (part: number, whole: number): number => (whole > 0 ? Math.min(1, part / whole) : 0)

const randomScore: Score = ({ columns, request, rows, slot, seed }) => {
  const own = hashText(slotKey(request.workload.spec.name, slot), seed)
  return {
    name: 'random',
    costs: columnOf(rows, row => hashNumbers(columns.hashes[row]!, own) % FRACTION_STEPS),
  }
}

/** Returns the workload's score keys, most important first. */
const scoresOf = ({ request, labels }: Ranking): readonly Score[] => {
  const { place } = request.workload.spec
  const { strategy } = place
  const last: Readonly<Record<typeof strategy, readonly Score[]>> = {
    spread: [ownPodsScore, fewestPodsScore],
    binpack: [packedScore, mostPodsScore],
    random: [randomScore],
  }
  const regions = hasRegions(place) ? [regionScore] : []
  return [failuresScore, taintScore, ...regions, ...labels.map(labelScore), ...last[strategy]]
}

/** An upper bound on the pods of one node. */
const PODS_MAX = 2 ** 26

/**
 * Returns a cost function that packs the strategy's own keys into one number with the same order. It does not support
 * `random`, which orders the nodes differently for each pod.
 */
export const rowCostOf = (request: PlacementRequest, columns: NodeColumns): ((row: number) => number) => {
  const { stayingCount } = request
  const { podCount } = columns
  return request.workload.spec.place.strategy === 'binpack'
    ? row => emptyShare(columns, request, row) * PODS_MAX + PODS_MAX - podCount[row]!
    : row => stayingCount[row]! * PODS_MAX + podCount[row]!
}

/** The tie-breaker for equal scores: a hash that gives each workload and seed its own order of the nodes. */
export const tieOf = (
  { request, columns, seed }: Pick<Ranking, 'request' | 'seed' | 'columns'>,
  row: number,
): number => hashNumbers(columns.hashes[row]!, request.nameHash ^ seed)

export const compareRanked = (a: Ranked, b: Ranked): number =>
  b.total - a.total || a.tie - b.tie || a.row - b.row

type Totals = {
  readonly strategy: readonly Shares[]
  readonly soft: ReturnType<typeof softShare>
  /** The strategy's fraction of the total score. */
  readonly weight: number
  readonly totals: Float64Array
}

/** Computes the total score of each element of `rows`. */
const totalsOf = (ranking: Ranking): Totals => {
  const strategy = strategyShares(ranking)
  const soft = softShare(ranking)
  const weight = STRATEGY_WEIGHT / (STRATEGY_WEIGHT + soft.weight)
  const totals = new Float64Array(ranking.rows.length)
  for (let i = 0; i < totals.length; i++) totals[i] = soft.shares[i]! * (1 - weight)
  for (const { shares } of strategy) for (let i = 0; i < totals.length; i++) totals[i]! += shares[i]! * weight
  return { strategy, soft, weight, totals }
}

/** Scores all rows. The result is in the order of `rows`, not sorted. */
export const rank = (ranking: Ranking): readonly Ranked[] => {
  const { strategy, soft, weight, totals } = totalsOf(ranking)
  return ranking.rows.map((row, i) => {
    const parts = (): Record<string, number> => {
      const preference = soft.weight > 0 ? { preference: soft.shares[i]! * (1 - weight) } : {}
      const keys = strategy.filter(({ shares }) => shares[i]! > 0)
      return {
        ...Object.fromEntries(keys.map(({ name, shares }) => [name, shares[i]! * weight])),
        ...preference,
      }
    }
    return { row, total: totals[i]!, tie: tieOf(ranking, row), parts }
  })
}

/** Returns the best row by `compareRanked`, without building an object per row. `rows` must not be empty. */
export const bestOf = (ranking: Ranking): number => {
  const { rows } = ranking
  const { totals } = totalsOf(ranking)
  let best = 0
  for (let i = 1; i < rows.length; i++) {
    if (totals[i]! < totals[best]!) continue
    const difference = tieOf(ranking, rows[i]!) - tieOf(ranking, rows[best]!) || rows[i]! - rows[best]!
    if (totals[i]! > totals[best]! || difference < 0) best = i
  }
  return rows[best]!
}

type Shares = { readonly name: string; readonly shares: Float64Array }

/**
 * Encodes the keys as the digits of one mixed-radix number. Each digit's base is the range of that key's costs, so any
 * difference in one key outweighs all later keys. The contributions of the best possible row add up to 1.
 */
const strategyShares = (ranking: Ranking): readonly Shares[] => {
  const keys = scoresOf(ranking).map(score => {
    const { name, costs } = score(ranking)
    let lowest = Number.POSITIVE_INFINITY
    let highest = 0
    for (const cost of costs) {
      if (cost < lowest) lowest = cost
      if (cost > highest) highest = cost
    }
    return { name, costs, lowest, span: ranking.rows.length === 0 ? 0 : highest - lowest, radix: 1 }
  })
  let radix = 1
  for (const key of keys.toReversed()) {
    key.radix = radix
    radix *= key.span + 1
  }
  const highestCode = radix - 1
  const { strategy } = ranking.request.workload.spec.place
  if (highestCode === 0) return [{ name: strategy, shares: new Float64Array(ranking.rows.length).fill(1) }]
  return keys
    .filter(({ span }) => span > 0)
    .map(({ name, costs, lowest, span, radix: place }) => ({
      name,
      shares: sharesOf(costs, cost => ((span - (cost - lowest)) * place) / highestCode),
    }))
}

/** Equivalent to `costs.map`, which is several times slower. */
const sharesOf = (costs: Float64Array, shareOf: (cost: number) => number): Float64Array => {
  const shares = new Float64Array(costs.length)
  for (let i = 0; i < costs.length; i++) shares[i] = shareOf(costs[i]!)
  return shares
}

/** Returns the total weight of the preferences, and the fraction of that weight which each row satisfies. */
const softShare = ({ preferences, rows }: Ranking): { weight: number; shares: Float64Array } => {
  const shares = new Float64Array(rows.length)
  const weight = preferences.reduce((sum, one) => sum + one.weight, 0)
  for (const preference of preferences)
    for (let i = 0; i < rows.length; i++)
      if (preference.fits(rows[i]!)) shares[i]! += preference.weight / weight
  return { weight, shares }
}
