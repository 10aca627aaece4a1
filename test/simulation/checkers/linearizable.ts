/** Checks that the clients' operations on the registers are linearizable. */
import { checkHistory } from '../../harness/linearizable.ts'
import { formatOperation, type Operation } from '../../harness/operation.ts'
import type { Check } from './checker.ts'

export const linearizable: Check = fail => {
  const history: Operation[] = []
  return {
    name: 'linearizable',
    operated: operation => void history.push(operation),
    atEnd() {
      const verdict = checkHistory(history)
      if (verdict.type === 'undecided') fail(`the search for an order of ${verdict.key} was aborted`)
      if (verdict.type === 'violated')
        fail(
          `no order explains, in milliseconds:\n${verdict.witness.map(operation => formatOperation(operation, 0)).join('\n')}`,
        )
    },
  }
}
