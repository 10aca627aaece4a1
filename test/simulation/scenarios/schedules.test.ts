/** Tests cron schedules across leader changes: each due time gets exactly one run, or is recorded as missed. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { loadCalendar } from '../../../node/schedules/calendar.ts'
import type { Run, Schedule, WorkloadSpec } from '../../../scheduler/index.ts'
import { Scenario } from '../scenario.ts'

const PERIOD_MS = 10_000
const EVERY_PERIOD: Schedule = { interval: 'PT10S' }

await loadCalendar([EVERY_PERIOD])

/** Containers of a workload with this name exit on their own (see behaviors.ts). */
const NAME = 'cron'

const spec = (schedule: Schedule): WorkloadSpec => ({
  name: NAME,
  kind: 'batch',
  count: 1,
  pod: {
    labels: {},
    containers: [
      {
        name: 'main',
        image: 'registry/cron:1',
        command: [],
        env: {},
        ports: [],
        resources: { cpuMillis: 100, memoryBytes: 0 },
        health: null,
      },
    ],
  },
  place: { strategy: 'spread', constraints: [], spread: [], maxPerNode: null },
  restart: { policy: 'on-failure', backoffMs: 200, backoffMsMax: 5_000, attemptsMax: null },
  update: { parallelism: 1, order: 'stop-first' },
  schedule,
})

const started = async (schedule: Schedule): Promise<Scenario> => {
  const scenario = await Scenario.start(3)
  const leader = scenario.leader()
  const atMs = leader?.clock.wallMs() ?? 0
  const command = { type: 'workload/Apply', atMs, spec: spec(schedule), checkIndex: null } as const
  assert.ok((await scenario.answer(scenario.submit(leader, command))).ok, 'the schedule is accepted')
  return scenario
}

const runsOf = (scenario: Scenario): readonly Run[] =>
  scenario.leader()?.node?.consensus.state().workloads.get(NAME)?.runs?.recent ?? []

const dueTimes = (runs: readonly Run[]): readonly number[] => runs.flatMap(({ dueAtMs }) => dueAtMs ?? [])

test('each due time gets exactly one run, even if the leader dies around that time', async () => {
  const scenario = await started(EVERY_PERIOD)
  await scenario.until('the first run has begun', () => runsOf(scenario).length > 0)
  for (let round = 0; round < 4; round++) {
    const leader = scenario.leader()
    assert.ok(leader, 'there is a leader')
    const count = runsOf(scenario).length
    // Kill the leader alternately just before the due time and just after it has started the run.
    if (round % 2 === 0) await scenario.pass(PERIOD_MS - 200)
    else await scenario.until('the next run is decided', () => runsOf(scenario).length > count)
    scenario.world.kill(leader)
    await scenario.until('another node leads', () => (scenario.leader() ?? leader) !== leader)
    await scenario.pass(3_000)
    scenario.revive(leader)
    await scenario.until('the next run begins', () => runsOf(scenario).length > count)
  }
  await scenario.pass(PERIOD_MS)
  const runs = runsOf(scenario)
  const times = dueTimes(runs)
  assert.equal(
    times.map(time => time - times[0]!),
    times.map((_, number) => number * PERIOD_MS),
  )
  assert.equal(new Set(runs.slice(0, -1).map(({ state }) => state)), new Set(['succeeded']))
})

test('after a loss of quorum, the latest due run starts and the earlier ones are recorded as missed', async () => {
  const scenario = await started(EVERY_PERIOD)
  await scenario.until('a run has succeeded', () => runsOf(scenario)[0]?.state === 'succeeded')
  const leader = scenario.leader()
  const others = scenario.world.machines.filter(machine => machine !== leader)
  for (const machine of others) scenario.world.kill(machine)
  await scenario.pass(6 * PERIOD_MS)
  for (const machine of others) scenario.revive(machine)
  await scenario.until('the next run has succeeded', () => {
    const last = runsOf(scenario).at(-1)
    return runsOf(scenario).length > 1 && last?.state === 'succeeded'
  })
  const runs = runsOf(scenario)
  const missed = runs.filter(({ state }) => state === 'missed')
  const begun = dueTimes(runs)
  const missedCount = missed.reduce((sum, { times = 1 }) => sum + times, 0)
  assert.ok(missedCount >= 4, `${missedCount} are missed`)
  assert.is(
    (begun.at(-1)! - begun[0]!) / PERIOD_MS,
    begun.length - 1 + missedCount,
    'each due time is accounted for',
  )
})

test.run()
