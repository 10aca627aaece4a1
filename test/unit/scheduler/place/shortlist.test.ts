/** Top-k selection must choose the nodes that a ranking of all nodes chooses, also where it lists only a few of them. */
import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { place, reconcile } from '../../../../scheduler/index.ts'
import { constraint, World } from '../fixtures.ts'

const nodes = fc.record({
  cpuMillis: fc.constantFrom(1_000, 2_000, 4_000),
  disk: fc.constantFrom('ssd', 'hdd'),
})
const workloads = fc.record({
  count: fc.constantFrom(1, 3, 12, 80),
  strategy: fc.constantFrom('spread', 'binpack'),
  cpuMillis: fc.constantFrom(0, 100, 700, 1_500),
  maxPerNode: fc.constantFrom(null, null, 1, 2),
  constraints: fc.constantFrom([], [constraint('disk', '==', 'ssd')]),
})

test('workloads that are placed together get the same nodes with and without shortlists', () => {
  fc.assert(
    fc.property(
      fc.array(nodes, { minLength: 5, maxLength: 90, size: 'max' }),
      fc.array(workloads, { minLength: 2, maxLength: 6 }),
      fc.nat(1_000),
      (machines, specs, seed) => {
        const world = new World().init('ash')
        for (const [number, { cpuMillis, disk }] of machines.entries())
          world.join(`node-${number}`, { capacity: { cpuMillis, memoryBytes: 2 ** 30 }, labels: { disk } })
        for (const [number, { count, cpuMillis, ...rules }] of specs.entries())
          world.apply(
            { name: `web-${number}`, count, place: { ...rules, spread: [] } },
            { resources: { cpuMillis, memoryBytes: 2 ** 20 } },
          )
        const { state, nowMs } = world
        const starts = reconcile(state, nowMs).filter(action => action.type === 'start')
        const choose = (rankedRowsMax: number): readonly string[] =>
          place(state, starts, { seed, nowMs, rankedRowsMax }).placed.map(
            ({ action, node }) => `${action.workload}.${action.slot} ${node}`,
          )
        assert.equal(choose(0), choose(Number.POSITIVE_INFINITY))
      },
    ),
    { numRuns: 60, seed: 9 },
  )
})

test.run()
