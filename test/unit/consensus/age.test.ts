// A node never underreports the age (staleness) of its state, even while it lags behind.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { defaultOptions } from '../../../raft/index.ts'
import { createCluster, type TestNode, tokenCommand, type World } from './world.ts'

/** A contact may be recorded up to a tick late, and heartbeats take time to arrive. */
const TOLERANCE_MS = 10

/** Records when each index was committed on the leader, to check the reported ages. */
class AgeChecker {
  readonly #world: World
  readonly #committed: { readonly atMs: number; readonly index: number }[] = []

  constructor(world: World) {
    this.#world = world
  }

  /** Returns the most by which the node underreports its age during `forMs`, or 0. */
  async watch(node: TestNode, forMs: number): Promise<number> {
    let worstMs = 0
    for (let ms = 0; ms < forMs; ms++) {
      await this.#world.pass(1)
      const nowMs = node.clock.monotonicMs()
      this.#committed.push({ atMs: nowMs, index: this.#world.leader().consensus.status().commitIndex })
      const { ageMs } = node.consensus.status()
      const { index } = node.consensus.state()
      const lacking = this.#committed.find(one => one.index > index)
      if (ageMs !== null && lacking) worstMs = Math.max(worstMs, nowMs - lacking.atMs - ageMs)
    }
    return worstMs
  }
}

const write = (world: World, count: number): Promise<unknown> =>
  Promise.all(
    Array.from({ length: count }, () =>
      world.leader().consensus.submit(tokenCommand(), { timeoutMs: 10_000 }),
    ),
  )

test('relayed learners never report an age that is too low', async () => {
  const core = { ...defaultOptions(25), directLearnersMax: 0, relayFanOut: 1 }
  const world = await createCluster(['a', 'b', 'c', 'd', 'e'], { core })
  await world.settle(world.leader().consensus.changeConfiguration({ voters: ['a'], learners: [...'bcde'] }))
  await world.settle(
    world.leader().consensus.changeConfiguration({ voters: ['a', 'b'], learners: [...'cde'] }),
  )
  const relayed = () =>
    world
      .leader()
      .consensus.status()
      .followers.filter(one => one.progress === 'relay')
  await world.until('three learners use relays', () => relayed().length === 3)
  for (const id of 'cde') {
    const checker = new AgeChecker(world)
    for (let round = 0; round < 20; round++) {
      void write(world, 1)
      const node = world.nodes.get(id)!
      const worstMs = await checker.watch(node, 37)
      assert.ok(worstMs <= TOLERANCE_MS, `${id} underreports its age by ${worstMs} ms`)
      assert.ok(
        (node.consensus.status().ageMs ?? Number.NaN) < 250,
        `${id}: ${node.consensus.status().ageMs}`,
      )
    }
  }
})

test('a node that receives a snapshot does not report its old state as up to date', async () => {
  const core = { ...defaultOptions(25), snapshotChunkBytes: 24 }
  const world = await createCluster(['a', 'b', 'c'], { snapshotEntries: 10, core })
  const away = [...world.nodes.values()].find(node => node !== world.leader())!
  world.kill(away.id)
  for (let round = 0; round < 40; round++) await world.settle(write(world, 1))
  const back = await world.start(away.id)
  const checker = new AgeChecker(world)
  let worstMs = 0
  for (let round = 0; round < 60; round++) {
    void write(world, 1)
    worstMs = Math.max(worstMs, await checker.watch(back, 50))
  }
  assert.ok(worstMs <= TOLERANCE_MS, `the node underreports its age by ${worstMs} ms`)
  assert.ok(back.consensus.state().index > 60, 'the node has caught up')
})

test.run()
