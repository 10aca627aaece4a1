/** Builds the size-limited record of a placement decision: how a node was chosen, or why none was feasible. */
import type { Candidate } from '../model/pod.ts'
import { count, shortened } from '../primitives/phrases.ts'
import type { Check } from './check.ts'
import type { NodeColumns } from './columns.ts'
import { compareRanked, type Ranked } from './scores.ts'

/** The most candidates in a decision. It is small because decisions are stored in the log and in every snapshot. */
export const CANDIDATES_KEPT_MAX = 8
/** This many of the candidates are set aside for rejected nodes, even if there are enough feasible ones. */
const REFUSED_KEPT_MIN = 3

/** The node rows that one check rejected. A row is listed only under the first check that rejects it. */
export type RefusedRows = { readonly check: Check; readonly rows: readonly number[] }

export const candidatesOf = (
  columns: NodeColumns,
  ranked: readonly Ranked[],
  refused: readonly RefusedRows[],
): readonly Candidate[] => {
  const refusedCount = refused.reduce((sum, { rows }) => sum + rows.length, 0)
  const fittingMax = CANDIDATES_KEPT_MAX - Math.min(REFUSED_KEPT_MIN, refusedCount)
  const fitting = selectTop(ranked, fittingMax).map(({ row, total, parts }) => ({
    ...nameOf(columns, row),
    score: rounded(total),
    parts: Object.fromEntries(Object.entries(parts()).map(([name, part]) => [name, rounded(part)])),
    refusal: null,
  }))
  const others = oneOfEach(refused).slice(0, CANDIDATES_KEPT_MAX - fitting.length)
  return [
    ...fitting,
    ...others.map(({ check, row }) => ({
      ...nameOf(columns, row),
      score: null,
      parts: {},
      refusal: shortened(check.phrase([row])[0]),
    })),
  ]
}

const nameOf = (columns: NodeColumns, row: number): Pick<Candidate, 'node' | 'name'> => {
  const { id, name } = columns.nodes[row]!
  return { node: id, name }
}

const rounded = (value: number): number => Math.round(value * 1_000) / 1_000

/** Returns the best `max` rows (top-k selection), without sorting all of them. */
const selectTop = (ranked: readonly Ranked[], max: number): readonly Ranked[] => {
  const best: Ranked[] = []
  for (const next of ranked) {
    if (best.length === max && compareRanked(next, best[max - 1]!) > 0) continue
    const at = best.findIndex(other => compareRanked(next, other) < 0)
    best.splice(at === -1 ? best.length : at, 0, next)
    if (best.length > max) best.pop()
  }
  return best
}

/** Picks rejected rows round-robin by check, so that every rejection reason appears before any is repeated. */
const oneOfEach = (refused: readonly RefusedRows[]): readonly { check: Check; row: number }[] => {
  const picked: { check: Check; row: number }[] = []
  for (let round = 0; picked.length < CANDIDATES_KEPT_MAX; round++) {
    const before = picked.length
    for (const { check, rows } of refused) {
      const row = rows[round]
      if (row !== undefined) picked.push({ check, row })
    }
    if (picked.length === before) break
  }
  return picked
}

/** Summarizes all rejections, such as `no node fits: 2 nodes lack label zone=eu, 1 node has 0.5 of 1 CPU free`. */
export const refusalSentence = (refused: readonly RefusedRows[]): string => {
  if (refused.length === 0) return 'no node fits: there is no node'
  const reasons = refused.map(({ check, rows }) => count(rows.length, check.phrase(rows)))
  return shortened(`no node fits: ${reasons.join(', ')}`)
}
