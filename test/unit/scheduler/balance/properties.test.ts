/** From any state, rebalancing terminates, evens out the pods, and never lowers the number of ready pods. */
import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { isReady, type WorkloadSpec } from '../../../../scheduler/index.ts'
import { id, World } from '../fixtures.ts'

const NAMES = ['ash', 'birch', 'cedar', 'elm', 'fir'] as const

const counts = fc.array(fc.integer({ min: 1, max: 12 }), { minLength: 1, maxLength: 5 })
const losses = fc.array(fc.constantFrom(...NAMES), { minLength: 1, maxLength: 4 })

const placeOf = (spread: readonly string[]): WorkloadSpec['place'] => ({
  strategy: 'spread',
  constraints: [],
  spread,
  maxPerNode: null,
})

const range = (numbers: readonly number[]): number => Math.max(...numbers) - Math.min(...numbers)

const serving = (world: World, name: string): number =>
  new Set(
    world
      .live(name)
      .filter(pod => isReady(pod) && pod.desired === 'running')
      .map(({ slot }) => slot),
  ).size

test('after any nodes return, pods are balanced per workload and overall, and then nothing moves', () => {
  fc.assert(
    fc.property(counts, losses, fc.boolean(), (sizes, lost, isZoned) => {
      const world = new World().init('ash')
      for (const name of NAMES.slice(1)) world.join(name, { labels: { zone: name < 'd' ? 'a' : 'b' } })
      const place = placeOf(isZoned ? ['zone'] : [])
      for (const [number, count] of sizes.entries()) world.apply({ name: `w${number}`, count, place })
      world.settle()
      for (const name of new Set(lost)) world.verdict(name, 'dead').settle()
      for (const name of new Set(lost)) world.verdict(name, 'alive')
      for (let round = 0; round < 160; round++) {
        while (world.step() !== null) {}
        for (const [number, count] of sizes.entries())
          assert.is(serving(world, `w${number}`), count, 'a move never lowers the number of ready pods')
        world.obey()
        world.wait(500)
      }
      const before = world.events.length
      world.wait(600_000)
      assert.is(world.nextPlan(), null)
      assert.is(world.events.length, before)
      if (isZoned) return
      for (const number of sizes.keys()) assert.ok(range(Object.values(world.spread(`w${number}`))) <= 1)
      const all = NAMES.map(name => world.live().filter(pod => pod.node === id(name)).length)
      assert.ok(range(all) <= 1, `${all}`)
    }),
    { numRuns: 15, seed: 11 },
  )
})

test.run()
