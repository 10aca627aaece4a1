import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  countWithin,
  cpuOf,
  desiredCount,
  memoryOf,
  type PodUse,
} from '../../../scheduler/autoscale/desired.ts'
import { SteadyCount } from '../../../scheduler/autoscale/steady.ts'
import type { Autoscale } from '../../../scheduler/model/workload-parts/autoscale.ts'
import { spec } from '../../harness/api/world.ts'
import { prng } from '../../harness/prng.ts'

const LIMITS: Autoscale = { min: 2, max: 20, cpuPercent: 50 }
const [container] = spec('web').pod.containers
/** Its pod reserves one core. */
const TEMPLATE = {
  ...spec('web').pod,
  containers: [{ ...container!, resources: { cpuMillis: 1_000, memoryBytes: 0 } }],
}
const use = (cpuMillis: number | null): PodUse => ({ cpuMillis, memoryBytes: null, connections: null })
const countFor = (uses: readonly (number | null)[], limits = LIMITS) =>
  desiredCount(limits, TEMPLATE, { pods: uses.map(use), query: null })?.count ?? null

test('the count follows the use of the pods, within its limits', () => {
  assert.is(countFor([500, 500, 500]), 3, 'as wanted')
  assert.is(countFor([540, 530, 520]), 3, 'a small difference changes nothing')
  assert.is(countFor([1_500, 1_500, 1_500]), 9)
  assert.is(countFor([100, 100, 100, 100]), 2, 'not below the least')
  assert.is(countFor([9_000, 9_000, 9_000]), 20, 'nor above the most')
  assert.is(countFor([1_000, null]), 4, 'a pod without a figure is taken for an average one')
  assert.is(countFor([null, null]), null, 'nothing is known')
})

test('a count outside the limits returns to them, also while nothing is known', () => {
  assert.equal(
    [0, 1, 2, 20, 30].map(count => countWithin(LIMITS, count)?.count ?? null),
    [null, 2, null, null, 20],
    'a workload that was scaled to none stays so',
  )
})

test('of several measures, the one that asks for most pods decides', () => {
  const limits = { ...LIMITS, connections: 10, query: { url: 'http://p', query: 'q', value: 5 } }
  const pods = [{ cpuMillis: 100, memoryBytes: null, connections: 40 }]
  const byConnections = desiredCount(limits, TEMPLATE, { pods, query: 5 })
  assert.equal(
    [byConnections?.count, byConnections?.reason],
    [4, 'new connections per second: 40, target 10 per pod'],
  )
  assert.is(desiredCount(limits, TEMPLATE, { pods, query: 60 })?.count, 12)
  assert.is(desiredCount(limits, TEMPLATE, { pods: [], query: 60 })?.count, 12, 'a query needs no pod')
})

test('an amount that fits a number of pods exactly asks for no more', () => {
  const limits = { min: 1, max: 100, query: { url: 'http://p', query: 'q', value: 1 } }
  const pods = Array.from({ length: 7 }, () => use(null))
  assert.is(desiredCount(limits, TEMPLATE, { pods, query: 29 })?.count, 29)
})

test('what init containers reserve is not there for the work of a pod', () => {
  const reserved = { cpuMillis: 3_000, memoryBytes: 4_096 }
  const init = { ...container!, name: 'prepare', role: 'init', resources: reserved } as const
  const containers = [init, ...TEMPLATE.containers]
  assert.equal([cpuOf({ containers }), memoryOf({ containers })], [1_000, null])
})

const TICK_MS = 5_000
const DOWN_AFTER_MS = 300_000

/** The counts over time, for the whole load of each tick in thousandths of a core. */
const run = (loads: readonly number[], first = 3): readonly number[] => {
  const steady = new SteadyCount(0)
  let count = first
  return loads.map((load, tick) => {
    const desired = desiredCount(LIMITS, TEMPLATE, {
      pods: Array.from({ length: count }, () => use(load / count)),
      query: null,
    })
    const times = { nowMs: (tick + 1) * TICK_MS, downAfterMs: DOWN_AFTER_MS }
    count = (desired && steady.next(count, desired, times)?.count) ?? count
    return count
  })
}

test('a load that triples is met at once, and given back after the pause', () => {
  const counts = run([...Array(20).fill(1_500), ...Array(20).fill(4_500), ...Array(100).fill(1_500)])
  assert.is(counts[19], 3)
  assert.is(counts[20], 9)
  const given = counts.findIndex((count, tick) => tick > 20 && count < 9)
  assert.ok((given - 40) * TICK_MS >= DOWN_AFTER_MS - TICK_MS, `given back in tick ${given}`)
  assert.is(counts.at(-1), 3)
})

test('pods that an update starts beside others do not raise the count', () => {
  const steady = new SteadyCount(0)
  const next = (ready: number, load: number, nowMs: number) => {
    const pods = Array.from({ length: ready }, () => use(load / ready))
    const desired = desiredCount(LIMITS, TEMPLATE, { pods, query: null })!
    return steady.next(10, desired, { nowMs, downAfterMs: DOWN_AFTER_MS })
  }
  assert.is(next(11, 5_000, TICK_MS), null, 'ten are still enough')
  assert.equal(next(11, 6_600, 2 * TICK_MS), {
    count: 14,
    reason: 'CPU usage is 60 %, target 50 %',
  })
})

test('a workload that was scaled to none stays so, whatever is measured', () => {
  const limits = { min: 1, max: 9, query: { url: 'http://p', query: 'q', value: 5 } }
  const desired = desiredCount(limits, TEMPLATE, { pods: [], query: 20 })!
  assert.is(new SteadyCount(0).next(0, desired, { nowMs: TICK_MS, downAfterMs: DOWN_AFTER_MS }), null)
})

test('a noisy load does not make the count flap', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const dice = prng(seed)
    // An hour of load between 60 % and 140 % of its average.
    const counts = run(Array.from({ length: 720 }, () => 3_000 * (0.6 + 0.8 * dice.random())))
    const changes = counts.filter((count, tick) => tick > 0 && count !== counts[tick - 1]).length
    const settled = counts.slice(60)
    assert.ok(changes <= 8, `seed ${seed}: ${changes} changes within an hour`)
    assert.ok(
      Math.max(...settled) - Math.min(...settled) <= 2,
      `seed ${seed}: ${Math.min(...settled)} to ${Math.max(...settled)} pods`,
    )
  }
})

test.run()
