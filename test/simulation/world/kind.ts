/** Draws what a seed tests: the whole cluster, or only leader elections. */
import type { Prng } from '../../harness/prng.ts'

/** The share of seeds that only test leader elections. */
const ELECTION_RATE = 0.35
/** The share of seeds that test elections with three voters and with learners that relay the log. */
const RELAY_ELECTION_RATE = 0.05

/** Call this with the seed's root generator, before any other draw. */
export const drawKind = (rng: Prng) => {
  const relays = drawRelays(rng.fork('relays'))
  return { relays, isElectionTest: rng.chance(ELECTION_RATE) || relays.isElectionTest }
}

/** Uses a separate random stream, so that seeds without learners do not change. */
const drawRelays = (rng: Prng) => {
  const isElectionTest = rng.chance(RELAY_ELECTION_RATE)
  return {
    isElectionTest,
    machineCount: isElectionTest ? rng.pick([5, 6, 7]) : null,
    votersMax: isElectionTest ? 3 : 5,
    directLearnersMax: isElectionTest ? rng.pick([0, 1]) : rng.pick([0, 1, 8]),
    fanOut: rng.pick([1, 2, 16]),
  }
}
