/** The leader's resource offers to frameworks, alongside the pods of ordinary workloads. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type Offer, OfferBook, type OfferEvent, type PodId, plan } from '../../../../scheduler/index.ts'
import { NodeTable } from '../../../../scheduler/place/rows/node-table.ts'
import { id, spec, World } from '../fixtures.ts'

const GIB = 1024 ** 3

const startLeader = (nodes = ['ash']) => {
  const world = new World().init(...(nodes as [string]))
  const book = new OfferBook()
  const events = new Map<string, OfferEvent[]>()
  let podCount = 0
  book.open('lead', () => undefined)
  const step = () => {
    const { state, nowMs } = world
    const offered = book.renew({ state, nodes: new NodeTable(state), nowMs, seed: 1 })
    const next = plan(state, {
      nowMs,
      seed: 1,
      podId: () => `q${++podCount}` as PodId,
      leadsSinceMs: 0,
      offered,
    })
    if (next !== null) world.ok({ type: 'plan/Apply', plan: next })
    return next
  }
  const seek = (framework: string, roles = ['*']) => {
    const own: OfferEvent[] = []
    events.set(framework, own)
    return book.seek(framework, { roles, suppressed: [], listener: event => own.push(event) })
  }
  const offersOf = (framework: string): readonly Offer[] =>
    events.get(framework)!.flatMap(event => (event.type === 'offers' ? event.offers : []))
  const wait = (ms: number) => {
    world.nowMs += ms
    while (step() !== null);
  }
  const applyWeb = (count: number, cpuMillis: number) =>
    world.apply({ name: 'web', count }, { resources: { cpuMillis, memoryBytes: GIB / 8 } })
  const runningOf = (name: string): number => world.state.podsByWorkload.get(name)?.size ?? 0
  return { world, book, events, step, seek, offersOf, wait, ofWeb: applyWeb, runningOf }
}

test('a framework is offered the free resources, and no workload gets them while the offer is open', () => {
  const { seek, wait, offersOf, ofWeb: applyWeb, runningOf, world } = startLeader()
  const { capacity } = [...world.state.nodes.values()][0]!
  seek('f1')
  wait(10)
  const [offer] = offersOf('f1')
  assert.equal(offer?.resources, capacity)
  applyWeb(1, 1_000)
  wait(10)
  assert.is(runningOf('web'), 0, 'the capacity is held by the offer')
})

test('an unused offer is rescinded when pods are waiting', () => {
  const { seek, wait, events, ofWeb: applyWeb, runningOf } = startLeader()
  seek('f1')
  wait(10)
  applyWeb(1, 1_000)
  wait(10)
  wait(3_000)
  assert.ok(events.get('f1')!.some(({ type }) => type === 'rescind'))
  assert.is(runningOf('web'), 1)
})

test('declined resources are free for pods, and are offered again when the filter expires', () => {
  const { seek, wait, offersOf, ofWeb: applyWeb, runningOf, book, world } = startLeader()
  seek('f1')
  wait(10)
  const taken = book.take('f1', [offersOf('f1')[0]!.id])!
  assert.is(book.take('f1', [offersOf('f1')[0]!.id]), null, 'an offer can be used only once')
  book.refuse(taken, world.nowMs + 5_000)
  applyWeb(1, 1_000)
  wait(10)
  assert.is(runningOf('web'), 1)
  assert.is(offersOf('f1').length, 1)
  wait(5_000)
  assert.is(offersOf('f1').length, 2)
})

test('a framework that declined part of a node is offered a larger part when one is free', () => {
  const { seek, wait, offersOf, book, world } = startLeader()
  seek('f1')
  wait(10)
  const [offer] = book.take('f1', [offersOf('f1')[0]!.id])!
  const before = offersOf('f1').length
  const left = { cpuMillis: 100, memoryBytes: 2 ** 27 }
  book.refuse([{ ...offer!, resources: left }], world.nowMs + 5_000)
  wait(10)
  assert.is(offersOf('f1').length, before + 1)
})

test('the tasks of an accepted offer get its resources, even while older pods are pending', () => {
  const { seek, wait, offersOf, ofWeb: applyWeb, runningOf, book, world } = startLeader()
  const { capacity } = [...world.state.nodes.values()][0]!
  seek('f1')
  wait(10)
  applyWeb(8, capacity.cpuMillis / 2)
  wait(10)
  const [offer] = book.take('f1', [offersOf('f1')[0]!.id])!
  const onLaunched = book.accept(offer!, offer!.resources)
  wait(10)
  assert.is(runningOf('web'), 0, 'before the launch is in the log')
  const task = spec({ name: 'f1/task', count: 1 }, { resources: capacity })
  world.ok({ type: 'workload/Apply', spec: task, checkIndex: null })
  onLaunched(['f1/task'])
  wait(10)
  assert.is(runningOf('f1/task'), 1)
  assert.is(runningOf('web'), 0)
})

test('a new leader initially offers a framework no less than its last task needed', () => {
  const { seek, wait, offersOf, world } = startLeader()
  const task = spec(
    { name: 'f1/task', count: 1, kind: 'batch' },
    { resources: { cpuMillis: 3_000, memoryBytes: GIB } },
  )
  world.ok({ type: 'workload/Apply', spec: task, checkIndex: null })
  wait(10)
  seek('f1')
  wait(10)
  assert.is(offersOf('f1').length, 0, 'one core is too little')
  wait(10_000)
  assert.is(offersOf('f1').length, 1, 'the next task may be smaller')
})

test('two frameworks share the nodes', () => {
  const { seek, wait, offersOf } = startLeader(['ash', 'birch', 'cedar', 'elm'])
  seek('f1', ['a'])
  seek('f2', ['b'])
  wait(10)
  const sum = (framework: string): number =>
    offersOf(framework).reduce((total, { resources }) => total + resources.cpuMillis, 0)
  assert.is(sum('f1'), sum('f2'))
})

test('closing the offer book ends the subscriptions of frameworks', () => {
  const { seek, wait, events, book } = startLeader()
  seek('f1')
  wait(10)
  book.close()
  assert.is(events.get('f1')!.at(-1)?.type, 'end')
  assert.not(book.isOpen)
})

test('standby capacity is not offered, and remains available for failover', () => {
  const { world, seek, wait, offersOf } = startLeader()
  for (const region of ['eu', 'us']) world.join(region, { labels: { region } })
  const place = { strategy: 'spread', constraints: [], spread: [], maxPerNode: null } as const
  const lives = { ...place, regions: ['eu', 'us'], standbyPercent: 100 }
  world.apply({ count: 3, place: lives }, { resources: { cpuMillis: 1_000, memoryBytes: GIB } })
  world.settle()
  seek('f1')
  wait(10)
  const [offer] = offersOf('f1').filter(({ node }) => node === id('us'))
  assert.equal(offer?.resources, { cpuMillis: 1_000, memoryBytes: GIB })
  world.verdict('eu', 'dead')
  wait(10)
  assert.equal(
    world.live('web').map(({ node }) => node),
    [id('us'), id('us'), id('us')],
  )
})

test.run()
