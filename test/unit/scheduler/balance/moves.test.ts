/** Rebalancing: pods move to even out the load after a node returns. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { isReady } from '../../../../scheduler/index.ts'
import { id, World } from '../fixtures.ts'

const FIVE = ['ash', 'birch', 'cedar', 'elm', 'fir'] as const

const range = (counts: Record<string, number>): number =>
  Math.max(...Object.values(counts)) - Math.min(...Object.values(counts))

/**
 * Runs for `forMs`, with pods that need `startMs` to start. Returns the time until balance, and the number of moves.
 */
const run = (
  world: World,
  startMs: number,
  forMs: number,
): { readonly evenMs: number | null; readonly moves: number } => {
  const fromMs = world.nowMs
  const moves = (): number => world.events.filter(({ verb }) => verb === 'moving').length
  const before = moves()
  let evenMs: number | null = null
  while (world.nowMs < fromMs + forMs) {
    while (world.step()) {}
    for (const pod of world.live()) {
      if (world.state.nodes.get(pod.node)!.state !== 'alive') continue
      if (pod.desired === 'stopped') world.report(pod, { state: 'stopped' })
      else if (!isReady(pod) && world.nowMs - pod.createdAtMs >= startMs)
        world.report(pod, { state: 'running', health: 'none' })
    }
    const isEven = range(world.spread()) <= 1
    evenMs = isEven ? (evenMs ?? world.nowMs - fromMs) : null
    world.wait(forMs / 240)
  }
  return { evenMs, moves: moves() - before }
}

for (const count of [5, 20, 50, 300])
  test(`${count} pods are rebalanced within 30 s after a node returns, and then nothing moves`, () => {
    const world = new World()
      .init(...FIVE)
      .apply({ count })
      .settle()
    world.verdict('fir', 'dead').settle()
    assert.is(world.spread().fir, 0)
    world.verdict('fir', 'alive')
    const { evenMs, moves } = run(world, 2_000, 60_000)
    assert.ok(evenMs !== null && evenMs <= 30_000, `balanced after ${evenMs} ms`)
    assert.is(moves, count / 5)
    assert.is(run(world, 2_000, 600_000).moves, 0)
  })

test('a moving pod stops only after its replacement is ready', () => {
  const world = new World().init('ash', 'birch').verdict('birch', 'dead').apply({ count: 4 }).settle()
  world.verdict('birch', 'alive')
  for (let round = 0; round < 40; round++) {
    world.step()
    world.obey()
    assert.ok(world.running().filter(isReady).length >= 4)
    world.wait(500)
  }
  assert.equal(world.spread(), { ash: 2, birch: 2 })
  assert.is(world.slot('web.4').decision.cause, 'more even load')
  assert.ok(world.pods().some(({ reason }) => reason === 'moved to node birch for a more even load'))
  assert.is(world.slot('web.4').node, id('birch'))
})

test.run()
