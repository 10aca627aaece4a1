/** Checks log matching: if two logs have an entry with the same index and term, they are equal up to that entry. */
import type { Entry } from '../../../raft/index.ts'
import { isSameEntry } from '../history.ts'
import type { Check } from './checker.ts'
import { entryAt } from './holdings.ts'

type Known = { readonly entry: Entry; readonly termBefore: number | null; readonly by: string }

export const logMatching: Check = fail => {
  /**
   * The first entry seen on any disk for each index and term. Comparing predecessors covers all earlier entries by
   * induction.
   */
  const known = new Map<string, Known>()
  return {
    name: 'log-matching',
    writing({ machine, writes }) {
      const stored = machine.disk.durable()
      const given: Entry[] = []
      const termAt = (index: number): number | null => {
        const entry = given.findLast(one => one.index === index) ?? entryAt(stored?.entries ?? [], index)
        if (entry !== undefined) return entry.term
        return stored?.snapshot?.index === index ? stored.snapshot.term : null
      }
      for (const write of writes)
        for (const entry of write.entries) {
          const termBefore = write.snapshot === null ? termAt(entry.index - 1) : null
          given.push(entry)
          const key = `${entry.index} ${entry.term}`
          const first = known.get(key)
          if (first === undefined) known.set(key, { entry, termBefore, by: machine.id })
          else if (!isSameEntry(first.entry, entry))
            fail(`entry ${entry.index} of term ${entry.term} on ${machine.id} is not the one on ${first.by}`)
          else if (termBefore !== null && first.termBefore !== null && first.termBefore !== termBefore)
            fail(
              `entry ${entry.index} of term ${entry.term} follows one of term ${termBefore} on ${machine.id}, and of term ${first.termBefore} on ${first.by}`,
            )
        }
    },
  }
}
