/**
 * Checks leader completeness: a new leader has all entries that were committed in earlier terms (Raft paper, figure 3).
 */
import type { History } from '../history.ts'
import type { Check } from './checker.ts'
import { entryAt, holds } from './holdings.ts'

export const leaderCompleteness =
  (history: History): Check =>
  fail => {
    /**
     * Each item records that entries up to `index` were first applied, and thus committed, by a machine in term
     * `inTerm`.
     */
    const commits: { readonly index: number; readonly inTerm: number }[] = []
    return {
      name: 'leader-completeness',
      applied({ machine, state }) {
        if (state.index <= (commits.at(-1)?.index ?? 0)) return
        commits.push({
          index: state.index,
          inTerm: machine.node?.consensus.status().term ?? Number.POSITIVE_INFINITY,
        })
      },
      // The leader's own vote and all earlier writes are durable. It has appended no entries of its own yet.
      elected(machine, term) {
        const index = commits.findLast(({ inTerm }) => inTerm < term)?.index
        if (index === undefined) return
        const entries = machine.disk.durable()?.entries ?? []
        for (let at = entries[0]?.index ?? index; at < index; at++) {
          const expected = history.termAt(at)
          const stored = entryAt(entries, at)
          if (expected === undefined || stored === undefined || stored.term === expected) continue
          return fail(
            `${machine.id} leads in term ${term} with an entry ${at} of term ${stored.term}, but the committed entry has term ${expected}`,
          )
        }
        const last = history.termAt(index)
        if (last !== undefined && !holds(machine, { index, term: last }))
          fail(
            `${machine.id} leads in term ${term} and lacks entry ${index} of term ${last}, which was committed`,
          )
      },
    }
  }
