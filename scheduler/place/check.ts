/** The types of filters, which rule nodes out. */

import type { Phrase } from '../primitives/phrases.ts'
import type { NodeColumns } from './columns.ts'
import type { PlacementRequest } from './request.ts'

/** A filter prepared for one request. */
export type Check = {
  /** Placing pods cannot change the result. So it is computed once for each row, not for each pod. */
  readonly isLasting: boolean
  fits(row: number): boolean
  /**
   * Rows with the same value have the same result, and placing pods may let them fit again. Absent: a row that is refused stays so while pods
   * are placed.
   */
  readonly domainOf?: (row: number) => string | undefined
  /** For rows that do not fit. */
  phrase(rows: readonly number[]): Phrase
  /** What would let such nodes fit, as a sentence. */
  readonly remedy: string
}

/** Returns no check when the request makes the filter pointless. */
export type Filter = (request: PlacementRequest, columns: NodeColumns) => readonly Check[]
