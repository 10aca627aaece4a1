/** Draws volume moves as the API would write them, including moves back to the original node. */

import { planMove } from '../../../node/api/operations/volumes/move.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import type { Command, State } from '../../../scheduler/index.ts'
import { allObjects } from '../../../scheduler/state/object-table.ts'
import type { Prng } from '../../harness/prng.ts'

/** The share of writes that move a volume. */
const MOVE_RATE = 0.1

/** Returns null if no move is drawn this time. */
export const drawMove = (rng: Prng, state: State, atMs: number): Command | null => {
  if (!rng.chance(MOVE_RATE)) return null
  const volumes = [...allObjects(state).values()].filter(({ spec }) => spec.type === 'volume')
  const nodes = [...state.nodes.values()]
  if (volumes.length === 0 || nodes.length === 0) return null
  const { spec, modifiedIndex } = rng.pick(volumes)
  if (spec.type !== 'volume') return null
  try {
    const { desired } = planMove(state, spec, { to: rng.pick(nodes), isForced: false })
    return desired === null ? null : { type: 'object/Put', atMs, spec: desired, checkIndex: modifiedIndex }
  } catch (thrown) {
    if (thrown instanceof Failure) return null
    throw thrown
  }
}
