import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Outcome } from '../../scheduler/index.ts'
import { type Prng, prng } from '../harness/prng.ts'
import { VoterScenario } from './scenarios/voter-scenario.ts'
import type { Machine } from './world/machine.ts'
import { zoneOf } from './writes.ts'

const COUNT = 9
/** One change replaces a dead voter, and one more may swap a voter for a better spread. */
const CHANGES_PER_STEP_MAX = 2

const names = (machines: readonly Machine[]): string =>
  machines
    .map(({ name }) => name)
    .sort()
    .join(' ')

const inZone = ({ scenario }: VoterScenario, zone: string): readonly Machine[] =>
  scenario.world.machines.filter(machine => zoneOf(machine.position) === zone)

/**
 * Checks the cluster after a node dies or returns: it accepts writes if and only if a majority of the voters runs, and
 * the voter set settles.
 */
const step = async (voting: VoterScenario, what: string): Promise<void> => {
  const { hasMajority, history } = voting
  const [living, votersBefore] = [names(voting.alive), names(voting.voters)]
  const changesBefore = history.length
  if (hasMajority)
    assert.is.not(
      await voting.write(),
      null,
      `${what}: writes succeed with nodes ${living} and voters ${votersBefore}`,
    )
  else
    assert.ok(await voting.refuses(), `${what}: writes fail with nodes ${living} and voters ${votersBefore}`)
  await voting.votersSettled()
  const changeCount = history.length - changesBefore
  assert.ok(changeCount <= CHANGES_PER_STEP_MAX, `${what}: ${changeCount} changes`)
  if (!hasMajority) assert.is(changeCount, 0, 'the voters do not change without a quorum')
}

const assertRepaired = (voting: VoterScenario, what: string): void => {
  const { alive, voters } = voting
  const expected = alive.length >= 4 ? 5 : 3
  assert.is(voters.length, expected, `${what}: ${names(voters)} vote`)
  const missing = voters.filter(voter => voter.program === null)
  assert.is(
    missing.length,
    Math.max(0, expected - alive.length),
    `${what}: ${names(missing)} vote and are dead`,
  )
}

type PickVictim = (voting: VoterScenario, rng: Prng) => Machine

const descendAndReturn = async (seed: number, pick: PickVictim): Promise<void> => {
  const voting = await VoterScenario.start(COUNT, seed)
  const { scenario, history } = voting
  const rng = prng(seed, 'descent')
  assert.is(voting.spread, '2,2,1')
  const killed: Machine[] = []
  while (voting.alive.length > 1) {
    const victim = pick(voting, rng)
    const isVoter = voting.voters.includes(victim)
    const changesBefore = history.length
    if (rng.chance(0.5)) scenario.world.kill(victim)
    else scenario.world.cutPower(victim)
    killed.push(victim)
    await step(voting, `death of ${victim.name}`)
    if (voting.hasMajority) assertRepaired(voting, `death of ${victim.name}`)
    if (!isVoter) assert.is(history.length, changesBefore, 'the death of a learner changes nothing')
  }
  assert.is(voting.hasMajority, false, 'one of three voters is left')
  for (const machine of rng.shuffle(killed)) {
    scenario.revive(machine)
    await step(voting, `return of ${machine.name}`)
  }
  assert.is(voting.voters.length, 5)
  assert.is(voting.spread, '2,2,1')
  await scenario.settled()
}

for (const seed of [1, 2, 3]) {
  test(`dead voters are replaced while nine nodes shrink to one and return, the leader dying each time (seed ${seed})`, () =>
    descendAndReturn(seed, ({ scenario, alive }, rng) => scenario.leader() ?? rng.pick(alive)))

  test(`dead voters are replaced while nine nodes shrink to one and return, in random order (seed ${seed})`, () =>
    descendAndReturn(seed, ({ alive }, rng) => rng.pick(alive)))
}

for (const zone of ['north', 'south', 'west'])
  test(`when a whole zone dies (${zone}), writes continue and its voters are replaced`, async () => {
    const voting = await VoterScenario.start(COUNT, 5)
    const { scenario } = voting
    const lost = inZone(voting, zone)
    for (const machine of lost) scenario.world.cutPower(machine)
    await step(voting, `loss of ${zone}`)
    assert.is(voting.spread, '3,2')
    for (const machine of lost) assert.not(voting.voters.includes(machine), `${machine.name} votes`)
    for (const machine of lost) scenario.revive(machine)
    await step(voting, `return of ${zone}`)
    assert.is(voting.spread, '2,2,1')
    await scenario.settled()
  })

test('with two zones, the quorum survives only the loss of the zone with fewer voters', async () => {
  const voting = await VoterScenario.start(COUNT, 5, [2, 5, 8])
  assert.is(voting.spread, '3,2')
  const votersIn = (zone: string) => inZone(voting, zone).filter(machine => voting.voters.includes(machine))
  const small = votersIn('north').length === 2 ? 'north' : 'south'
  for (const machine of inZone(voting, small)) voting.scenario.world.cutPower(machine)
  await step(voting, `loss of ${small}`)
  assert.is(voting.spread, '3', 'three voters remain, so one more may fail')
  for (const machine of inZone(voting, small)) voting.scenario.revive(machine)
  await step(voting, `return of ${small}`)
  assert.is(voting.spread, '3,2')
  const large = votersIn('north').length === 3 ? 'north' : 'south'
  for (const machine of inZone(voting, large)) voting.scenario.world.cutPower(machine)
  assert.not(voting.hasMajority)
  await step(voting, `loss of ${large}`)
})

test('the number of voters changes on request, one step at a time', async () => {
  const voting = await VoterScenario.start(COUNT, 9)
  const { scenario, history } = voting
  const setVoters = async (votersMax: number): Promise<void> => {
    await scenario.answer(
      scenario.submit(scenario.leader(), { type: 'cluster/SetVoters', atMs: 0, votersMax }),
    )
    await voting.votersSettled()
  }
  await setVoters(7)
  assert.is(voting.spread, '3,2,2')
  await setVoters(3)
  assert.is(voting.spread, '1,1,1')
  assert.equal(
    history.slice(-3).map(voters => voters.length),
    [7, 5, 3],
  )
  await scenario.settled()
})

test('a flapping voter is demoted, and is not promoted again at each return', async () => {
  const voting = await VoterScenario.start(7, 6)
  const { scenario, history } = voting
  const flapping = voting.voters.find(voter => voter !== scenario.leader()) as Machine
  const changesBefore = history.length
  for (let round = 0; round < 10; round++) {
    scenario.world.kill(flapping)
    await scenario.pass(7_000)
    scenario.revive(flapping)
    await scenario.pass(7_000)
  }
  const changeCount = history.length - changesBefore
  assert.ok(changeCount <= CHANGES_PER_STEP_MAX, `${changeCount} changes`)
  assert.not(voting.voters.includes(flapping))
  await scenario.settled()
})

test('a voter with a slow disk is replaced by a node with a fast one', async () => {
  const voting = await VoterScenario.start(COUNT, 7)
  const { scenario } = voting
  const slow = voting.voters.find(voter => voter !== scenario.leader()) as Machine
  slow.disk.setSlowness(200)
  for (let second = 0; second < 60; second++) {
    assert.is.not(await voting.write(), null)
    await scenario.pass(1_000)
  }
  assert.not(voting.voters.includes(slow))
  assert.is(voting.spread, '2,2,1')
  slow.disk.setSlowness(1)
  await voting.votersSettled()
  await scenario.settled()
})

/** Far less than the shortest election timeout. */
const HANDOVER_MS_MAX = 100

/** Writes through the followers every 20 ms during a transfer of leadership. */
const writesDuring = async (
  { scenario }: VoterScenario,
  act: (leader: Machine) => void,
): Promise<{ readonly outcomes: readonly Outcome[]; readonly slowestMs: number }> => {
  const leader = scenario.leader() as Machine
  const others = scenario.world.machines.filter(machine => machine !== leader)
  const outcomes: Promise<Outcome>[] = []
  let slowestMs = 0
  for (let write = 0; write < 100; write++) {
    if (write === 50) act(leader)
    const sinceMs = scenario.world.timeline.nowMs()
    const machine = others[write % others.length] as Machine
    const outcome = scenario.submit(machine, { type: 'node/Activate', atMs: 0, id: machine.id })
    outcomes.push(outcome)
    void outcome.finally(() => {
      slowestMs = Math.max(slowestMs, scenario.world.timeline.nowMs() - sinceMs)
    })
    await scenario.pass(20)
  }
  const settled = await scenario.answer(Promise.all(outcomes))
  return { outcomes: settled, slowestMs }
}

test('a stopped leader transfers leadership in one term, with no election timeout and no failed write', async () => {
  const voting = await VoterScenario.start(5, 8)
  const termsBefore = voting.leaderTerms.length
  const termBefore = voting.leaderTerms.at(-1)!
  const old = voting.scenario.leader() as Machine
  const { outcomes, slowestMs } = await writesDuring(voting, leader => voting.scenario.world.stop(leader))
  assert.ok(outcomes.every(({ ok }) => ok))
  assert.ok(slowestMs < HANDOVER_MS_MAX, `a write took ${slowestMs} ms`)
  assert.equal(voting.leaderTerms.slice(termsBefore), [termBefore + 1])
  assert.is(old.program, null)
  voting.scenario.revive(old)
  await voting.scenario.settled()
})

test('a drained leader transfers leadership in one term, with no election timeout and no failed write', async () => {
  const voting = await VoterScenario.start(5, 8)
  const { scenario, leaderTerms } = voting
  const termsBefore = leaderTerms.length
  const termBefore = leaderTerms.at(-1)!
  const old = scenario.leader() as Machine
  const { outcomes, slowestMs } = await writesDuring(
    voting,
    leader => void scenario.submit(leader, { type: 'node/Drain', atMs: 0, id: leader.id }),
  )
  assert.ok(outcomes.every(({ ok }) => ok))
  assert.ok(slowestMs < HANDOVER_MS_MAX, `a write took ${slowestMs} ms`)
  assert.equal(leaderTerms.slice(termsBefore), [termBefore + 1])
  assert.is.not(scenario.leader(), old)
  await scenario.settled()
})

test.run()
