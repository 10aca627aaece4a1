/** Workloads that live in one region and may go to another, and the room that is kept for them there. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { explain } from '../../../../scheduler/index.ts'
import { spec, World } from '../fixtures.ts'

const GIB = 2 ** 30
const PLACE = { strategy: 'spread', constraints: [], spread: [], maxPerNode: null } as const
/** Two of its pods fill a node. */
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

test('pods live in the first region, go to the next one when it is lost, and return', () => {
  const world = twoRegions().apply({ place: LIVES_IN_EU, count: 3 }).settle()
  assert.equal(regionsOf(world), { eu: 3 })
  lose(world, 'eu')
  assert.equal(regionsOf(world), { us: 3 })
  for (const name of ['eu1', 'eu2']) world.verdict(name, 'alive')
  world.settle()
  assert.equal(regionsOf(world), { eu: 3 })
})

test('pods of any strategy return, and without rebalance none does', () => {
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

test('pods that find no room in their region go to the next one', () => {
  const world = twoRegions().apply({ place: LIVES_IN_EU, count: 5 }, LARGE).settle()
  assert.equal(regionsOf(world), { eu: 4, us: 1 })
})

test('a region that is not named gets no pod', () => {
  const world = twoRegions()
    .apply({ place: { ...PLACE, regions: ['eu'] }, count: 2 })
    .settle()
  lose(world, 'eu')
  assert.equal(regionsOf(world), {})
  const [pending] = world.state.workloads.get('web')!.pending
  assert.match(pending!.reason, /3 nodes are not in region eu/)
})

test('room for half of the pods stays free elsewhere, also for new services', () => {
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

test('explain tells where the room is, and when there is too little', () => {
  const place = { ...LIVES_IN_EU, standbyPercent: 50 }
  const world = twoRegions().apply({ place, count: 4 }, LARGE).settle()
  const sentences = (): string => explain(world.state, 'web', world.nowMs)!.sentences.join(' ')
  assert.match(sentences(), /Standby capacity for 2 pods on us\d is reserved in case region eu is lost\./)
  world.apply({ place: { ...place, standbyPercent: 100 }, count: 9 }, LARGE).settle()
  assert.match(sentences(), /but it needs enough for \d pods: add nodes there/)
})

test('a batch of lower priority uses the room, and gives it back', () => {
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

/** The times to end of the pods that gave way after the loss of eu; undefined: their own. */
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

test('a pod in stand-by room has two seconds to end, unless its own time is shorter', () => {
  assert.equal(gracesAfterLoss({ standbyPercent: 100 }), [2_000])
  assert.equal(gracesAfterLoss({ standbyPercent: 100 }, { stopGraceMs: 60_000 }), [2_000])
  assert.equal(gracesAfterLoss({ standbyPercent: 100 }, { stopGraceMs: 500 }), [500])
})

test('a pod that gives way to a workload without stand-by room has its own time to end', () => {
  assert.equal(gracesAfterLoss({}), [undefined])
})

test('a batch that must not run twice never gives way, so it gets no such room', () => {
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
