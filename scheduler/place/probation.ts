/**
 * A node that was lost repeatedly is on probation, and gets new pods only when no other node is feasible: a flapping
 * node is better than none. The filter is only a preference, so `apply` does not enforce it.
 */
import { lossesOf, probationLeftMs } from '../rules/nodes/probation.ts'
import type { Check } from './check.ts'
import type { NodeColumns } from './columns.ts'

export const probationCheck = (columns: NodeColumns, nowMs: number): Check => ({
  isStatic: false,
  fits: row => probationLeftMs(columns.nodes[row]!, nowMs) === 0,
  phrase: rows => {
    const losses = lossesOf(columns.nodes[rows[0]!]!, nowMs)
    return [`is on probation: it was lost ${losses} times recently`, 'are on probation after several losses']
  },
  remedy: 'wait until the probation of a node expires',
})
