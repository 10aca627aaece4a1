/**
 * Tests regions that are 100 ms apart: the latency causes no false failures, and the pods of a lost region fail over
 * quickly.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Scenario } from '../scenario.ts'
import type { Machine } from '../world/machine.ts'

const REGIONS = ['asia', 'eu', 'us'] as const
const ONE_WAY_MS = 100
const ROUND_TRIP_MS = 2 * ONE_WAY_MS
const PODS = 9
/** The maximum time from the loss of a region until its pods run elsewhere. */
const FAIL_OVER_MS = 10_000

const regionOf = ({ position }: Machine): string => REGIONS[position % REGIONS.length] as string

const start = async (): Promise<Scenario> => {
  const scenario = await Scenario.start(9, [], {
    // The regions have zones with the same names.
    labelsOf: machine => ({ region: regionOf(machine), zone: machine.position < 6 ? '1' : '2' }),
    regionDelayMs: ONE_WAY_MS,
  })
  await scenario.answer(scenario.apply(scenario.leader(), PODS))
  await scenario.settled()
  return scenario
}

const running = (scenario: Scenario, machines: readonly Machine[]): number =>
  machines.reduce((sum, machine) => sum + scenario.running(machine).length, 0)

test('a 200 ms round trip between regions causes no suspicion or election, and a write takes about one round trip', async () => {
  const scenario = await start()
  const leader = scenario.leader()
  const { term } = leader!.node!.consensus.status()
  const suspects = new Set<string>()
  for (let time = 0; time < 600; time++) {
    await scenario.pass(100)
    for (const { node } of scenario.world.machines)
      for (const { id, state } of node!.members()) if (state !== 'alive') suspects.add(id)
  }
  assert.equal([...suspects], [])
  assert.is(scenario.leader()?.node?.consensus.status().term, term)
  const sinceMs = scenario.world.timeline.nowMs()
  await scenario.answer(scenario.apply(leader, PODS + 1))
  const tookMs = scenario.world.timeline.nowMs() - sinceMs
  assert.ok(tookMs < 1.2 * ROUND_TRIP_MS, `a write took ${tookMs} ms`)
})

test('a linearizable read through any voter takes about one round trip', async () => {
  const scenario = await start()
  const { voters } = scenario.leader()!.node!.consensus.status()
  for (const { name, node } of voters.map(id => scenario.machine(id))) {
    const sinceMs = scenario.world.timeline.nowMs()
    await scenario.answer(node!.consensus.barrier({ timeoutMs: 3_000 }))
    const tookMs = scenario.world.timeline.nowMs() - sinceMs
    assert.ok(tookMs < 1.2 * ROUND_TRIP_MS, `${name}: ${tookMs} ms`)
  }
})

for (const isLeaders of [false, true])
  test(`the pods of a lost region${isLeaders ? ', with the leader in it,' : ''} run in the others within ten seconds`, async () => {
    const scenario = await start()
    const home = regionOf(scenario.leader()!)
    const region = REGIONS.find(name => (name === home) === isLeaders)!
    const { machines, network } = scenario.world
    const lost = machines.filter(machine => regionOf(machine) === region)
    const rest = machines.filter(machine => !lost.includes(machine))
    const heal = network.part({ group: new Set(lost.map(({ id }) => id)), isOneWay: false })
    await scenario.until('all pods run elsewhere', () => running(scenario, rest) === PODS, FAIL_OVER_MS)
    heal()
    await scenario.settled()
    assert.is(running(scenario, machines), PODS, 'nothing runs twice after the region is back')
  })

test('with two regions, the minority region takes over after a recovery, and the other rejoins automatically', async () => {
  const inTwo = ({ position }: Machine): string => (position % 2 === 0 ? 'eu' : 'us')
  const scenario = await Scenario.start(6, [], {
    labelsOf: machine => ({ region: inTwo(machine) }),
    regionDelayMs: ONE_WAY_MS,
  })
  await scenario.answer(scenario.apply(scenario.leader(), 6))
  await scenario.settled()
  const { world } = scenario
  const { voters } = scenario.leader()!.node!.consensus.status()
  const inEu = voters.filter(id => inTwo(scenario.machine(id)) === 'eu').length
  const region = inEu > voters.length / 2 ? 'eu' : 'us'
  const lost = world.machines.filter(machine => inTwo(machine) === region)
  const rest = world.machines.filter(machine => inTwo(machine) !== region)
  const previous = new Set(lost.flatMap(({ host }) => host.containers().map(({ state }) => state.key.pod)))
  for (const machine of lost) world.cutPower(machine)
  await scenario.pass(20_000)
  assert.is(scenario.leader(), null, 'no majority is left')
  assert.is(running(scenario, rest), 3)
  await scenario.answer(rest[0]!.node!.consensus.recover())
  await scenario.until('all pods run in the other region', () => running(scenario, rest) === 6, FAIL_OVER_MS)
  const restarted: string[] = []
  for (const { host } of lost)
    host.watchers.add({
      launching({ key }) {
        if (previous.has(key.pod)) restarted.push(key.podName)
      },
    })
  for (const machine of lost) scenario.revive(machine)
  await scenario.until('its nodes have rejoined', () =>
    lost.every(({ node }) => node?.consensus.status().epoch.number === 1 && node.isReady()),
  )
  await scenario.settled()
  assert.is(running(scenario, world.machines), 6, 'nothing runs twice')
  assert.equal(restarted, [], 'no replaced pod starts again')
})

test.run()
