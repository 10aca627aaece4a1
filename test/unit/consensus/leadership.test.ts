import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { defaultOptions } from '../../../raft/index.ts'
import { createCluster, tokenCommand, type World } from './world.ts'

/** Long election timeouts, so that a stalled leader is still leader when it resumes. */
const LONG_TIMEOUTS = { core: { ...defaultOptions(25), electionTicksMin: 60, electionTicksMax: 64 } }
const STALL_MS = (LONG_TIMEOUTS.core.electionTicksMax * 25) / 2
/** The longest sleep of a follower with an idle leader. */
const SLEEP_MS_MAX = (LONG_TIMEOUTS.core.idleHeartbeatTicks + LONG_TIMEOUTS.core.heartbeatTicks) * 25

/** The leader of the newest term, or null. */
const leaderId = ({ nodes }: World): string | null => {
  const leading = [...nodes.values()]
    .map(node => node.consensus.status())
    .filter(({ role }) => role === 'leader')
  return leading.sort((one, other) => other.term - one.term)[0]?.id ?? null
}

const write = (world: World, id: string) =>
  world.nodes.get(id)!.consensus.submit(tokenCommand(), { timeoutMs: 20_000 })

for (const seed of [1, 2, 3])
  test(`a stalled leader transfers leadership, and does not lead again for a while (${seed})`, async () => {
    const world = await createCluster(['a', 'b', 'c'], LONG_TIMEOUTS, seed)
    const old = world.leader()
    await world.pass(300)
    old.clock.pause()
    await world.pass(STALL_MS + 100)
    assert.is(world.leader().id, old.id, 'no election timeout has expired yet')
    old.clock.resume()
    await world.until('another node is leader', () => ![null, old.id].includes(leaderId(world)), 500)
    assert.is(old.consensus.status().unfit, 'loop')
    const second = world.leader()
    await world.settle(write(world, second.id))
    world.kill(second.id)
    await world.until('the third node is leader', () => ![null, old.id, second.id].includes(leaderId(world)))
    await world.settle(write(world, world.leader().id))
    const third = world.leader()
    await world.start(second.id)
    await world.pass(31_000)
    assert.is(old.consensus.status().unfit, null, 'the node is fit to lead again')
    assert.is(world.leader().id, third.id, 'leadership does not move back')
  })

test('a leader with a stalled disk transfers leadership during the stall', async () => {
  const world = await createCluster(['a', 'b', 'c'])
  const old = world.leader()
  await world.settle(write(world, old.id))
  old.disk.setSlowness(1_000_000)
  const lost = write(world, old.id)
  await world.until('another node is leader', () => ![null, old.id].includes(leaderId(world)), 1_500)
  assert.is(old.consensus.status().unfit, 'disk')
  assert.ok((old.consensus.status().writes?.worstMs ?? 0) > 500)
  const outcome = await world.settle(write(world, world.leader().id))
  assert.is(outcome.ok, true)
  old.disk.setSlowness(1)
  lost.catch(() => undefined)
})

test('if all disks are stalled, the leader keeps leadership', async () => {
  const world = await createCluster(['a', 'b', 'c'])
  const old = world.leader()
  await world.settle(write(world, old.id))
  const { term } = old.consensus.status()
  for (const { disk } of world.nodes.values()) disk.setSlowness(2_000)
  const waiting = write(world, old.id)
  await world.settle(waiting)
  assert.equal([world.leader().id, world.leader().consensus.status().term], [old.id, term])
})

test('a reluctant node becomes leader if all nodes are reluctant', async () => {
  const world = await createCluster(['a', 'b', 'c'], LONG_TIMEOUTS)
  for (const { clock } of world.nodes.values()) clock.pause()
  // The stall must not fall into a planned sleep.
  await world.pass(SLEEP_MS_MAX + STALL_MS + 100)
  for (const { clock } of world.nodes.values()) clock.resume()
  await world.pass(500)
  for (const { consensus } of world.nodes.values()) assert.is(consensus.status().unfit, 'loop')
  world.kill(world.leader().id)
  await world.until('a leader is elected', () => leaderId(world) !== null)
  const outcome = await world.settle(write(world, world.leader().id))
  assert.is(outcome.ok, true)
})

test.run()
