/**
 * Nodes on probation get new pods only when no other node fits: an unstable node is better than none. So `apply` does not check this
 * filter.
 */
import { lossesOf, probationLeftMs } from '../rules/nodes/probation.ts'
import type { Check } from './check.ts'
import type { NodeColumns } from './columns.ts'

export const probationCheck = (columns: NodeColumns, nowMs: number): Check => ({
  isLasting: false,
  fits: row => probationLeftMs(columns.nodes[row]!, nowMs) === 0,
  phrase: rows => {
    const losses = lossesOf(columns.nodes[rows[0]!]!, nowMs)
    return [`is on probation: it was lost ${losses} times of late`, 'are on probation after several losses']
  },
  remedy: 'wait until a node on probation is trusted again',
})
