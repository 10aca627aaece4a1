/**
 * Checks reads. A read on any node sees all writes that were acknowledged before it began. A node has applied an index
 * before it returns that index to a client.
 */
import type { Check } from './checker.ts'

/** The write client supplies the indexes to compare. */
export const reads: Check = fail => ({
  name: 'reads',
  read({ machine, index, coveredIndex, stateIndex }) {
    if (index < coveredIndex)
      fail(
        `${machine.id} served a read as of entry ${index}; a write at entry ${coveredIndex} was acknowledged before`,
      )
    if (stateIndex < index)
      fail(`${machine.id} served a read as of entry ${index} with a state of entry ${stateIndex}`)
  },
  acknowledged({ machine, requestId, outcome, stateIndex }) {
    if (stateIndex < outcome.index)
      fail(
        `${machine.id} acknowledged ${requestId} at entry ${outcome.index} and still shows the state of entry ${stateIndex}`,
      )
  },
})
