/** The digest of a state and its last entry. Nodes compare them to find a replica that differs. */
import { digestSteps, type State, snapshotOf } from '../../scheduler/index.ts'
import { runInSlices } from '../actor/steps.ts'
import type { Clock } from '../async/clock.ts'

export type StateDigest = { readonly index: number; readonly digest: string }

/** Reads the whole state, so do not poll it. */
export const stateDigest = async (state: State, clock: Clock): Promise<StateDigest> => {
  const { index } = state
  return { index, digest: await runInSlices(digestSteps(snapshotOf(state)), clock) }
}
