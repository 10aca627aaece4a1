/**
 * Checks that a paused daemon is not mistaken for a dead machine: its node is declared dead only after it was marked as
 * stalled. That holds as long as the network has lost no probe, and the daemon has never been restarted.
 */
import { protocolLevel, stallTimeoutMsOf } from '../../../scheduler/index.ts'
import type { Check } from './checker.ts'
import type { View } from './view.ts'

export const stalls: Check = fail => {
  let world: View | null = null
  return {
    name: 'stalls',
    begin(view) {
      world = view
    },
    committed({ entry, request, state }) {
      const command = request?.command
      if (command?.type !== 'node/Verdict' || command.state !== 'dead' || !world?.network.isFlawless) return
      if (protocolLevel(state) < 5 || stallTimeoutMsOf(state.cluster) === 0) return
      const machine = world.machines.find(({ id }) => id === command.id)
      if (!machine?.isPaused || machine.program?.life !== 1 || !machine.node?.isReady()) return
      if (!state.nodes.get(command.id)?.stalled)
        fail(`entry ${entry.index} marks ${command.id} as dead, although only its daemon is paused`)
    },
  }
}
