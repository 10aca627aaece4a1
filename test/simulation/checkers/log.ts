/** Checks that a committed entry is never lost or changed: all nodes apply the same entry at each index. */
import type { History } from '../history.ts'
import type { Check } from './checker.ts'

export const log =
  (history: History): Check =>
  fail => ({
    name: 'log',
    applied({ machine, entries }) {
      const conflict = history.record(entries)
      if (conflict !== null) fail(`${machine.id} applied other entries: ${conflict}`)
    },
    atEnd(world) {
      for (const { id, node } of world.machines) {
        const index = node?.consensus.state().index ?? 0
        if (index < history.state.index)
          fail(`${id} ended at entry ${index}, though entry ${history.state.index} was applied somewhere`)
      }
    },
  })
