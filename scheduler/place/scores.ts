/**
 * Ranks the rows that fit. The keys of the strategy are compared one after the other. Soft constraints are weighed against them. Each key
 * is a column of whole numbers, so the order is exact and equal on all machines. Lower is better.
 */
import { hashNumbers, hashText } from '../primitives/hash.ts'
import { attributeOf } from '../rules/nodes/match.ts'
import { hasRegions, regionRankOf } from '../rules/nodes/region-ranks.ts'
import { repellingTaint } from '../rules/nodes/taints.ts'
import { slotKey } from '../state/tables.ts'
import type { SoftWishes } from './affinity.ts'
import type { NodeColumns } from './columns.ts'
import { byValue } from './constraints.ts'
import type { PlacementRequest } from './request.ts'

/** A soft constraint with a higher weight outweighs the strategy. One with a lower weight decides between similar nodes. */
export const STRATEGY_WEIGHT = 50
/** Fractions become whole numbers of this many steps. */
const FRACTION_STEPS = 10_000

/** The rows that fit one slot. */
export type Ranking = {
  readonly columns: NodeColumns
  readonly request: PlacementRequest
  /** Its soft affinities. */
  readonly wishes: SoftWishes
  readonly rows: readonly number[]
  readonly slot: number
  readonly seed: number
  /** For each row: recent failures of the slot's pods there. */
  readonly failuresByRow: ReadonlyMap<number, number>
}

/** A key of the strategy: one cost per element of `rows`. */
type Score = (ranking: Ranking) => { readonly name: string; readonly costs: Float64Array }

export type Ranked = {
  readonly row: number
  /** 0 to 1, higher is better. */
  readonly total: number
  /** Decides between equal totals. The lowest comes first. */
  readonly tie: number
  /** The share of each key in `total`. Computed only for the few rows that a decision keeps. */
  parts(): Readonly<Record<string, number>>
}

/** A loop, because `Float64Array.from` with a function takes several times as long. */
const columnOf = (rows: readonly number[], cost: (row: number) => number): Float64Array => {
  const costs = new Float64Array(rows.length)
  for (let i = 0; i < rows.length; i++) costs[i] = cost(rows[i]!)
  return costs
}

/** After more failures than this on a node, the slot prefers all other nodes. */
const FAILURES_TOLERATED = 1

const failuresScore: Score = ({ rows, failuresByRow }) => ({
  name: 'failures',
  costs: columnOf(rows, row => Number((failuresByRow.get(row) ?? 0) > FAILURES_TOLERATED)),
})

/** It has a taint that ranks it behind the others. */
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

/** Prefers label values with few pods of the workload. Nodes without the label have a value in common. */
const labelScore =
  (key: string): Score =>
  ({ columns, request, rows }) => {
    const labelOf = (row: number): string => attributeOf(columns.nodes[row]!, key) ?? ''
    const countByValue = new Map<string, number>()
    for (const [row, count] of request.stayingCount.entries())
      if (count > 0) countByValue.set(labelOf(row), (countByValue.get(labelOf(row)) ?? 0) + count)
    return {
      name: `spread ${key}`,
      costs: columnOf(rows, row => countByValue.get(labelOf(row)) ?? 0),
    }
  }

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

/** Prefers full nodes, by the mean of CPU and memory. */
const packedScore: Score = ({ columns, request, rows }) => ({
  name: 'binpack',
  costs: columnOf(rows, row => emptyShare(columns, request, row)),
})

/** In steps. Counts the new pod. */
const emptyShare = (columns: NodeColumns, { demand }: PlacementRequest, row: number): number => {
  const { cpuMillis, memoryBytes } = columns.nodes[row]!.capacity
  const cpu = fraction(columns.cpuMillisReserved[row]! + demand.cpuMillis, cpuMillis)
  const memory = fraction(columns.memoryBytesReserved[row]! + demand.memoryBytes, memoryBytes)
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

/** Most important first. */
const scoresOf = ({ workload }: PlacementRequest): readonly Score[] => {
  const { place } = workload.spec
  const { strategy, spread } = place
  const last: Readonly<Record<typeof strategy, readonly Score[]>> = {
    spread: [ownPodsScore, fewestPodsScore],
    binpack: [packedScore, mostPodsScore],
    random: [randomScore],
  }
  const regions = hasRegions(place) ? [regionScore] : []
  return [failuresScore, taintScore, ...regions, ...spread.map(labelScore), ...last[strategy]]
}

/** More pods than a node can have. */
const PODS_MAX = 2 ** 26

/**
 * The keys of the strategy as one number, in the same order. `random` has none, because it asks for another order of the nodes for each
 * pod.
 */
export const rowCostOf = (request: PlacementRequest, columns: NodeColumns): ((row: number) => number) => {
  const { stayingCount } = request
  const { podCount } = columns
  return request.workload.spec.place.strategy === 'binpack'
    ? row => emptyShare(columns, request, row) * PODS_MAX + PODS_MAX - podCount[row]!
    : row => stayingCount[row]! * PODS_MAX + podCount[row]!
}

/** Decides between equal scores: each workload and seed has its own order of the nodes. */
export const tieOf = (
  { request, columns, seed }: Pick<Ranking, 'request' | 'seed' | 'columns'>,
  row: number,
): number => hashNumbers(columns.hashes[row]!, request.nameHash ^ seed)

export const compareRanked = (a: Ranked, b: Ranked): number =>
  b.total - a.total || a.tie - b.tie || a.row - b.row

type Totals = {
  readonly strategy: readonly Shares[]
  readonly soft: ReturnType<typeof softShare>
  /** Of the strategy. */
  readonly weight: number
  readonly totals: Float64Array
}

/** One element for each of `rows`. */
const totalsOf = (ranking: Ranking): Totals => {
  const strategy = strategyShares(ranking)
  const soft = softShare(ranking)
  const weight = STRATEGY_WEIGHT / (STRATEGY_WEIGHT + soft.weight)
  const totals = new Float64Array(ranking.rows.length)
  for (let i = 0; i < totals.length; i++) totals[i] = soft.shares[i]! * (1 - weight)
  for (const { shares } of strategy) for (let i = 0; i < totals.length; i++) totals[i]! += shares[i]! * weight
  return { strategy, soft, weight, totals }
}

/** In the order of `rows`. */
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

/** The first by `compareRanked`, without a list of all. At least one row is given. */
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
 * The keys as digits of one number in mixed radix: a digit's span is the spread of its costs, so a difference in one
 * key outweighs all keys after it. The shares of the best possible row sum up to 1.
 */
const strategyShares = (ranking: Ranking): readonly Shares[] => {
  const keys = scoresOf(ranking.request).map(score => {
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
  if (highestCode === 0)
    return [
      {
        name: ranking.request.workload.spec.place.strategy,
        shares: new Float64Array(ranking.rows.length).fill(1),
      },
    ]
  return keys
    .filter(({ span }) => span > 0)
    .map(({ name, costs, lowest, span, radix: place }) => ({
      name,
      shares: sharesOf(costs, cost => ((span - (cost - lowest)) * place) / highestCode),
    }))
}

/** As `costs.map`, which takes several times as long. */
const sharesOf = (costs: Float64Array, shareOf: (cost: number) => number): Float64Array => {
  const shares = new Float64Array(costs.length)
  for (let i = 0; i < costs.length; i++) shares[i] = shareOf(costs[i]!)
  return shares
}

/** The share of the weight of soft constraints and affinities that each row satisfies. */
const softShare = ({ request, wishes, columns, rows }: Ranking): { weight: number; shares: Float64Array } => {
  const soft = request.workload.spec.place.constraints.filter(({ hard }) => !hard)
  const shares = new Float64Array(rows.length)
  const weight = [...soft, ...wishes].reduce((sum, one) => sum + one.weight, 0)
  for (const constraint of soft) {
    const passes = byValue(constraint)
    for (let i = 0; i < rows.length; i++)
      if (passes(attributeOf(columns.nodes[rows[i]!]!, constraint.attribute)))
        shares[i]! += constraint.weight / weight
  }
  for (const wish of wishes)
    for (let i = 0; i < rows.length; i++) if (wish.fits(rows[i]!)) shares[i]! += wish.weight / weight
  return { weight, shares }
}
