/** Nodes that are stopped and started again keep their pods. Nodes that do not return in time lose them. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { KEEP_PODS_MS, type Node, type NodeId } from '../../scheduler/index.ts'
import { Scenario } from './scenario.ts'
import type { Machine } from './world/machine.ts'

const startWithPods = async (machineCount: number, podCount: number): Promise<Scenario> => {
  const scenario = await Scenario.start(machineCount)
  await scenario.answer(scenario.apply(scenario.leader(), podCount))
  await scenario.settled()
  return scenario
}

/** Returns the machine's node record from the leader's state. */
const rowOf = (scenario: Scenario, machine: Machine): Node => {
  const row = scenario.leader()?.node?.consensus.state().nodes.get(machine.id)
  assert.ok(row, `the leader knows ${machine.id}`)
  return row
}

const containers = (scenario: Scenario): readonly string[] =>
  scenario.world.machines.flatMap(({ host }) => host.containers().map(({ state }) => state.runtimeId)).sort()

const stop = async (scenario: Scenario, machine: Machine): Promise<void> => {
  scenario.world.stop(machine)
  await scenario.until(`${machine.name} has stopped`, () => machine.program === null)
}

const others = (scenario: Scenario, ...not: readonly (Machine | null)[]): Machine[] =>
  scenario.world.machines.filter(machine => !not.includes(machine))

test('a rolling restart moves no pod and does not count as a node loss', async () => {
  const scenario = await startWithPods(3, 6)
  const before = containers(scenario)
  const leaders = new Set([scenario.leader()])
  for (const machine of [...others(scenario, scenario.leader()), scenario.leader() as Machine]) {
    await stop(scenario, machine)
    await scenario.pass(15_000)
    leaders.add(scenario.leader())
    assert.is(rowOf(scenario, machine).state, 'alive')
    scenario.world.start(machine)
    await scenario.until(`${machine.name} is back`, () => machine.node?.isReady() === true)
    await scenario.settled()
  }
  assert.ok(leaders.size > 1, 'leadership has changed')
  assert.equal(containers(scenario), before)
  for (const machine of scenario.world.machines) {
    assert.is(rowOf(scenario, machine).losses, undefined)
    assert.is(rowOf(scenario, machine).stopped, undefined)
  }
})

test('a stopped node that does not return in time loses its pods, also under a new leader', async () => {
  const scenario = await startWithPods(5, 5)
  const [stopped] = others(scenario, scenario.leader())
  assert.ok(stopped)
  const sinceMs = scenario.world.timeline.nowMs()
  await stop(scenario, stopped)
  await scenario.pass(20_000)
  const first = scenario.leader()
  assert.ok(first)
  scenario.world.kill(first)
  const rest = others(scenario, stopped, first)
  const runningCount = () => rest.reduce((sum, machine) => sum + scenario.running(machine).length, 0)
  const killedMs = scenario.world.timeline.nowMs()
  await scenario.until('the pods of the killed node have moved', () => runningCount() === 4)
  assert.ok(
    scenario.world.timeline.nowMs() - killedMs < 5_000,
    'a crashed node is still declared dead without delay',
  )
  scenario.world.start(first)
  await scenario.until(
    'the stopped node is declared dead',
    () => rowOf(scenario, stopped).state === 'dead',
    60_000,
  )
  const keptMs = scenario.world.timeline.nowMs() - sinceMs
  assert.ok(keptMs > KEEP_PODS_MS - 1_000 && keptMs < KEEP_PODS_MS + 8_000, `${keptMs} ms`)
  assert.is(rowOf(scenario, stopped).losses, undefined)
  scenario.world.start(stopped)
  await scenario.settled()
})

test('the pods of a stopped node move at once when it is drained', async () => {
  const scenario = await startWithPods(3, 3)
  const leader = scenario.leader()
  const [stopped] = others(scenario, leader)
  assert.ok(stopped && leader)
  await stop(scenario, stopped)
  const atMs = leader.clock.wallMs()
  await scenario.answer(scenario.submit(leader, { type: 'node/Drain', atMs, id: stopped.id as NodeId }))
  const running = () => others(scenario, stopped).flatMap(machine => scenario.running(machine))
  await scenario.until('its pods run elsewhere', () => running().length === 3, 5_000)
  scenario.world.start(stopped)
  await scenario.settled()
  assert.equal(scenario.running(stopped), [])
})

test.run()
