/**
 * The digest of a replica's state, and the log index that it was computed at. Nodes compare digests to detect a replica
 * that has diverged.
 */
import { digestSteps, type State, snapshotOf } from '../../scheduler/index.ts'
import { runInSlices } from '../actor/steps.ts'
import type { Clock } from '../async/clock.ts'

export type StateDigest = { readonly index: number; readonly digest: string }

/** Hashes the whole state, so it is too expensive to poll. */
export const stateDigest = async (state: State, clock: Clock): Promise<StateDigest> => {
  const { index } = state
  return { index, digest: await runInSlices(digestSteps(snapshotOf(state)), clock) }
}
