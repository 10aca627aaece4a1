/** Makes a node of an API test serve a stale state. */
import { restoreState, type State, snapshotOf } from '../../../scheduler/index.ts'
import type { ApiWorld } from './world.ts'

/**
 * Freezes the node's state during `act`, until the node does a linearizable read or a write. `act` gets a function that
 * returns the node's number of linearizable reads so far.
 */
export const whileLagging = async (
  world: ApiWorld,
  name: string,
  act: (readCount: () => number) => Promise<void>,
): Promise<void> => {
  const { consensus } = world.deps(name)
  const { state, barrier, submit } = consensus
  let old: State | null = restoreState(snapshotOf(state()))
  let readCount = 0
  Object.assign(consensus, {
    state: () => old ?? state(),
    barrier: (...input: Parameters<typeof barrier>) => {
      old = null
      readCount += 1
      return barrier(...input)
    },
    submit: (...input: Parameters<typeof submit>) => {
      old = null
      return submit(...input)
    },
  })
  await act(() => readCount).finally(() => Object.assign(consensus, { state, barrier, submit }))
}
