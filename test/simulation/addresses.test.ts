/** Tests IP address changes: all at once, one by one, and after the seed node is permanently lost. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Scenario } from './scenario.ts'
import type { Machine } from './world/machine.ts'

const FOUND_AGAIN_MS_MAX = 15_000

/** Returns the peer addresses of all nodes, according to a machine's replica. */
const addressesIn = (machine: Machine): readonly string[] =>
  [...(machine.node?.consensus.state().nodes.values() ?? [])]
    .filter(node => node.state !== 'left')
    .map(node => node.peerAddress)
    .sort()

const areKnownTo = (machines: readonly Machine[], all: readonly Machine[]): boolean => {
  const expected = machines.map(machine => machine.facts.peerAddress).sort()
  return all.every(machine => addressesIn(machine).join() === expected.join())
}

const changeAddress = (machine: Machine): void =>
  machine.moveTo(machine.facts.address.replace('10.0.0.', '10.9.9.'))

test('multicast discovery reconnects the cluster after all addresses changed while it was down', async () => {
  const scenario = await Scenario.start(5, [], { hasDiscovery: true })
  const { world } = scenario
  await scenario.answer(scenario.apply(scenario.leader(), 5))
  await scenario.settled()
  for (const machine of world.machines) world.kill(machine)
  await scenario.pass(1_000)
  for (const machine of world.machines) changeAddress(machine)
  for (const machine of world.machines) world.start(machine)
  await scenario.until(
    'all new addresses are known',
    () => areKnownTo(world.machines, world.machines),
    FOUND_AGAIN_MS_MAX,
  )
  await scenario.settled()
})

test('without discovery, the cluster survives when all addresses change one at a time', async () => {
  const scenario = await Scenario.start(5)
  const { world } = scenario
  for (const machine of world.machines) {
    world.kill(machine)
    await scenario.pass(500)
    changeAddress(machine)
    world.start(machine)
    await scenario.until(
      `${machine.name} is known under its new address`,
      () => areKnownTo(world.machines, world.machines),
      FOUND_AGAIN_MS_MAX,
    )
  }
  // The nodes now start with the addresses that they have saved.
  for (const machine of world.machines) world.kill(machine)
  for (const machine of world.machines) world.start(machine)
  await scenario.until('all nodes are ready again', () =>
    world.machines.every(machine => machine.node?.isReady() === true),
  )
  await scenario.settled()
})

test('after the seed node is permanently lost, the others can restart and a new node can join', async () => {
  const scenario = await Scenario.start(5, [4])
  const { world } = scenario
  const [seed, ...others] = world.machines as [Machine, ...Machine[]]
  const members = others.filter(machine => machine.isMember)
  const late = others.find(machine => !machine.isMember) as Machine
  world.cutPower(seed)
  await scenario.until('the seed is dead', () =>
    members.every(machine => machine.node?.consensus.state().nodes.get(seed.id)?.state === 'dead'),
  )
  for (const machine of members) world.kill(machine)
  for (const machine of members) world.start(machine)
  await scenario.until('the others are one cluster again', () =>
    members.every(machine => machine.node?.isReady() === true),
  )
  const leader = scenario.leader()
  assert.ok(leader)
  const removed = scenario.submit(leader, { type: 'node/Leave', atMs: leader.clock.wallMs(), id: seed.id })
  assert.is((await scenario.answer(removed)).ok, true)
  void world.join(late)
  await scenario.until('the new node is ready', () => late.node?.isReady() === true)
  await scenario.until('all addresses are known', () => areKnownTo(others, others))
  assert.is((await scenario.answer(scenario.apply(scenario.leader(), 4))).ok, true)
  await scenario.until('each remaining node runs a pod', () =>
    others.every(machine => scenario.running(machine).length === 1),
  )
})

test.run()
