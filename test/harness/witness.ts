/**
 * Shrinks a non-linearizable history to a readable counterexample, by dropping operations while it stays
 * non-linearizable.
 */
import { type Operation, observedBy, writtenBy } from './operation.ts'

/** Each check costs a search, and a counterexample that is not minimal is still valid. */
const CHECKS_MAX = 2_000

/**
 * Delta debugging: drops halves, then quarters, down to single operations. Reads and failed compare-and-sets can always
 * be dropped. A write is dropped only together with all operations that observed its value, and never while a failed
 * compare-and-set remains, which may depend on any write.
 */
export const shrink = (
  history: readonly Operation[],
  isViolation: (rest: readonly Operation[]) => boolean,
): readonly Operation[] => {
  const plain = history.filter(operation => !hasFailed(operation))
  const mayDropWrites = plain.length === history.length || isViolation(plain)
  let remaining = mayDropWrites ? plain : history
  let checks = 0
  for (let size = Math.ceil(remaining.length / 2); size >= 1; size = Math.floor(size / 2))
    for (let first = 0; first < remaining.length && checks < CHECKS_MAX; ) {
      const dropped = withObservers(remaining, remaining.slice(first, first + size), mayDropWrites)
      const rest = remaining.filter(operation => !dropped.has(operation))
      checks++
      if (rest.length < remaining.length && isViolation(rest)) remaining = rest
      else first += size
    }
  return remaining
}

const hasFailed = ({ act }: Operation): boolean => act.type === 'cas' && !act.isDone

/** Returns the operations to drop: the chosen ones, and for each write all operations that observed its value. */
const withObservers = (
  history: readonly Operation[],
  chosen: readonly Operation[],
  mayDropWrites: boolean,
): ReadonlySet<Operation> => {
  const dropped = new Set(chosen.filter(operation => mayDropWrites || writtenBy(operation) === undefined))
  for (const operation of dropped) {
    const value = writtenBy(operation)
    if (value === undefined) continue
    // Iterating a Set also visits the elements that are added during the loop.
    for (const other of history) if (observedBy(other) === value) dropped.add(other)
  }
  return dropped
}
