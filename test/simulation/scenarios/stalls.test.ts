/** A stalled daemon is not a dead machine: how long the leader waits, and what happens to the pods. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Node } from '../../../scheduler/index.ts'
import { Scenario, type ScenarioOptions, web } from '../scenario.ts'
import type { Machine } from '../world/machine.ts'

const start = async (options: ScenarioOptions = {}) => {
  const scenario = await Scenario.start(3, [], options)
  await scenario.answer(scenario.apply(scenario.leader(), 3))
  await scenario.settled()
  const { machines, network, timeline } = scenario.world
  const [victim, witness] = machines.filter(machine => machine !== scenario.leader()) as [Machine, Machine]
  const state = () => witness.node!.consensus.state()
  const setPaused = (machine: Machine, isPaused: boolean): void => {
    machine.isPaused = isPaused
    network.setFrozen(machine.id, isPaused)
    if (isPaused) machine.clock.pause()
    else machine.clock.resume()
  }
  const rowOf = (machine: Machine): Node => state().nodes.get(machine.id)!
  const podIds = () => [...state().pods.keys()]
  /** Returns the virtual milliseconds until the victim is declared dead. */
  const untilDead = async (): Promise<number> => {
    const sinceMs = timeline.nowMs()
    await scenario.until('the node is declared dead', () => rowOf(victim).state === 'dead', 90_000)
    return timeline.nowMs() - sinceMs
  }
  const setTimeoutMs = (waitMs: number) =>
    scenario.answer(
      scenario.submit(witness, { type: 'cluster/SetStallTimeout', atMs: witness.clock.wallMs(), waitMs }),
    )
  return { scenario, victim, witness, setPaused, rowOf, podIds, untilDead, setTimeoutMs }
}

for (const protocol of [5, 4])
  test(`with protocol ${protocol}, a follower and a leader that stall for 30 s keep their pods`, async () => {
    const { scenario, victim, setPaused, rowOf, podIds } = await start({ facts: { protocol } })
    const before = podIds()
    for (const machine of [scenario.leader()!, victim]) {
      setPaused(machine, true)
      await scenario.pass(30_000)
      assert.is(rowOf(machine).stalled, protocol === 5 ? true : undefined)
      setPaused(machine, false)
      await scenario.pass(5_000)
      await scenario.settled()
      assert.equal([rowOf(machine).stalled, rowOf(machine).losses], [undefined, undefined])
    }
    assert.equal(podIds(), before)
  })

test('new pods go to the other nodes, and a daemon that never returns is dead after a minute', async () => {
  const { scenario, victim, witness, setPaused, untilDead } = await start()
  const countRunning = () =>
    [scenario.leader()!, witness].flatMap(machine => scenario.running(machine)).length
  setPaused(victim, true)
  await scenario.pass(5_000)
  await scenario.answer(scenario.apply(witness, 6))
  await scenario.pass(5_000)
  assert.is(countRunning(), 5)
  const tookMs = 10_000 + (await untilDead())
  assert.ok(tookMs > 60_000 && tookMs < 63_000, `${tookMs} ms`)
  await scenario.until('its pod is replaced', () => countRunning() === 6)
  setPaused(victim, false)
  await scenario.settled()
})

test('a node that returns before the replacement of its pod is ready keeps the pod', async () => {
  const { scenario, victim, witness, setPaused, untilDead, setTimeoutMs } = await start()
  const containers = () => victim.host.containers().map(({ state }) => [state.runtimeId, state.state])
  const before = containers()
  await setTimeoutMs(5_000)
  const others = [scenario.leader()!, witness]
  for (const { host } of others) host.setAvailable(false)
  setPaused(victim, true)
  await untilDead()
  await scenario.pass(2_000)
  assert.is(witness.node!.consensus.state().pods.size, 4, 'the replacement is assigned')
  setPaused(victim, false)
  await scenario.pass(5_000)
  for (const { host } of others) host.setAvailable(true)
  await scenario.settled()
  assert.equal(containers(), before)
})

for (const [fault, withinMs, afterStallMs] of [
  ['kill', 600, 1_500],
  ['cutPower', 2_500, 3_000],
] as const)
  test(`after ${fault}, a node is dead within ${withinMs} ms, and within ${afterStallMs} ms if it had stalled`, async () => {
    const { scenario, victim, setPaused, untilDead } = await start()
    // A member that has just joined gets more time to refute.
    await scenario.pass(6_000)
    scenario.world[fault](victim)
    const tookMs = await untilDead()
    assert.ok(tookMs < withinMs, `${tookMs} ms`)
    scenario.revive(victim)
    await scenario.settled()
    setPaused(victim, true)
    await scenario.pass(10_000)
    scenario.world[fault](victim)
    const laterMs = await untilDead()
    assert.ok(laterMs < afterStallMs, `${laterMs} ms`)
  })

test('a stall that outlasts a lease stops the pod, which starts again when the daemon continues', async () => {
  const { scenario, victim, witness, setPaused, rowOf } = await start()
  const spec = { ...web(3), name: 'db', unreachable: { stopAfterMs: 3_000 } }
  await scenario.answer(
    scenario.submit(witness, {
      type: 'workload/Apply',
      atMs: witness.clock.wallMs(),
      spec,
      checkIndex: null,
    }),
  )
  await scenario.settled()
  const leased = () =>
    scenario.world.machines
      .flatMap(one => scenario.running(one))
      .filter(name => name.startsWith('db'))
      .sort()
  setPaused(victim, true)
  await scenario.pass(30_000)
  assert.equal([leased().length, rowOf(victim).state], [2, 'alive'])
  setPaused(victim, false)
  await scenario.settled()
  assert.equal(leased(), ['db.1', 'db.2', 'db.3'])
})

test('a healthy node returns from an automatic drain after five minutes', async () => {
  const { scenario, victim, witness, rowOf } = await start()
  await scenario.answer(
    scenario.submit(scenario.leader(), {
      type: 'node/Drain',
      atMs: witness.clock.wallMs(),
      id: victim.id,
      ailing: 'slow',
    }),
  )
  await scenario.until('the node is activated', () => rowOf(victim).schedulable, 320_000)
  assert.equal([rowOf(victim).ailing, rowOf(victim).trustedAtMs], [undefined, undefined])
})

test.run()
