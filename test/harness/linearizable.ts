/**
 * A linearizability checker for histories of reads, writes and compare-and-sets on registers (Herlihy and Wing 1990).
 * Keys are checked separately, because a history is linearizable exactly if the history of every key is.
 */
import { type Operation, responseTimeOf } from './operation.ts'
import { findOrder } from './order-search.ts'
import { shrink } from './witness.ts'

export type Verdict =
  | { readonly type: 'linearizable'; readonly operationCount: number; readonly keyCount: number }
  | {
      readonly type: 'violated'
      /** The first operation whose response makes the history non-linearizable. */
      readonly culprit: Operation
      /** A small subset of the operations that is already non-linearizable, in call order. */
      readonly witness: readonly Operation[]
    }
  /** The search reached its limit, so nothing is proven. */
  | { readonly type: 'undecided'; readonly key: string }

/** Reports the earliest violation if there are several. */
export const checkHistory = (history: readonly Operation[]): Verdict => {
  const keys = Map.groupBy(history, operation => operation.key)
  let culprit: Operation | null = null
  for (const [key, operations] of keys) {
    const found = findOrder(operations)
    if (found.type === 'undecided') return { type: 'undecided', key }
    if (found.type === 'ordered' || (culprit !== null && responseTimeOf(culprit) <= found.stuckAt)) continue
    culprit = operations.find(operation => operation.answeredAt === found.stuckAt) ?? null
  }
  if (culprit === null) return { type: 'linearizable', operationCount: history.length, keyCount: keys.size }
  const before = cutAt(keys.get(culprit.key) ?? [], responseTimeOf(culprit))
  const witness = shrink(before, rest => findOrder(rest).type === 'stuck')
  return { type: 'violated', culprit, witness: witness.toSorted((a, b) => a.calledAt - b.calledAt) }
}

/** Truncates the history at a point in time. Operations that complete later become pending. */
const cutAt = (operations: readonly Operation[], at: number): readonly Operation[] =>
  operations
    .filter(({ calledAt }) => calledAt <= at)
    .map(operation => (responseTimeOf(operation) > at ? { ...operation, answeredAt: null } : operation))
