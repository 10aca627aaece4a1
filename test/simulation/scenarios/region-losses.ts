/**
 * Simulates the loss and return of a region, with 100 ms between regions. Batch jobs borrow the standby capacity, and
 * clients write through all nodes. `region-losses.ts COUNT [SEED]` runs COUNT seeds with all checkers.
 */
import type { Command, WorkloadSpec } from '../../../scheduler/index.ts'
import { type Prng, prng } from '../../harness/prng.ts'
import { STUBBORN_IMAGE } from '../behaviors.ts'
import { Scenario } from '../scenario.ts'
import type { Machine } from '../world/machine.ts'

export type RegionLoss = {
  readonly seed: number
  /** The failover time: until all pods with standby capacity ran in another region. */
  readonly tookMs: number
  /** The number of lower-priority pods that were preempted from the standby capacity. */
  readonly preempted: number
  /** The number of acknowledged writes. */
  readonly writes: number
  readonly failed: string | null
}

const REGIONS = ['asia', 'eu', 'us'] as const
const ONE_WAY_MS = 100
/** The maximum time from the loss until pods run in another region. */
const FAIL_OVER_MS = 10_000
/** Nodes that return are on probation first. */
const RETURN_MS = 120_000
/** The mean interval between writes. */
const WRITE_MS = 500

const regionOf = ({ position }: Machine): string => REGIONS[position % REGIONS.length]!

type Facts = Pick<WorkloadSpec, 'name' | 'kind' | 'count'> & {
  readonly regions: readonly string[]
  readonly standbyPercent?: number
  readonly priority?: number
  readonly image?: string
}

const specOf = ({ regions, standbyPercent, image = 'registry/web:1', ...facts }: Facts): WorkloadSpec => ({
  pod: {
    labels: {},
    containers: [
      {
        name: 'main',
        image,
        command: [],
        env: {},
        ports: [],
        resources: { cpuMillis: 500, memoryBytes: 2 ** 20 },
        health: null,
      },
    ],
  },
  place: {
    strategy: 'spread',
    constraints: [],
    spread: [],
    maxPerNode: null,
    regions,
    ...(standbyPercent === undefined ? {} : { standbyPercent }),
  },
  restart: { policy: 'always', backoffMs: 200, backoffMsMax: 2_000, attemptsMax: null },
  update: { parallelism: 1, order: 'start-first' },
  ...facts,
})

const countOn = (scenario: Scenario, machines: readonly Machine[], workload: string): number =>
  machines.flatMap(machine => scenario.running(machine)).filter(name => name.startsWith(`${workload}.`))
    .length

/** Partitions or powers off the machines. The returned function restores them. */
const lose = (scenario: Scenario, lost: readonly Machine[], rng: Prng): (() => void) => {
  const { world } = scenario
  if (rng.chance(0.5))
    return world.network.part({ group: new Set(lost.map(({ id }) => id)), isOneWay: false })
  for (const machine of lost) world.cutPower(machine)
  return () => {
    for (const machine of lost) scenario.revive(machine)
  }
}

/**
 * Writes in the background, and reports each acknowledgement to the checkers. The returned function stops the writes.
 */
const keepWriting = ({ world }: Scenario, rng: Prng): (() => void) => {
  let cancel = (): void => undefined
  const next = (number: number): void => {
    const spec = {
      type: 'stored',
      kind: 'note',
      name: `note-${number % 10}`,
      labels: { n: `${number}` },
    } as const
    const atMs = rng.pick(world.machines).clock.wallMs()
    void world.writeClient.write({ type: 'object/Put', atMs, spec, checkIndex: null })
    cancel = world.timeline.plan(rng.between(1, 2 * WRITE_MS), () => next(number + 1))
  }
  next(1)
  return () => cancel()
}

const play = async (seed: number): Promise<Omit<RegionLoss, 'seed' | 'failed'>> => {
  const rng = prng(seed, 'region losses')
  const [home, ...others] = rng.shuffle(REGIONS) as [string, ...string[]]
  const count = rng.between(2, 4)
  const standbyPercent = rng.pick([50, 100])
  const scenario = await Scenario.start(6, [], {
    seed,
    labelsOf: machine => ({ region: regionOf(machine) }),
    regionDelayMs: ONE_WAY_MS,
  })
  const { timeline, machines, writeClient } = scenario.world
  const nowMs = (): number => machines[0]!.clock.wallMs()
  const write = async (command: Command): Promise<void> => {
    const outcome = await scenario.answer(writeClient.write(command))
    if (outcome?.ok !== true) throw new Error(`${command.type} has failed: ${JSON.stringify(outcome)}`)
  }
  const run = (facts: Facts): Promise<void> =>
    write({ type: 'workload/Apply', atMs: nowMs(), spec: specOf(facts), checkIndex: null })

  await run({ name: 'shop', kind: 'service', count, regions: [home, ...others], standbyPercent })
  await run({ name: 'rival', kind: 'service', count: 40, regions: others })
  const image = rng.chance(0.5) ? { image: STUBBORN_IMAGE } : {}
  await run({ name: 'guest', kind: 'batch', count: 40, regions: others, priority: -1, ...image })
  const endWrites = keepWriting(scenario, rng.fork('writes'))
  await scenario.pass(15_000)

  const lost = machines.filter(machine => regionOf(machine) === home)
  const rest = machines.filter(machine => !lost.includes(machine))
  const borrowers = countOn(scenario, rest, 'guest')
  const heal = lose(scenario, lost, rng)
  const sinceMs = timeline.nowMs()
  const expected = Math.ceil((count * standbyPercent) / 100)
  await scenario.until(
    `${expected} pods of a lost region run elsewhere`,
    () => countOn(scenario, rest, 'shop') >= expected,
    FAIL_OVER_MS,
  )
  const tookMs = timeline.nowMs() - sinceMs
  const preempted = borrowers - countOn(scenario, rest, 'guest')

  await scenario.pass(rng.between(0, 20_000))
  heal()
  await scenario.until(
    'all pods are back in their region, and none runs twice',
    () => countOn(scenario, lost, 'shop') === count && countOn(scenario, rest, 'shop') === 0,
    RETURN_MS,
  )
  endWrites()
  await scenario.until('all writes have completed', () => writeClient.waitingCount === 0)
  // Remove the batch job, because the final checks would wait for it to complete.
  await write({ type: 'workload/Remove', atMs: nowMs(), name: 'guest' })
  await scenario.settled()
  return { tookMs, preempted, writes: writeClient.acknowledgedCount }
}

export const loseRegion = (seed: number): Promise<RegionLoss> =>
  play(seed).then(
    result => ({ seed, ...result, failed: null }),
    thrown => ({ seed, tookMs: 0, preempted: 0, writes: 0, failed: String(thrown) }),
  )

const main = async (count: number, firstSeed: number): Promise<void> => {
  let longestMs = 0
  for (let seed = firstSeed; seed < firstSeed + count; seed++) {
    const { failed, tookMs, preempted, writes } = await loseRegion(seed)
    longestMs = Math.max(longestMs, tookMs)
    if (failed !== null) process.exitCode = 1
    console.log(
      `seed ${seed}: ${failed ?? `${Math.round(tookMs)} ms, ${preempted} pods preempted, ${writes} writes`}`,
    )
  }
  console.log(`the longest failover took ${Math.round(longestMs)} ms`)
}

if (import.meta.main) await main(Number(process.argv[2] ?? 1_000), Number(process.argv[3] ?? 1))
