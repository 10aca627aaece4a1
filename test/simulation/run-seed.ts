/**
 * Runs one seed of the deterministic simulation. The seed decides the cluster, the writes and the faults. The real node
 * code runs on virtual clocks, networks and disks, while checkers watch global invariants. After the faults end, the
 * cluster must converge.
 */
import { type Prng, prng } from '../harness/prng.ts'
import { acknowledged } from './checkers/acknowledged.ts'
import type { Check, Checker } from './checkers/checker.ts'
import { configuration } from './checkers/configuration.ts'
import { converges, unsettled } from './checkers/converges.ts'
import { crashes } from './checkers/crashes.ts'
import { durable } from './checkers/durable.ts'
import { electionSafety } from './checkers/election-safety.ts'
import { leaderCompleteness } from './checkers/leader-completeness.ts'
import { linearizable } from './checkers/linearizable.ts'
import { log } from './checkers/log.ts'
import { logMatching } from './checkers/log-matching.ts'
import { membership } from './checkers/membership.ts'
import { configs } from './checkers/pods/configs.ts'
import { containerOrder } from './checkers/pods/container-order.ts'
import { dependencies } from './checkers/pods/dependencies.ts'
import { images } from './checkers/pods/images.ts'
import { placement } from './checkers/pods/placement.ts'
import { secrets } from './checkers/pods/secrets.ts'
import { services } from './checkers/pods/services.ts'
import { volumeData } from './checkers/pods/volume-data.ts'
import { volumes } from './checkers/pods/volumes.ts'
import { promises } from './checkers/promises.ts'
import { reads } from './checkers/reads.ts'
import { singleAccuser } from './checkers/single-accuser.ts'
import { stalls } from './checkers/stalls.ts'
import { stateMachineSafety } from './checkers/state-machine-safety.ts'
import { stickiness } from './checkers/stickiness.ts'
import { drawElectionFaults, drawFaults, type Fault } from './faults/faults.ts'
import { createFaultInjector } from './faults/injector.ts'
import { spreadFalseSuspicions } from './faults/liar.ts'
import { History } from './history.ts'
import { drawFeatures } from './world/features.ts'
import { drawKind } from './world/kind.ts'
import { PROFILES, type Profile, type ProfileName } from './world/profiles.ts'
import { type Failed, World } from './world/world.ts'

export type SeedResult = {
  readonly seed: number
  readonly failed: Failed | null
  /** A hash of all events. The same seed always gives the same hash. */
  readonly hash: string
  readonly virtualMs: number
  readonly eventCount: number
  readonly acknowledgedCount: number
  readonly machineCount: number
  readonly faultCount: number
  /** The time from the end of all faults until the cluster converged. */
  readonly convergedAfterMs: number | null
}

export type RunOptions = {
  /** Defaults to `mixed`. */
  readonly profile?: ProfileName
  /** Only failures of this checker count. */
  readonly only?: string | null
  readonly print?: (line: string) => void
  readonly isVerbose?: boolean
  readonly hasFaults?: boolean
}

/** Seeds that only test leader elections take longer. */
const ELECTION_FACTOR = 2
const CLOCK_DRIFT_RATE = 0.5
const FAULTS_FROM_MS = 4_000
const FAULTS_MS_MIN = 6_000
const FAULTS_MS_MAX = 30_000
/**
 * The convergence timeout. An update may replace seven pods one by one, each with ten seconds to stop and a `minReady`
 * period.
 */
const CONVERGENCE_MS_MAX = 180_000
/** The interval between convergence checks. */
const CHECK_MS = 250
/** How long the cluster must stay converged. */
const STABLE_MS = 3_000
/** Extra time for a rebalancing move, in which the old pod has ten seconds to stop. */
const MOVE_MS_MAX = 20_000

/** Returns all standard checkers, which share one history, followed by `further`. */
export const allChecks = (further: readonly Check[] = []): readonly Check[] => {
  const checkers: Checker[] = []
  const history = new History(committed => {
    for (const checker of checkers) checker.committed?.(committed)
  })
  const raft = [
    electionSafety,
    leaderCompleteness(history),
    logMatching,
    durable(history),
    configuration,
    stickiness,
    promises,
  ]
  const served = [
    log(history),
    stateMachineSafety(history),
    acknowledged,
    reads,
    linearizable,
    placement,
    containerOrder,
    volumes,
    volumeData,
    dependencies,
    configs,
    secrets,
    images,
    services,
  ]
  return [...raft, ...served, crashes, singleAccuser, stalls, membership, converges, ...further].map(
    check => fail => {
      const checker = check(fail)
      checkers.push(checker)
      return checker
    },
  )
}

export const runSeed = async (seed: number, options: RunOptions = {}): Promise<SeedResult> => {
  const rng = prng(seed, 'simulation')
  const profile: Profile = PROFILES[options.profile ?? 'mixed']
  const { relays, ...kind } = drawKind(rng)
  const isElectionTest = profile.isElectionTest ?? kind.isElectionTest
  const drawn = isElectionTest ? rng.pick([3, 3, 4, 5]) : rng.pick([1, 2, 3, 3, 3, 4, 5, 5, 5, 7])
  const machineCount = profile.world?.machineCount ?? relays.machineCount ?? drawn
  const world = new World({
    rng,
    machineCount,
    snapshotEntries: rng.pick([20, 60, 200, 2_000]),
    tickMs: rng.pick([25, 50]),
    hasClockDrift: rng.fork('clock drift').chance(CLOCK_DRIFT_RATE),
    diskFactor: rng.pick([1, 1, 5, 20]),
    appendBytesMax: isElectionTest ? 64 : rng.pick([64, 4 * 1024, 256 * 1024]),
    directLearnersMax: relays.directLearnersMax,
    relayFanOut: relays.fanOut,
    votersMax: relays.votersMax,
    // A separate random stream keeps the other draws of the seed unchanged.
    features: drawFeatures(rng.fork('features')),
    ...profile.world,
    checks: allChecks(),
    only: options.only ?? null,
    print: options.print ?? null,
    isVerbose: options.isVerbose ?? false,
  })
  const faultsMs = rng.between(FAULTS_MS_MIN, FAULTS_MS_MAX)
  const quietAtMs = FAULTS_FROM_MS + (isElectionTest ? ELECTION_FACTOR * faultsMs : faultsMs)
  const window = { fromMs: FAULTS_FROM_MS, toMs: quietAtMs }
  const faultRng = rng.fork('faults')
  const planned =
    profile.drawFaults?.(faultRng, window) ??
    (isElectionTest ? drawElectionFaults(faultRng, window) : drawFaults(faultRng, machineCount, window))
  const faults = options.hasFaults === false ? [] : planned
  const joins = rng.fork('joins')
  // Most nodes join before the faults, and some during them.
  const joinAtMs = world.machines.map(() =>
    joins.chance(0.9) ? joins.between(300, 2_500) : joins.between(2_500, quietAtMs - 2_000),
  )
  const convergedAfterMs = await runPhases(world, {
    faults,
    joinAtMs,
    quietAtMs,
    paceMs: profile.paceMs ?? rng.between(50, 400),
    registerPaceMs: profile.registerPaceMs,
    liarRng: rng.fork('liar'),
  })
  return {
    seed,
    failed: world.failed,
    hash: world.trace.hash(),
    virtualMs: world.timeline.nowMs(),
    eventCount: world.timeline.eventCount(),
    acknowledgedCount: world.writeClient.acknowledgedCount,
    machineCount,
    faultCount: faults.length,
    convergedAfterMs,
  }
}

const runPhases = async (
  world: World,
  plan: {
    readonly faults: readonly Fault[]
    readonly joinAtMs: readonly number[]
    readonly quietAtMs: number
    readonly paceMs: number
    readonly registerPaceMs: number | undefined
    readonly liarRng: Prng
  },
): Promise<number | null> => {
  const injector = createFaultInjector(world, plan.faults)
  world.onMoment = injector.moment
  world.createCluster(plan.joinAtMs)
  world.timeline.plan(FAULTS_FROM_MS / 2, () => {
    world.hasFaults = plan.faults.length > 0
    world.writeClient.open(plan.paceMs)
    world.registers.open(plan.registerPaceMs)
  })
  await world.run(plan.quietAtMs)
  world.trace.event('world', 'all faults are over')
  world.hasFaults = false
  world.onMoment = () => undefined
  world.writeClient.close()
  world.registers.close()
  injector.end()
  const isCalm = await settle(world, plan.quietAtMs + CONVERGENCE_MS_MAX)
  if (world.failed !== null) return null
  const convergedAfterMs = world.timeline.nowMs() - plan.quietAtMs
  if (isCalm) {
    // The next leader must work too, even without writes.
    world
      .leader()
      ?.node?.consensus.transferLeadership({ timeoutMs: STABLE_MS })
      .catch(() => undefined)
    world.isCalm = true
    spreadFalseSuspicions(world, plan.liarRng, STABLE_MS)
    // Late effects of the faults may still show. No node may be declared dead any more.
    await world.run(world.timeline.nowMs() + STABLE_MS)
    await settle(world, world.timeline.nowMs() + MOVE_MS_MAX)
  }
  world.notify(checker => checker.atEnd?.(world))
  return convergedAfterMs
}

/** Runs until the cluster has converged. Returns false on timeout or if a checker fails. */
export const settle = async (world: World, untilMs: number): Promise<boolean> => {
  for (;;) {
    await world.run(Math.min(untilMs, world.timeline.nowMs() + CHECK_MS))
    if (world.failed !== null) return false
    if (world.writeClient.waitingCount + world.registers.waitingCount === 0 && unsettled(world) === null)
      return true
    if (world.timeline.nowMs() >= untilMs) return false
  }
}
