/**
 * One seed of the simulation of volume failover. A database writes to replicated volumes, and its machine is partitioned.
 * Some seeds add a second incident with any fault. `database.ts` checks safety, and this file checks liveness.
 */
import { VOLUME_KIND, type VolumePolicy } from '../../../scheduler/index.ts'
import { type Prng, prng } from '../../harness/prng.ts'
import { crashes } from '../checkers/crashes.ts'
import { NO_FEATURES } from '../world/features.ts'
import type { Machine } from '../world/machine.ts'
import { TORN } from '../world/volume-files.ts'
import { type Failed, World } from '../world/world.ts'
import { Database } from './database.ts'
import { type Fault, type Heal, healAfter, inject, OUTAGES, PARTITIONS } from './faults.ts'
import { drawWorkload, keepPromoting, requestMove, VOLUME } from './operator.ts'

/** What a seed may reach. The counts of a run show that it has tested these cases. */
export type Milestone =
  | 'a failover'
  | 'a fault during a copy'
  | 'a fault during a move'
  | 'a fault during an activation'
  | 'a new leader during a fault'
  | 'clock drift'

export type FailoverResult = Pick<Database, 'failovers' | 'moveCount' | 'lostMsMax'> & {
  readonly failed: Failed | null
  /** The longest time from a fault to the next writer, among the failovers that had to succeed. 0 if there was none. */
  readonly downMsMax: number
  readonly reached: ReadonlySet<Milestone>
}

export type FailoverOptions = { readonly print?: (line: string) => void; readonly isVerbose?: boolean }

/** The promised time from the loss of a machine until its database runs on another one. */
const FAIL_OVER_MS = 30_000
/** Covers several of the longest retry delays of moves and copies. */
const RECOVERY_MS = 120_000
/** The shortest `maxDataLoss` exceeds `copyEvery` by this much. */
const LOSS_MS_MIN = 19_000
/** With this `maxDataLoss`, a healthy standby's copy is always recent enough. */
const GENEROUS_LOSS_MS = 60_000
/** Clock rates differ by up to twice this value. Leases have a safety margin of 10 %. */
const DRIFT_MAX = 0.045
const POLL_MS = 250
/** After these faults, the other nodes have a quorum and the victim does not respond. */
const CLEAN_FAULTS: readonly Fault[] = [
  'isolated',
  'isolated and killed',
  'isolated and rebooted',
  'power cut',
]
const SITUATIONS = [
  'steady',
  'steady',
  'moving',
  'moving',
  'standby crashes',
  'leader changes',
  'lossy',
] as const

type Run = {
  readonly world: World
  readonly rng: Prng
  readonly database: Database
  readonly policy: VolumePolicy
  readonly reached: Set<Milestone>
  downMsMax: number
}

const pass = (world: World, ms: number, isDone?: () => boolean): Promise<boolean> =>
  world.run(world.timeline.nowMs() + ms, isDone)

/** Faults are aimed with the replicated state. Only the checkers must not rely on it. */
const findRow = ({ machines }: World, matches: (row: NonNullable<ReturnType<typeof rowOn>>) => boolean) =>
  machines.map(rowOn).find(row => row !== undefined && matches(row))

const rowOn = ({ node }: Machine) =>
  node === null ? undefined : VOLUME_KIND.get(node.consensus.state(), VOLUME)

const findPending = (world: World) => findRow(world, ({ status }) => status?.pending !== undefined)

const findCopying = ({ machines }: World): Machine | undefined =>
  machines.find(({ volumeDisk }) => volumeDisk.sides.values().some(bytes => bytes === TORN))

/** Injects a fault, and records what it interrupts. */
const strike = ({ world, rng, reached }: Run, fault: Fault, victim: Machine): Heal => {
  if (findCopying(world) !== undefined) reached.add('a fault during a copy')
  if (findPending(world) !== undefined) reached.add('a fault during an activation')
  if (findRow(world, ({ spec, status }) => (status?.move ?? spec.movingTo) != null))
    reached.add('a fault during a move')
  const leader = world.leader()
  const heal = inject(world, rng, fault, victim)
  return () => {
    if ((world.leader() ?? leader) !== leader) reached.add('a new leader during a fault')
    heal()
  }
}

/** Takes the node that leads after `delayMs` away for a few seconds. */
const unseatLeader = (run: Run, delayMs: number): Heal => {
  const { world, rng } = run
  let heal = world.timeline.plan(delayMs, () => {
    const leader = world.leader()
    if (leader !== null)
      heal = healAfter(world, rng.between(500, 4_000), strike(run, rng.pick(OUTAGES), leader))
  })
  return () => heal()
}

/** Waits until the database runs, the old files are cleaned up, and every standby has a new copy. */
const recover = async ({ world, database, policy }: Run): Promise<void> => {
  const sinceMs = world.timeline.nowMs()
  const findProblem = (): string | null => {
    if (database.writer() === null) return 'the database does not run'
    if (world.writeClient.waitingCount > 0) return 'a command has no response'
    if (findRow(world, ({ status }) => (status?.move ?? status?.pending) !== undefined))
      return 'a move or an activation is unfinished'
    if (database.standbys(sinceMs).length < (policy.replicas ?? 1) - 1) return 'a standby has no new copy'
    return database.findLeftover()
  }
  while (world.failed === null) {
    await pass(world, POLL_MS)
    const problem = findProblem()
    if (problem === null) {
      database.withdrawConsents()
      return void (await pass(world, POLL_MS))
    }
    if (world.timeline.nowMs() > sinceMs + RECOVERY_MS) world.fail('recovery', problem)
  }
}

/** A single fault, which lasts until the database runs elsewhere. */
const failCleanly = async (run: Run, fault: Fault, victim: Machine): Promise<void> => {
  const { world, database } = run
  const sinceMs = world.timeline.nowMs()
  const heal = strike(run, fault, victim)
  if (!(await pass(world, FAIL_OVER_MS, () => (database.writer() ?? victim) !== victim)))
    world.fail(
      'recovery',
      `the database runs nowhere else ${FAIL_OVER_MS} ms after ${victim.name} was ${fault}`,
    )
  run.downMsMax = Math.max(run.downMsMax, world.timeline.nowMs() - sinceMs)
  heal()
}

/** Prepares a difficult moment for the fault. */
const prepare = async (run: Run, victim: Machine): Promise<Heal> => {
  const { world, rng, database, policy } = run
  const isLossTight = (policy.maxDataLossMs ?? GENEROUS_LOSS_MS) < GENEROUS_LOSS_MS
  const situation = isLossTight && rng.chance(0.3) ? 'old copies' : rng.pick(SITUATIONS)
  world.trace.event('world', situation)
  if (situation === 'moving') {
    requestMove(world, rng)
    await pass(world, rng.pick([200, 1_500, 4_000]) * rng.random())
  } else if (situation === 'old copies') {
    const standbys = database.standbys(0).filter(machine => machine !== victim)
    const heal = world.network.sever(
      victim.id,
      standbys.map(({ id }) => id),
    )
    await pass(world, rng.between(5_000, 30_000))
    return heal
  } else if (situation === 'standby crashes') {
    await pass(world, policy.copyEveryMs ?? 0, () => findCopying(world) !== undefined)
    const standby = findCopying(world)
    // The crash comes during the transfer, or while the copy is being reported.
    await pass(world, rng.between(0, 150))
    if (standby !== undefined)
      return healAfter(world, rng.between(100, 5_000), strike(run, rng.pick(OUTAGES), standby))
  } else if (situation === 'leader changes') return unseatLeader(run, rng.between(0, 20_000))
  else if (situation === 'lossy')
    return world.network.addImpairment({ dropRate: 0.05, duplicateRate: 0.05, delayMsMax: 100 })
  return () => undefined
}

/** A fault among other trouble: a move, an impatient user, or a second fault during the activation. */
const failMessily = async (run: Run, fault: Fault, victim: Machine): Promise<void> => {
  const { world, rng, database, policy } = run
  const endSituation = await prepare(run, victim)
  const heal = healAfter(world, rng.between(12_000, 45_000), strike(run, fault, victim))
  const heals = [endSituation, heal]
  if (rng.chance(policy.maxDataLossMs === undefined ? 0.7 : 0.15))
    heals.push(keepPromoting(world, rng, database))
  // Some faults end just before the promotion would be due.
  await pass(
    world,
    rng.chance(0.2) ? rng.between(8_000, 22_000) : FAIL_OVER_MS,
    () => findPending(world) !== undefined,
  )
  const promoted = world.machines.find(({ id }) => id === findPending(world)?.spec.node)
  if (promoted !== undefined) {
    if (rng.chance(0.4)) heal()
    // An activation takes about 50 ms for each volume.
    await pass(world, rng.between(0, 150))
    if (rng.chance(0.6)) {
      const target = rng.chance(0.75) ? promoted : (world.leader() ?? promoted)
      const second = strike(run, rng.pick([...OUTAGES, 'isolated']), target)
      const lastsMs = rng.pick([1_000, 5_000, 30_000]) * rng.random()
      heals.push(healAfter(world, lastsMs, second))
      await pass(world, lastsMs)
    }
    await pass(world, rng.between(0, 3_000))
  }
  for (const each of heals) each()
}

const runIncident = async (run: Run, faults: readonly Fault[], isRecovered = true): Promise<void> => {
  const { world, rng, database, policy } = run
  const { copyEveryMs = 0, maxDataLossMs } = policy
  if (rng.chance(0.4)) await pass(world, copyEveryMs, () => findCopying(world) !== undefined)
  else await pass(world, rng.between(0, copyEveryMs))
  const victim = database.writer()
  if (victim === null) return
  if (maxDataLossMs === GENEROUS_LOSS_MS && isRecovered && rng.chance(0.4))
    await failCleanly(run, rng.pick(faults.filter(fault => CLEAN_FAULTS.includes(fault))), victim)
  else await failMessily(run, rng.pick(faults), victim)
  world.trace.event('world', 'all faults are over')
}

const drawPolicy = (rng: Prng): VolumePolicy => {
  const copyEveryMs = rng.pick([2_000, 3_000, 5_000])
  const tightMs = copyEveryMs + LOSS_MS_MIN + rng.between(0, 5_000)
  const maxDataLossMs = rng.pick([null, tightMs, tightMs, GENEROUS_LOSS_MS, GENEROUS_LOSS_MS])
  return { replicas: rng.pick([2, 2, 3]), copyEveryMs, ...(maxDataLossMs === null ? {} : { maxDataLossMs }) }
}

const deploy = async (run: Run, names: readonly string[]): Promise<void> => {
  const { world, rng, policy } = run
  const { machines, writeClient } = world
  world.createCluster(machines.map(() => 300))
  const voterCount = machines.length === 5 ? 5 : 3
  await pass(world, RECOVERY_MS, () =>
    machines.every(({ node }) => node?.isReady() && node.consensus.status().voters.length === voterCount),
  )
  const atMs = machines[0]!.clock.wallMs()
  const node = rng.pick(machines).id
  const commands = [
    ...names.map(
      name => ({ type: 'object/Put', spec: { type: 'volume', name, node }, checkIndex: 0 }) as const,
    ),
    { type: 'cluster/SetStallTimeout', waitMs: rng.between(0, 15_000) },
    { type: 'workload/Apply', spec: drawWorkload(rng, names, policy), checkIndex: null },
  ] as const
  for (const command of commands) {
    void writeClient.write({ ...command, atMs }).then(outcome => {
      if (outcome?.ok !== true) world.fail('set-up', `${command.type} has failed: ${JSON.stringify(outcome)}`)
    })
    await pass(world, RECOVERY_MS, () => writeClient.waitingCount === 0)
  }
}

export const runFailover = async (seed: number, options: FailoverOptions = {}): Promise<FailoverResult> => {
  const rng = prng(seed, 'volume failover')
  const world = new World({
    rng: rng.fork('world'),
    machineCount: rng.pick([3, 3, 3, 4, 5]),
    diskFactor: rng.pick([1, 1, 10]),
    snapshotEntries: rng.pick([30, 200]),
    tickMs: 100,
    appendBytesMax: 64 * 1024,
    directLearnersMax: 8,
    relayFanOut: 16,
    votersMax: 5,
    features: { ...NO_FEATURES, hasVolumeMoves: true },
    checks: [crashes],
    only: null,
    print: options.print ?? null,
    isVerbose: options.isVerbose ?? false,
  })
  const reached = new Set<Milestone>()
  if (rng.chance(0.5)) {
    reached.add('clock drift')
    for (const { clock } of world.machines) clock.setRate(1 + DRIFT_MAX * (2 * rng.random() - 1))
  }
  const names = rng.chance(0.5) ? [VOLUME] : [VOLUME, 'wal']
  const policy = drawPolicy(rng)
  world.trace.event('world', `${world.machines.length} machines, volumes ${names}, ${JSON.stringify(policy)}`)
  const database = new Database(world, names, policy.maxDataLossMs ?? null)
  const run: Run = { world, rng, database, policy, reached, downMsMax: 0 }
  await deploy(run, names)
  await recover(run)
  await runIncident(run, PARTITIONS)
  if (rng.chance(0.3)) {
    // The second incident may strike before the cluster has recovered.
    const isRecovered = rng.chance(0.5)
    await (isRecovered ? recover(run) : pass(world, rng.between(0, 5_000)))
    await runIncident(run, [...PARTITIONS, ...OUTAGES, ...OUTAGES], isRecovered)
  }
  await recover(run)
  const { failovers, moveCount, lostMsMax } = database
  if (failovers.automatic + failovers.manual > 0) reached.add('a failover')
  return { failed: world.failed, failovers, moveCount, lostMsMax, downMsMax: run.downMsMax, reached }
}
