/** Draws moves of volumes as the API writes them, also back to where they came from. */

import { planMove } from '../../../node/api/operations/volumes/move.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import type { Command, State } from '../../../scheduler/index.ts'
import { allObjects } from '../../../scheduler/state/object-table.ts'
import type { Prng } from '../../harness/prng.ts'

/** Of all writes. */
const MOVE_RATE = 0.1

/** Null: not now. */
export const drawMove = (dice: Prng, state: State, atMs: number): Command | null => {
  if (!dice.chance(MOVE_RATE)) return null
  const volumes = [...allObjects(state).values()].filter(({ spec }) => spec.type === 'volume')
  const nodes = [...state.nodes.values()]
  if (volumes.length === 0 || nodes.length === 0) return null
  const { spec, modifiedIndex } = dice.pick(volumes)
  if (spec.type !== 'volume') return null
  try {
    const { desired } = planMove(state, spec, { to: dice.pick(nodes), isForced: false })
    return desired === null ? null : { type: 'object/Put', atMs, spec: desired, checkIndex: modifiedIndex }
  } catch (thrown) {
    if (thrown instanceof Failure) return null
    throw thrown
  }
}
