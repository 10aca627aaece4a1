/** Failover of workloads between regions, and the standby capacity that is reserved for it. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { explain } from '../../../../scheduler/index.ts'
import { spec, World } from '../fixtures.ts'

const GIB = 2 ** 30
const PLACE = { strategy: 'spread', constraints: [], spread: [], maxPerNode: null } as const
/** Two pods of this size fill a node. */
const LARGE = { resources: { cpuMillis: 2_000, memoryBytes: GIB } }

/** Two nodes in each of two regions. */
const twoRegions = (): World => {
  const world = new World().init()
  for (const name of ['eu1', 'eu2']) world.join(name, { labels: { region: 'eu' } })
  for (const name of ['us1', 'us2']) world.join(name, { labels: { region: 'us' } })
  return world
}

const regionsOf = (world: World, workload = 'web'): Record<string, number> => {
  const counts: Record<string, number> = {}
  for (const [name, count] of Object.entries(world.spread(workload)))
    if (count > 0) counts[name.slice(0, 2)] = (counts[name.slice(0, 2)] ?? 0) + count
  return counts
}

const lose = (world: World, region: string): World => {
  for (const number of [1, 2]) world.verdict(`${region}${number}`, 'dead')
  return world.settle()
}

const LIVES_IN_EU = { ...PLACE, regions: ['eu', 'us'] }

test('pods run in the first region, fail over to the next when it is lost, and fail back', () => {
  const world = twoRegions().apply({ place: LIVES_IN_EU, count: 3 }).settle()
  assert.equal(regionsOf(world), { eu: 3 })
  lose(world, 'eu')
  assert.equal(regionsOf(world), { us: 3 })
  for (const name of ['eu1', 'eu2']) world.verdict(name, 'alive')
  world.settle()
  assert.equal(regionsOf(world), { eu: 3 })
})

test('pods fail back under every strategy, but not with rebalance off', () => {
  for (const [place, at] of [
    [{ ...LIVES_IN_EU, strategy: 'binpack' }, { eu: 3 }],
    [{ ...LIVES_IN_EU, strategy: 'random' }, { eu: 3 }],
    [{ ...LIVES_IN_EU, rebalance: false }, { us: 3 }],
  ] as const) {
    const world = twoRegions().apply({ place, count: 3 }).settle()
    lose(world, 'eu')
    for (const name of ['eu1', 'eu2']) world.verdict(name, 'alive')
    world.settle()
    assert.equal(regionsOf(world), at, JSON.stringify(place))
  }
})

test('pods spill over to the next region when theirs is full', () => {
  const world = twoRegions().apply({ place: LIVES_IN_EU, count: 5 }, LARGE).settle()
  assert.equal(regionsOf(world), { eu: 4, us: 1 })
})

test('an unlisted region gets no pods', () => {
  const world = twoRegions()
    .apply({ place: { ...PLACE, regions: ['eu'] }, count: 2 })
    .settle()
  lose(world, 'eu')
  assert.equal(regionsOf(world), {})
  const [pending] = world.state.workloads.get('web')!.pending
  assert.match(pending!.reason, /3 nodes are not in region eu/)
})

test('standby capacity stays free, even when new services need it', () => {
  const world = twoRegions()
    .apply({ place: { ...LIVES_IN_EU, standbyPercent: 50 }, count: 4 }, LARGE)
    .settle()
    .apply({ name: 'other', place: { ...PLACE, regions: ['us'] }, count: 4 }, LARGE)
    .settle()
  assert.equal(regionsOf(world, 'other'), { us: 2 })
  const [pending] = world.state.workloads.get('other')!.pending
  assert.match(pending!.reason, /standby (capacity )?for other regions/)
  lose(world, 'eu')
  assert.equal(regionsOf(world), { us: 2 })
  assert.equal(regionsOf(world, 'other'), { us: 2 })
})

test('explain shows where standby capacity is reserved, and when it is insufficient', () => {
  const place = { ...LIVES_IN_EU, standbyPercent: 50 }
  const world = twoRegions().apply({ place, count: 4 }, LARGE).settle()
  const sentences = (): string => explain(world.state, 'web', world.nowMs)!.sentences.join(' ')
  assert.match(sentences(), /Standby capacity for 2 pods on us\d is reserved in case region eu is lost\./)
  world.apply({ place: { ...place, standbyPercent: 100 }, count: 9 }, LARGE).settle()
  assert.match(sentences(), /but it needs enough for \d pods: add nodes there/)
})

test('a lower-priority batch uses standby capacity, and is preempted on failover', () => {
  const world = twoRegions()
    .apply({ place: { ...LIVES_IN_EU, standbyPercent: 50 }, count: 4 }, LARGE)
    .settle()
    .apply(
      { name: 'batch', kind: 'batch', priority: -1, place: { ...PLACE, regions: ['us'] }, count: 4 },
      LARGE,
    )
    .settle()
  assert.equal(regionsOf(world, 'batch'), { us: 4 })
  lose(world, 'eu')
  assert.equal(regionsOf(world), { us: 4 })
  assert.equal(regionsOf(world, 'batch'), {})
})

/**
 * Returns the grace period of each pod that is preempted after the loss of eu. Undefined means the pod's own grace
 * period.
 */
const gracesAfterLoss = (standby: object, pod: object = {}): readonly (number | undefined)[] => {
  const batch = spec({ name: 'batch', kind: 'batch', priority: -1, count: 4 }, LARGE)
  const world = twoRegions()
    .apply({ place: { ...LIVES_IN_EU, ...standby }, count: 1 }, LARGE)
    .settle()
    .apply({ ...batch, place: { ...PLACE, regions: ['us'] }, pod: { ...batch.pod, ...pod } })
    .settle()
  return lose(world, 'eu')
    .pods('batch')
    .filter(({ gaveWayTo }) => gaveWayTo !== undefined)
    .map(({ stopGraceMs }) => stopGraceMs)
}

test('a pod preempted from standby capacity has a grace period of two seconds, or its own if shorter', () => {
  assert.equal(gracesAfterLoss({ standbyPercent: 100 }), [2_000])
  assert.equal(gracesAfterLoss({ standbyPercent: 100 }, { stopGraceMs: 60_000 }), [2_000])
  assert.equal(gracesAfterLoss({ standbyPercent: 100 }, { stopGraceMs: 500 }), [500])
})

test('a pod preempted by a workload without standby capacity keeps its own grace period', () => {
  assert.equal(gracesAfterLoss({}), [undefined])
})

test('a run-once batch cannot be preempted, so it gets no standby capacity', () => {
  const restart = { policy: 'never', backoffMs: 1_000, backoffMsMax: 30_000, attemptsMax: 0 } as const
  const world = twoRegions()
    .apply({ place: { ...LIVES_IN_EU, standbyPercent: 50 }, count: 4 }, LARGE)
    .settle()
    .apply(
      { name: 'batch', kind: 'batch', priority: -1, restart, place: { ...PLACE, regions: ['us'] }, count: 4 },
      LARGE,
    )
    .settle()
  assert.equal(regionsOf(world, 'batch'), { us: 2 })
})

test.run()
