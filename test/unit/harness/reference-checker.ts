/**
 * Brute-force reference linearizability checker for a small history of one key.
 * It tries every order, and every choice of unacknowledged writes that never took effect.
 */
import { effectOf, type Operation, responseTimeOf, type Value, writtenBy } from '../../harness/operation.ts'

export const hasOrder = (operations: readonly Operation[]): boolean =>
  canLinearize(
    operations.filter(operation => operation.answeredAt !== null || writtenBy(operation) !== undefined),
    null,
  )

const canLinearize = (remaining: readonly Operation[], held: Value): boolean =>
  remaining.every(({ answeredAt }) => answeredAt === null) ||
  remaining.some(next => {
    if (remaining.some(other => responseTimeOf(other) < next.calledAt)) return false
    const after = effectOf(next.act, held)
    return (
      after !== undefined &&
      canLinearize(
        remaining.filter(other => other !== next),
        after,
      )
    )
  })
