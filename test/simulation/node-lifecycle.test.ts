/**
 * Tests when nodes are declared dead and where their pods go: two-node clusters, zone outages, mass failures, and
 * flapping or unhealthy nodes.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Failure } from '../../node/diagnostics/errors.ts'
import type { Command, Node, NodeId } from '../../scheduler/index.ts'
import { Scenario } from './scenario.ts'
import type { Machine } from './world/machine.ts'
import { zoneOf } from './writes.ts'

type WithoutTime<C> = C extends unknown ? Omit<C, 'atMs'> : never

const others = (scenario: Scenario, ...not: readonly (Machine | null)[]): Machine[] =>
  scenario.world.machines.filter(machine => !not.includes(machine))

const runningOn = (scenario: Scenario, machines: readonly Machine[]): number =>
  machines.reduce((sum, machine) => sum + scenario.running(machine).length, 0)

/** Returns the machine's node record from the leader's state. */
const rowOf = (scenario: Scenario, machine: Machine): Node => {
  const row = scenario.leader()?.node?.consensus.state().nodes.get(machine.id)
  assert.ok(row, `the leader knows ${machine.id}`)
  return row
}

const isDead = (scenario: Scenario, machine: Machine): boolean => rowOf(scenario, machine).state === 'dead'

const submit = async (scenario: Scenario, command: WithoutTime<Command>): Promise<void> => {
  const leader = scenario.leader()
  const atMs = leader?.clock.wallMs() ?? 0
  assert.ok((await scenario.answer(scenario.submit(leader, { ...command, atMs } as Command))).ok)
}

/** Waits for a condition, and returns the virtual milliseconds waited. */
const untilMs = async (scenario: Scenario, what: string, condition: () => boolean): Promise<number> => {
  const sinceMs = scenario.world.timeline.nowMs()
  await scenario.until(what, condition)
  return scenario.world.timeline.nowMs() - sinceMs
}

const startWithPods = async (machineCount: number, podCount: number): Promise<Scenario> => {
  const scenario = await Scenario.start(machineCount)
  await scenario.answer(scenario.apply(scenario.leader(), podCount))
  await scenario.settled()
  return scenario
}

test('in a cluster of two, the voter declares the other node dead and runs all pods', async () => {
  const scenario = await startWithPods(2, 4)
  const leader = scenario.leader()
  const [other] = others(scenario, leader)
  assert.ok(leader && other)
  scenario.world.cutPower(other)
  const tookMs = await untilMs(
    scenario,
    'all pods run on the voter',
    () => scenario.running(leader).length === 4,
  )
  assert.ok(tookMs < 5_000, `${tookMs} ms`)
  assert.is(rowOf(scenario, other).state, 'dead')
  scenario.revive(other)
  await scenario.settled()
})

test('in a cluster of two, the learner keeps its pods and rejects writes when the voter dies', async () => {
  const scenario = await startWithPods(2, 4)
  const voter = scenario.leader()
  const [other] = others(scenario, voter)
  assert.ok(voter && other?.node)
  scenario.world.cutPower(voter)
  await scenario.pass(30_000)
  assert.is(scenario.leader(), null)
  assert.is(scenario.running(other).length, 2, "the learner's containers keep running")
  assert.is(
    other.node.consensus.state().nodes.get(voter.id)?.state,
    'alive',
    'only a leader may declare a node dead',
  )
  const refused = await scenario.answer(scenario.apply(other, 6).catch((thrown: unknown) => thrown))
  assert.instance(refused, Failure)
  assert.ok(['E_NO_LEADER', 'E_NO_QUORUM'].includes((refused as Failure).code))
  scenario.revive(voter)
  await scenario.settled()
  assert.is(runningOn(scenario, scenario.world.machines), 4)
})

test('in a cluster of two, the learner takes over after a recovery by the operator', async () => {
  const scenario = await startWithPods(2, 4)
  const voter = scenario.leader()
  const [other] = others(scenario, voter)
  assert.ok(voter && other?.node)
  scenario.world.cutPower(voter)
  await scenario.until('no leader is known', () => other.node?.consensus.status().leader === null)
  await scenario.answer(other.node.consensus.recover())
  await scenario.until('the learner runs all pods', () => scenario.running(other).length === 4)
  assert.ok((await scenario.answer(scenario.apply(other, 6))).ok, 'the recovered node accepts writes')
  await scenario.until('the new pods run', () => scenario.running(other).length === 6)
  scenario.revive(voter)
  let hasLed = false
  await scenario.until('the previous voter has joined the new epoch', () => {
    const status = voter.node?.consensus.status()
    hasLed ||= status?.role === 'leader'
    return status?.epoch.number === 1
  })
  assert.not.ok(hasLed, 'the previous voter never became leader')
  await scenario.settled()
})

const inZone = (scenario: Scenario, zone: string): Machine[] =>
  scenario.world.machines.filter(machine => zoneOf(machine.position) === zone)

for (const isLeaders of [false, true])
  test(`the pods of a lost zone${isLeaders ? ', with the leader in it,' : ''} move after ten seconds`, async () => {
    const scenario = await startWithPods(9, 9)
    const leader = scenario.leader()
    const zone = ['north', 'south', 'west'].find(
      name => inZone(scenario, name).includes(leader as Machine) === isLeaders,
    ) as string
    const lost = inZone(scenario, zone)
    for (const machine of lost) scenario.world.cutPower(machine)
    await scenario.until('there is a leader', () => scenario.leader() !== null)
    await scenario.pass(8_000)
    for (const machine of lost)
      assert.not.ok(isDead(scenario, machine), 'no node is declared dead during the zone-loss delay')
    const rest = others(scenario, ...lost)
    await scenario.until(
      "the zone's pods run on the other nodes",
      () => runningOn(scenario, rest) === 9,
      10_000,
    )
    for (const machine of lost) assert.ok(isDead(scenario, machine))
    for (const machine of lost) scenario.revive(machine)
    await scenario.settled()
  })

test('a zone that is partitioned for a few seconds keeps its containers', async () => {
  const scenario = await startWithPods(9, 9)
  const zone = ['north', 'south'].find(name => !inZone(scenario, name).includes(scenario.leader() as Machine))
  const group = new Set(inZone(scenario, zone as string).map(({ id }) => id))
  const idsOf = () =>
    scenario.world.machines
      .flatMap(({ host }) => host.containers().map(({ state }) => state.runtimeId))
      .sort()
  const before = idsOf()
  const heal = scenario.world.network.part({ group, isOneWay: false })
  await scenario.pass(6_000)
  heal()
  await scenario.settled()
  assert.equal(idsOf(), before)
})

test('with the policy `never`, the pods of a lost zone wait until it is back', async () => {
  const scenario = await startWithPods(9, 9)
  await submit(scenario, { type: 'cluster/SetZoneLoss', waitMs: null })
  const zone = ['north', 'south'].find(name => !inZone(scenario, name).includes(scenario.leader() as Machine))
  const lost = inZone(scenario, zone as string)
  for (const machine of lost) scenario.world.cutPower(machine)
  await scenario.pass(60_000)
  for (const machine of lost) assert.not.ok(isDead(scenario, machine))
  assert.is(runningOn(scenario, others(scenario, ...lost)), 6)
  for (const machine of lost) scenario.revive(machine)
  await scenario.settled()
})

test('when two of five nodes fail at once, the leader delays its verdict, then reschedules their pods', async () => {
  const scenario = await startWithPods(5, 10)
  const lost = others(scenario, scenario.leader()).slice(0, 2)
  for (const machine of lost) scenario.world.cutPower(machine)
  await scenario.pass(4_500)
  for (const machine of lost) assert.not.ok(isDead(scenario, machine))
  const rest = others(scenario, ...lost)
  const tookMs = await untilMs(
    scenario,
    'their pods run on the other nodes',
    () => runningOn(scenario, rest) === 10,
  )
  assert.ok(tookMs < 5_000, `${tookMs} ms`)
  for (const machine of lost) scenario.revive(machine)
  await scenario.settled()
})

test('nodes that only the leader cannot reach are not declared dead', async () => {
  const scenario = await startWithPods(5, 10)
  const leader = scenario.leader()
  assert.ok(leader)
  const unreached = others(scenario, leader).slice(0, 2)
  const heal = scenario.world.network.sever(
    leader.id,
    unreached.map(({ id }) => id),
  )
  const declaredDead: string[] = []
  for (let second = 0; second < 30; second++) {
    await scenario.pass(1_000)
    const state = others(scenario, leader)[2]?.node?.consensus.state()
    for (const { id } of unreached) if (state?.nodes.get(id)?.state === 'dead') declaredDead.push(id)
  }
  assert.equal(declaredDead, [], 'no node that other members can reach is declared dead')
  heal()
  await scenario.settled()
})

test('a flapping node is on probation: it gets no new pods for a while', async () => {
  const scenario = await startWithPods(4, 4)
  const [flapping] = others(scenario, scenario.leader())
  assert.ok(flapping)
  for (let time = 0; time < 3; time++) {
    scenario.world.kill(flapping)
    await scenario.until('the node is declared dead', () => isDead(scenario, flapping))
    scenario.world.start(flapping)
    await scenario.settled()
  }
  assert.is(rowOf(scenario, flapping).losses, 3)
  const backAtMs = scenario.world.timeline.nowMs()
  await scenario.answer(scenario.apply(scenario.leader(), 10))
  await scenario.settled()
  assert.is(scenario.running(flapping).length, 0, 'three losses mean a minute of probation')
  await scenario.pass(61_000 - (scenario.world.timeline.nowMs() - backAtMs))
  await scenario.answer(scenario.apply(scenario.leader(), 14))
  await scenario.settled()
  assert.ok(scenario.running(flapping).length > 0, 'the node gets pods after its probation')
})

test('a node on probation gets pods if no other node fits', async () => {
  const scenario = await startWithPods(2, 2)
  const leader = scenario.leader()
  const [flapping] = others(scenario, leader)
  assert.ok(leader && flapping)
  for (let time = 0; time < 2; time++) {
    scenario.world.kill(flapping)
    await scenario.until('the node is declared dead', () => isDead(scenario, flapping))
    scenario.world.start(flapping)
    await scenario.settled()
  }
  await submit(scenario, { type: 'node/Drain', id: leader.id })
  await scenario.until('the node on probation runs all pods', () => scenario.running(flapping).length === 2)
  await scenario.settled()
})

/** Writes regularly, so that the latency of each disk is measured. */
const busyFor = async (scenario: Scenario, ms: number): Promise<void> => {
  for (let passedMs = 0; passedMs < ms; passedMs += 500) {
    void scenario.apply(scenario.leader(), 8).catch(() => undefined)
    await scenario.pass(500)
  }
}

test('a node with a slow disk is drained after a minute, and an operator can activate it', async () => {
  const scenario = await startWithPods(4, 8)
  const [slow] = others(scenario, scenario.leader())
  assert.ok(slow)
  slow.disk.setSlowness(4_000)
  await busyFor(scenario, 40_000)
  assert.ok(rowOf(scenario, slow).schedulable, 'the node is not drained immediately')
  await busyFor(scenario, 80_000)
  assert.not.ok(rowOf(scenario, slow).schedulable)
  assert.match(rowOf(scenario, slow).ailing ?? '', /^health \d+ of 100: its disk takes \d+ ms for a write/)
  await scenario.until(
    'its pods have moved',
    () => runningOn(scenario, others(scenario, slow)) === 8,
    120_000,
  )
  await submit(scenario, { type: 'node/Activate', id: slow.id as NodeId })
  await scenario.pass(400_000)
  assert.ok(
    rowOf(scenario, slow).schedulable,
    'an activated node stays schedulable, although its disk is slow',
  )
  slow.disk.setSlowness(1)
  await scenario.settled()
})

test.run()
