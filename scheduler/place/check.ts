/** Placement filters, which reject infeasible nodes. A row is the index of a node in `NodeColumns`. */

import type { Phrase } from '../primitives/phrases.ts'
import type { NodeColumns } from './columns.ts'
import type { PlacementRequest } from './request.ts'

/** A filter prepared for one placement request. */
export type Check = {
  /**
   * True if placing pods cannot change the result. A static check is evaluated once per row instead of once per pod.
   */
  readonly isStatic: boolean
  fits(row: number): boolean
  /**
   * Returns the row's topology domain. Rows in one domain have the same result, and placing pods may make them feasible
   * again. If absent, a rejected row stays rejected for the rest of the placement.
   */
  readonly domainOf?: (row: number) => string | undefined
  /**
   * Present if `domainOf` gives each node its own domain. A row's result then changes only when the row receives a pod,
   * or when this number rises. It never falls.
   */
  readonly nodeThreshold?: () => number
  /** Describes why the given rows were rejected. */
  phrase(rows: readonly number[]): Phrase
  /** A sentence that tells the user how to make the rejected nodes feasible. */
  readonly remedy: string
}

/** Builds the checks for a request. Returns none if the filter does not apply to it. */
export type Filter = (request: PlacementRequest, columns: NodeColumns) => readonly Check[]

export const fitsAll = (checks: readonly Check[], row: number): boolean => {
  for (const check of checks) if (!check.fits(row)) return false
  return true
}
