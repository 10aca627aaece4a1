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
/** A template whose pod reserves one CPU. */
const TEMPLATE = {
  ...spec('web').pod,
  containers: [{ ...container!, resources: { cpuMillis: 1_000, memoryBytes: 0 } }],
}
const use = (cpuMillis: number | null): PodUse => ({ cpuMillis, memoryBytes: null, connections: null })
const countFor = (uses: readonly (number | null)[], limits = LIMITS) =>
  desiredCount(limits, TEMPLATE, { pods: uses.map(use), query: null })?.count ?? null

test("the count follows the pods' usage, within min and max", () => {
  assert.is(countFor([500, 500, 500]), 3, 'usage is on target')
  assert.is(countFor([540, 530, 520]), 3, 'a deviation within the tolerance changes nothing')
  assert.is(countFor([1_500, 1_500, 1_500]), 9)
  assert.is(countFor([100, 100, 100, 100]), 2, 'the count does not fall below min')
  assert.is(countFor([9_000, 9_000, 9_000]), 20, 'the count does not exceed max')
  assert.is(countFor([1_000, null]), 4, 'a pod without metrics counts as average')
  assert.is(countFor([null, null]), null, 'no pod has metrics')
})

test('a count outside the limits is clamped, even without metrics', () => {
  assert.equal(
    [0, 1, 2, 20, 30].map(count => countWithin(LIMITS, count)?.count ?? null),
    [null, 2, null, null, 20],
    'a workload that was scaled to zero stays at zero',
  )
})

test('with several metrics, the highest desired count wins', () => {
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

test('a load that is an exact multiple of the target is not rounded up', () => {
  const limits = { min: 1, max: 100, query: { url: 'http://p', query: 'q', value: 1 } }
  const pods = Array.from({ length: 7 }, () => use(null))
  assert.is(desiredCount(limits, TEMPLATE, { pods, query: 29 })?.count, 29)
})

test('reservations of init containers do not count towards utilisation', () => {
  const reserved = { cpuMillis: 3_000, memoryBytes: 4_096 }
  const init = { ...container!, name: 'prepare', role: 'init', resources: reserved } as const
  const containers = [init, ...TEMPLATE.containers]
  assert.equal([cpuOf({ containers }), memoryOf({ containers })], [1_000, null])
})

const TICK_MS = 5_000
const DOWN_AFTER_MS = 300_000

/** Returns the count after each tick, given the total load of each tick in CPU millis. */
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

test('a tripled load scales up at once, and scales down only after the stabilisation window', () => {
  const counts = run([...Array(20).fill(1_500), ...Array(20).fill(4_500), ...Array(100).fill(1_500)])
  assert.is(counts[19], 3)
  assert.is(counts[20], 9)
  const scaleDownTick = counts.findIndex((count, tick) => tick > 20 && count < 9)
  assert.ok((scaleDownTick - 40) * TICK_MS >= DOWN_AFTER_MS - TICK_MS, `scaled down in tick ${scaleDownTick}`)
  assert.is(counts.at(-1), 3)
})

test('surge pods of an update do not raise the count', () => {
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

test('a workload that was scaled to zero stays at zero, whatever its metrics', () => {
  const limits = { min: 1, max: 9, query: { url: 'http://p', query: 'q', value: 5 } }
  const desired = desiredCount(limits, TEMPLATE, { pods: [], query: 20 })!
  assert.is(new SteadyCount(0).next(0, desired, { nowMs: TICK_MS, downAfterMs: DOWN_AFTER_MS }), null)
})

test('a noisy load does not make the count flap', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const rng = prng(seed)
    // An hour of load between 60 % and 140 % of its average.
    const counts = run(Array.from({ length: 720 }, () => 3_000 * (0.6 + 0.8 * rng.random())))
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
