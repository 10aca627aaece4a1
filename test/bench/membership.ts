/**
 * Compares failure detection in Tutti and Debian's Serf: detection time and resource use. The two programs alternate in
 * the same network namespaces. Results come from the agents' log output: a member has detected a failure when its own
 * view marks the victim as dead. Rows named "by the log" measure until another node has applied the verdict that
 * Tutti's leader wrote to the Raft log.
 */
import { loadavg } from 'node:os'
import { pause } from './contender.ts'
import { medianOf } from './failover.ts'
import { type Detection, FAULTS, type Fault, measureDetection } from './membership/faults.ts'
import { type FalseAlarm, Fleet, type Joined } from './membership/fleet.ts'
import type { Program } from './membership/program.ts'
import { serfProgram } from './membership/serf.ts'
import { tuttiProgram } from './membership/tutti.ts'
import { measureCost } from './process-cost.ts'
import { type BenchOptions, type Report, type Row, rowOf } from './row.ts'

const NODES = [5, 20, 50] as const
const ROUNDS = 2
/** Larger clusters take minutes to start, so they run only one round. */
const REOPENED_MAX = 20
/** The number of failures of each kind. */
const TRIALS = 6
/** `restMs` is the pause between the last join and the measurement of idle costs, which lasts `idleMs`. */
const FULL = { joinCount: 2, restMs: 10_000, idleMs: 20_000 }
const QUICK: typeof FULL = { joinCount: 1, restMs: 2_000, idleMs: 3_000 }

const NEVER: Detection = { allMs: Number.POSITIVE_INFINITY, appliedMs: Number.POSITIVE_INFINITY }

type Measured = {
  readonly known: Map<Fault, Detection[]>
  readonly joins: Joined[]
  /** Averages over the agents, one entry per round. */
  readonly idle: { readonly cpuPercent: number; readonly rssMB: number; readonly bytesPerSecond: number }[]
  falseAlarmCount: number
}

export const benchMembership = async (options: BenchOptions, report: Report): Promise<void> => {
  const serf = serfProgram()
  const trials = options.trials ?? TRIALS
  const loadBefore = loadavg()[0] ?? Number.NaN
  report.note(
    `"clients" is the number of agents; ours: nodes as \`tutti start\` starts them; peer: ${serf.name}`,
    `${trials} deaths of each kind, load average before: ${loadBefore.toFixed(1)}`,
    'time until all other agents log the failure; unplugged: the network link of the victim is taken down',
  )
  for (const count of options.nodes ?? NODES) {
    const [ours, theirs] = [emptyMeasured(), emptyMeasured()]
    const rounds = options.isQuick || count > REOPENED_MAX ? 1 : ROUNDS
    for (let round = 0; round < rounds; round++) {
      const settings = { count, round, rounds, trials, ...(options.isQuick ? QUICK : FULL) }
      await runRound(tuttiProgram(), settings, ours, report)
      await runRound(serf, settings, theirs, report)
    }
    report.rows(...rowsOf(count, ours, theirs))
  }
}

const emptyMeasured = (): Measured => ({ known: new Map(), joins: [], idle: [], falseAlarmCount: 0 })

type RoundOptions = typeof FULL & {
  readonly count: number
  readonly round: number
  readonly rounds: number
  readonly trials: number
}

/**
 * Runs one round. An error ends the round early and is printed. Results so far still count, and an undetected failure
 * counts as infinite.
 */
const runRound = async (
  program: Program,
  settings: RoundOptions,
  measured: Measured,
  report: Report,
): Promise<void> => {
  const log = (text: string): void => report.progress(`${program.name}, ${settings.count} agents: ${text}`)
  log('starting')
  try {
    const fleet = await Fleet.open(program, settings.count)
    try {
      await measure(fleet, settings, measured, log)
    } finally {
      await fleet.close()
      measured.falseAlarmCount += fleet.falseAlarms.length
      for (const text of formatAlarms(fleet.falseAlarms)) log(text)
    }
  } catch (thrown) {
    log(String(thrown))
  }
}

/** Formats one line per false positive: the agent, the occasion, and how many others marked it as dead. */
const formatAlarms = (alarms: readonly FalseAlarm[]): readonly string[] =>
  Map.groupBy(alarms, ({ about, after }) => {
    const when = after === null ? 'while the fleet grew' : `after the failure of ${after}`
    return `${about} was wrongly marked as dead ${when}`
  })
    .entries()
    .map(([what, { length }]) => `${what}, by ${length}`)
    .toArray()

const measure = async (
  fleet: Fleet,
  { count, round, rounds, trials, joinCount, restMs, idleMs }: RoundOptions,
  { known, joins, idle }: Measured,
  log: (text: string) => void,
): Promise<void> => {
  log('measuring the idle costs')
  await pause(restMs)
  idle.push(await idleCost(fleet, idleMs))
  for (let trial = round; trial < trials; trial += rounds)
    for (const [position, how] of FAULTS.entries()) {
      const victim = fleet.agents[(trial * FAULTS.length + position) % count]!
      const note = (figures: Detection): void => void known.set(how, [...(known.get(how) ?? []), figures])
      const figures = await measureDetection(fleet, victim, how).catch((thrown: unknown) => {
        note(NEVER)
        throw thrown
      })
      note(figures)
      log(`${how}: ${figures.allMs.toFixed(0)} ms`)
    }
  for (let join = 0; join < joinCount; join++) joins.push(await fleet.join())
}

/** Returns the idle cost, averaged over all agents. */
const idleCost = async (fleet: Fleet, forMs: number): Promise<Measured['idle'][number]> => {
  const sent = (): number => fleet.agents.reduce((sum, agent) => sum + agent.sentBytes, 0)
  const [before, startedMs] = [sent(), performance.now()]
  const costs = await measureCost(
    fleet.agents.flatMap(agent => agent.pid ?? []),
    forMs,
  )
  const seconds = (performance.now() - startedMs) / 1_000
  return {
    cpuPercent: 100 * meanOf(costs.map(cost => cost.cpuShare)),
    rssMB: meanOf(costs.map(cost => cost.rssMB)),
    bytesPerSecond: (sent() - before) / seconds / fleet.agents.length,
  }
}

const rowsOf = (count: number, ours: Measured, theirs: Measured): readonly Row[] => {
  const row = (name: string, of: (measured: Measured) => number, ofTheirs = of): Row => {
    const [our, their] = [of(ours), ofTheirs(theirs)]
    return our === 0 ? { ...rowOf(name, count, our, their), ratio: 0 } : rowOf(name, count, our, their)
  }
  const alls = (how: Fault) => (measured: Measured) =>
    (measured.known.get(how) ?? []).map(known => known.allMs)
  const applied = (how: Fault) => (measured: Measured) =>
    (measured.known.get(how) ?? []).map(known => known.appliedMs ?? Number.NaN)
  return [
    ...FAULTS.flatMap(how => [
      row(`${how} ms`, measured => medianOf(alls(how)(measured))),
      row(`${how} ms, worst`, measured => Math.max(...alls(how)(measured))),
      ...(how === 'SIGSTOP'
        ? []
        : [
            row(
              `${how} ms, by the log`,
              measured => medianOf(applied(how)(measured)),
              measured => medianOf(alls(how)(measured)),
            ),
          ]),
    ]),
    row('false positives', measured => measured.falseAlarmCount),
    row('join ms, its start to the first', ({ joins }) => medianOf(joins.map(join => join.firstMs))),
    row('join ms, first to last', ({ joins }) => medianOf(joins.map(join => join.spreadMs))),
    row('join ms, first to both ways', ({ joins }) => medianOf(joins.map(join => join.mutualMs))),
    row('idle: % of a core', ({ idle }) => meanOf(idle.map(each => each.cpuPercent))),
    row('idle: RSS MB', ({ idle }) => meanOf(idle.map(each => each.rssMB))),
    row('idle: bytes/s sent', ({ idle }) => meanOf(idle.map(each => each.bytesPerSecond))),
  ]
}

const meanOf = (values: readonly number[]): number =>
  values.reduce((sum, value) => sum + value, 0) / values.length
