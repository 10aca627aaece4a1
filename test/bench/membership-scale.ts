/**
 * Measures how the gossip core scales, in virtual time: how long a failure or a join takes to reach all members, and
 * the traffic of a healthy cluster. The baseline is the smallest cluster, so the ratio shows the growth.
 */
import { detection, joining, median, traffic } from '../harness/fleet/trials.ts'
import { type BenchOptions, type Report, rowOf } from './row.ts'

const LOST = [0, 0.1] as const
const CALM_MS = 20_000

/** The number of seeds for each cluster size. */
const SEEDS = 20

export const benchMembershipScale = async (options: BenchOptions, report: Report): Promise<void> => {
  const { members } = options
  const trials = options.trials ?? SEEDS
  report.note(
    `simulated: messages take 1 to 6 ms; medians of ${trials} seeds; peer: the same with ${members[0]} members`,
  )
  const smallest = new Map<string, number>()
  for (const size of members) {
    report.progress(`simulating ${size} members`)
    for (const [name, ours] of measure(size, trials)) {
      if (!smallest.has(name)) smallest.set(name, ours)
      report.rows(rowOf(name, size, ours, smallest.get(name)!))
    }
  }
}

/** Yields each result with its row name. The name includes the unit. */
function* measure(size: number, trials: number): Generator<readonly [string, number]> {
  const seeds = Array.from({ length: trials }, (_, seed) => seed)
  for (const lossRate of LOST) {
    const loss = lossRate === 0 ? '' : `, ${lossRate * 100} % lost`
    const timesOf = (failure: 'freeze' | 'crash') =>
      seeds.map(seed => detection({ size, seed, lossRate }, failure).allMs)
    const frozen = timesOf('freeze')
    yield [`frozen, all know ms${loss}`, median(frozen)]
    yield [`killed, all know ms${loss}`, median(timesOf('crash'))]
    yield [`join, all know ms${loss}`, median(seeds.map(seed => joining({ size, seed, lossRate })))]
    yield [`bytes/s per member${loss}`, traffic({ size, seed: 1, lossRate }, CALM_MS).mean]
  }
}
