/** Five hosts suffer crashes, partitions, a hung engine and blackouts. The steps share one cluster and run in order. */
import { prng } from '../../harness/prng.ts'
import { LabCluster } from '../cluster.ts'
import { allAddressesChange, allNodesDie } from './blackout.ts'
import { engineHangs, imageIsMissing } from './engine-failures.ts'
import { builtImageSpreads } from './images.ts'
import { type KillRound, killRounds, runTen } from './killing.ts'
import { type ChaosOptions, timed } from './options.ts'
import { leaderIsCutOff } from './partition.ts'
import { seedDies } from './seed.ts'

export const machines = async ({ rounds, seed }: ChaosOptions): Promise<void> => {
  const cluster = await LabCluster.found(5)
  try {
    await timed('ten containers, spread evenly', () => runTen(cluster))
    await timed(`${rounds} rounds of machine crashes`, async () =>
      report(await killRounds(cluster, rounds, prng(seed))),
    )
    await timed('the leader is partitioned into a minority', () => leaderIsCutOff(cluster))
    await timed('an image is missing', () => imageIsMissing(cluster))
    await timed('an image is on one host only', () => builtImageSpreads(cluster))
    await timed('an engine hangs', () => engineHangs(cluster))
    await timed('all daemons are killed at once', () => allNodesDie(cluster))
    await timed('all nodes restart with new addresses', () => allAddressesChange(cluster))
    await timed('the seed node dies and a sixth node joins', () => seedDies(cluster))
  } finally {
    await cluster.close()
  }
}

const median = (numbers: readonly number[]): number =>
  [...numbers].sort((a, b) => a - b)[Math.floor(numbers.length / 2)] ?? Number.NaN

/** Tutti's target: the pods of a dead machine are healthy elsewhere within this time. */
const HEALTHY_AGAIN_MS_MAX = 8_000

const report = (rounds: readonly KillRound[]): void => {
  for (const round of rounds) {
    const kind = `${round.wasSilent ? 'silent' : 'crash '}${round.wasLeader ? ' leader' : ''}`
    console.log(
      `  ${round.victim}  ${kind.padEnd(14)} ${round.podCount} pods healthy again after ${(round.healthyMs / 1_000).toFixed(2)} s`,
    )
  }
  const moving = rounds.filter(round => round.podCount > 0)
  const times = moving.map(round => round.healthyMs)
  console.log(
    `  median ${(median(times) / 1_000).toFixed(2)} s, worst ${(Math.max(...times) / 1_000).toFixed(2)} s over ${moving.length} of ${rounds.length} rounds in which pods had to move`,
  )
  if (Math.max(...times) > HEALTHY_AGAIN_MS_MAX)
    throw new Error(`rescheduling took more than ${HEALTHY_AGAIN_MS_MAX} ms`)
}
