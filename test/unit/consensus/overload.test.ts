// Elections on overloaded machines: nodes that stall often wait longer for each other.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { STALL_WINDOW_MS, StallHistory } from '../../../node/consensus/measures/stall-history.ts'
import { prng } from '../../harness/prng.ts'
import { createCluster, type TestNode, tokenCommand, type World } from './world.ts'

/** Stalls do not count while a daemon starts. */
const STARTING_MS = 11_000
/** The longest election timeout with an idle leader, and time for the election. */
const FAILOVER_MS = 1_500

const termOf = ({ nodes }: World): number =>
  Math.max(...[...nodes.values()].map(({ consensus }) => consensus.status().term))

const stall = async (world: World, nodes: readonly TestNode[], ms: number): Promise<void> => {
  for (const { clock } of nodes) clock.pause()
  await world.pass(ms)
  for (const { clock } of nodes) clock.resume()
  await world.pass(300)
}

/** A cluster whose machine has stalled three times. */
const createOverloaded = async (seed = 1): Promise<World> => {
  const world = await createCluster(['a', 'b', 'c'], {}, seed)
  await world.pass(STARTING_MS)
  for (let count = 0; count < 3; count++) await stall(world, [...world.nodes.values()], 1_600)
  return world
}

test('the expected stall follows the third longest one of the window', () => {
  const history = new StallHistory()
  for (const lateMs of [30_000, 199, 6_000, 199, 199]) history.ticked(0, lateMs)
  assert.is(history.expectedMs, 0)
  history.ticked(1_000, 300)
  assert.is(history.expectedMs, 1_200)
  history.ticked(STALL_WINDOW_MS, 0)
  assert.is(history.expectedMs, 0)
})

test('nodes that stalled together read their messages before they blame each other', async () => {
  const world = await createCluster(['a', 'b', 'c'])
  await world.pass(STARTING_MS)
  const term = termOf(world)
  await stall(world, [...world.nodes.values()], 30_000)
  await world.pass(3_000)
  assert.is(termOf(world), term)
})

for (const seed of [1, 2, 3])
  test(`an overloaded cluster keeps its leader through stalls of seconds (${seed})`, async () => {
    const world = await createOverloaded(seed)
    const rng = prng(seed, 'stalls')
    const term = termOf(world)
    for (let round = 0; round < 30; round++) {
      const stalled = [...world.nodes.values()].filter(() => rng.chance(0.5))
      await stall(world, stalled, rng.between(200, 4_000))
    }
    const outcome = await world.settle(world.leader().consensus.submit(tokenCommand(), { timeoutMs: 5_000 }))
    assert.equal([outcome.ok, termOf(world)], [true, term])
  })

test('a leader that waits for its quorum does not claim to lead or to be current', async () => {
  const world = await createOverloaded()
  const leader = world.leader()
  const { term } = leader.consensus.status()
  const followers = [...world.nodes.values()].filter(node => node !== leader)
  for (const { clock } of followers) clock.pause()
  await world.pass(1_500)
  const status = leader.consensus.status()
  assert.equal([status.role, status.leader, status.hasQuorum], ['candidate', null, false])
  assert.ok((status.ageMs ?? 0) > 1_000, 'the state is as old as the last contact')
  const write = leader.consensus.submit(tokenCommand(), { timeoutMs: 5_000 })
  for (const { clock } of followers) clock.resume()
  assert.is((await world.settle(write)).ok, true)
  assert.equal([world.leader().id, termOf(world)], [leader.id, term])
})

test('an overloaded cluster replaces a killed leader at once, and a frozen one in the end', async () => {
  for (const [fail, withinMs] of [
    [(world: World) => world.kill(world.leader().id), 600],
    [(world: World) => world.leader().clock.pause(), 11_000],
  ] as const) {
    const world = await createOverloaded()
    const term = termOf(world)
    fail(world)
    await world.until('a new term begins', () => termOf(world) > term, withinMs)
  }
})

test("a new leader reports how much its predecessor's stalls may have delayed the election", async () => {
  const world = await createCluster(['a', 'b', 'c'])
  await world.pass(STARTING_MS)
  const old = world.leader()
  assert.is(old.consensus.status().electionDelayMs, 0)
  for (let count = 0; count < 20; count++) await stall(world, [old], 350)
  await world.pass(1_000)
  const { electionDelayMs } = old.consensus.status()
  assert.ok(world.leader() === old && electionDelayMs > 0, 'the leader has announced its stalls')
  const others = [...world.nodes.values()].filter(node => node !== old)
  const elected = () => others.map(node => node.consensus.status()).find(({ role }) => role === 'leader')
  old.clock.pause()
  await world.until('a new leader', () => elected() !== undefined, electionDelayMs + FAILOVER_MS)
  assert.is(elected()?.electionDelayMs, electionDelayMs)
})

test('stalls while the daemons start do not delay failover', async () => {
  const world = await createCluster(['a', 'b', 'c'], { startingMs: 10_000 })
  for (let count = 0; count < 3; count++) await stall(world, [...world.nodes.values()], 1_600)
  for (const { consensus } of world.nodes.values()) assert.is(consensus.status().electionDelayMs, 0)
})

test('failover is quick again once the overload is over', async () => {
  const world = await createOverloaded()
  await world.pass(STALL_WINDOW_MS)
  const term = termOf(world)
  world.leader().clock.pause()
  await world.until('a new term begins', () => termOf(world) > term, FAILOVER_MS)
})

test.run()
