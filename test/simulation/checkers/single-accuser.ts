/**
 * Checks that a single member cannot get a healthy node declared dead. At the end of each run, one member spreads false
 * suspicions.
 */
import type { Check } from './checker.ts'
import type { View } from './view.ts'

export const singleAccuser: Check = fail => {
  let world: View | null = null
  return {
    name: 'single-accuser',
    begin(view) {
      world = view
    },
    committed({ entry, request }) {
      const command = request?.command
      if (world?.isCalm !== true || command?.type !== 'node/Verdict' || command.state !== 'dead') return
      fail(`entry ${entry.index} marks the healthy node ${command.id} as dead: ${command.reason}`)
    },
  }
}
