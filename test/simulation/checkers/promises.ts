/** Checks that a node persists a vote (with its term) or an entry before it sends the vote or the acknowledgement. */
import type { Check } from './checker.ts'

export const promises: Check = fail => ({
  name: 'promises',
  voted({ machine, to, term }) {
    const hardState = machine.disk.durable()?.hardState
    const isPersisted = hardState?.term === term ? hardState.vote === to : (hardState?.term ?? 0) > term
    if (!isPersisted)
      fail(`${machine.id} votes for ${to} in term ${term}; its disk has ${JSON.stringify(hardState ?? null)}`)
  },
  received({ machine, match }) {
    const stored = machine.disk.durable()
    const lastIndex = stored?.entries.at(-1)?.index ?? stored?.snapshot?.index ?? 0
    if (lastIndex < match)
      fail(`${machine.id} says that it has entry ${match}; its disk ends at ${lastIndex}`)
  },
})
