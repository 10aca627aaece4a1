/**
 * Simulates partitions to test fencing: pods with a lease must never run twice. A checker inspects all machines at each
 * container start. `partitions.ts COUNT [SEED]` runs COUNT partitions, ten per seed.
 */
import type { WorkloadSpec } from '../../scheduler/index.ts'
import { type Prng, prng } from '../harness/prng.ts'
import type { Check } from './checkers/checker.ts'
import { freeze } from './faults/freeze.ts'
import type { Machine } from './world/machine.ts'
import { World } from './world/world.ts'

export type PartitionResult = {
  readonly seed: number
  readonly partitionCount: number
  /** How often a pod with a lease was rescheduled to another machine. */
  readonly moveCount: number
  /** How often two pods without leases ran in one slot. This is the control group. */
  readonly overlapCount: number
  readonly failed: string | null
}

const PARTITIONS_PER_SEED = 10
const MACHINES = 5
const READY_MS = 60_000
/** Clock rates differ by up to twice this value. Leases have a safety margin of 10 %. */
const DRIFT_MAX = 0.045

const FAULTS = [
  'one alone',
  'leader alone',
  'two of five',
  'one way',
  'flapping',
  'leader link',
  'frozen',
  'killed',
  'killed and cut off',
  'stopping engine',
] as const

const specOf = (name: string, rng: Prng, hasLease: boolean): WorkloadSpec => ({
  name,
  kind: 'service',
  count: 3,
  pod: {
    labels: {},
    containers: [
      {
        name: 'main',
        image: 'registry/db:1',
        command: [],
        env: {},
        ports: [],
        resources: { cpuMillis: 10, memoryBytes: 0 },
        health: null,
      },
    ],
    stopGraceMs: rng.between(200, 2_000),
  },
  place: { strategy: 'spread', constraints: [], spread: [], maxPerNode: null },
  restart: { policy: 'always', backoffMs: 200, backoffMsMax: 2_000, attemptsMax: null },
  update: { parallelism: 1, order: rng.pick(['stop-first', 'start-first']) },
  ...(hasLease ? { unreachable: { stopAfterMs: rng.between(1_000, 5_000) } } : {}),
})

/** Creates the checker and its counters. The workload `free` has no leases, so its overlaps are only counted. */
const watchSlots = (): { check: Check; moves: () => number; overlaps: () => number } => {
  const lastMachine = new Map<string, Machine>()
  let moveCount = 0
  let overlapCount = 0
  const check: Check = fail => ({
    name: 'never-twice',
    begin({ machines }) {
      for (const machine of machines)
        machine.host.watchers.add({
          launching({ key }) {
            const isFree = key.podName.startsWith('free')
            if (!isFree && (lastMachine.get(key.podName) ?? machine) !== machine) moveCount++
            lastMachine.set(key.podName, machine)
            for (const other of machines)
              for (const { state } of other.host.containers()) {
                const isTwin = state.key.podName === key.podName && state.key.pod !== key.pod
                if (!isTwin || state.state !== 'running') continue
                if (isFree) overlapCount++
                else fail(`${key.podName} starts on ${machine.name} and still runs on ${other.name}`)
              }
          },
        })
    },
  })
  return { check, moves: () => moveCount, overlaps: () => overlapCount }
}

/** Injects a random fault, and returns the function that ends it. */
const injectFault = (world: World, rng: Prng): (() => void) => {
  const { network, machines, timeline, trace } = world
  const leader = world.leader() ?? rng.pick(machines)
  const [one, two] = rng.shuffle(machines) as [Machine, Machine]
  const cut = (group: readonly Machine[], isOneWay = false) =>
    network.part({ group: new Set(group.map(({ id }) => id)), isOneWay })
  const kill = (): (() => void) => {
    world.kill(one)
    return () => world.start(one)
  }
  const fault = rng.pick(FAULTS)
  trace.event('fault', `${fault}: ${one.name}`)
  switch (fault) {
    case 'one alone':
      return cut([one])
    case 'leader alone':
      return cut([leader])
    case 'two of five':
      return cut([one, two])
    case 'one way':
      return cut([one], true)
    case 'leader link':
      return network.sever(
        leader.id,
        machines.filter(machine => machine !== leader && rng.chance(0.6)).map(({ id }) => id),
      )
    case 'flapping': {
      let heal: (() => void) | null = cut([one])
      let isOver = false
      const toggle = (): void => {
        if (isOver) return
        heal?.()
        heal = heal === null ? cut([one]) : null
        timeline.plan(rng.between(100, heal === null ? 2_000 : 8_000), toggle)
      }
      timeline.plan(rng.between(500, 5_000), toggle)
      return () => {
        isOver = true
        heal?.()
      }
    }
    case 'frozen':
      return freeze(world, one)
    case 'killed':
      return kill()
    case 'killed and cut off': {
      const heal = cut([one])
      const start = kill()
      // The daemon restarts while it is still partitioned.
      timeline.plan(rng.between(100, 6_000), start)
      return heal
    }
    case 'stopping engine': {
      const heal = cut([one])
      // The engine's outage is shorter than the margin that the leader allows for killing the pod.
      const atMs = rng.between(0, 10_000)
      timeline.plan(atMs, () => one.host.setAvailable(false))
      timeline.plan(atMs + rng.between(100, 2_000), () => one.host.setAvailable(true))
      return heal
    }
  }
}

export const runPartitions = async (
  seed: number,
  partitionCount = PARTITIONS_PER_SEED,
  print: ((line: string) => void) | null = null,
): Promise<PartitionResult> => {
  const rng = prng(seed, 'partitions')
  const slots = watchSlots()
  const world = new World({
    rng: rng.fork('world'),
    machineCount: MACHINES,
    diskFactor: 1,
    snapshotEntries: 200,
    tickMs: 100,
    appendBytesMax: 64 * 1024,
    directLearnersMax: 8,
    relayFanOut: 16,
    votersMax: 5,
    checks: [slots.check],
    only: null,
    print,
    isVerbose: false,
  })
  for (const { clock } of world.machines) clock.setRate(1 + DRIFT_MAX * (2 * rng.random() - 1))
  const pass = (ms: number, isDone?: () => boolean) => world.run(world.timeline.nowMs() + ms, isDone)
  world.createCluster(world.machines.map(() => 300))
  await pass(READY_MS, () => world.machines.every(({ node }) => node?.consensus.status().voters.length === 5))
  for (const name of ['db', 'kv', 'free'])
    void world.writeClient.write(
      {
        type: 'workload/Apply',
        atMs: world.machines[0]!.clock.wallMs(),
        spec: specOf(name, rng, name !== 'free'),
        checkIndex: null,
      },
      name,
    )
  // Some freezes then end before the node is declared dead, with or without an expired lease, and some afterwards.
  const waitMs = prng(seed, 'stall timeout').between(0, 15_000)
  void world.writeClient.write(
    { type: 'cluster/SetStallTimeout', atMs: world.machines[0]!.clock.wallMs(), waitMs },
    'stall timeout',
  )
  await pass(5_000)
  let count = 0
  for (; count < partitionCount && world.failed === null; count++) {
    // Some containers crash, fail to start, or ignore their stop signal.
    world.hasFaults = rng.chance(0.3)
    const end = injectFault(world, rng)
    await pass(rng.between(1_000, 25_000))
    end()
    world.hasFaults = false
    await pass(rng.between(500, 8_000))
  }
  const failed = world.failed === null ? null : `${world.failed.checker}: ${world.failed.what}`
  return { seed, partitionCount: count, moveCount: slots.moves(), overlapCount: slots.overlaps(), failed }
}

const main = async (count: number, firstSeed: number): Promise<void> => {
  const sums = { partitionCount: 0, moveCount: 0, overlapCount: 0 }
  for (let seed = firstSeed; sums.partitionCount < count; seed++) {
    const result = await runPartitions(seed)
    for (const name of ['partitionCount', 'moveCount', 'overlapCount'] as const) sums[name] += result[name]
    console.log(`seed ${seed}: ${result.failed ?? `${sums.partitionCount} partitions passed so far`}`)
    if (result.failed === null) continue
    process.exitCode = 1
    break
  }
  console.log(
    `${sums.partitionCount} partitions: pods with a lease moved ${sums.moveCount} times. Without leases, two pods ran in one slot ${sums.overlapCount} times`,
  )
}

if (import.meta.main) await main(Number(process.argv[2] ?? 1_000), Number(process.argv[3] ?? 1))
