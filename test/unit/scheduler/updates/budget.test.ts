/** Disruption budgets: voluntary stops never make more pods unavailable than a workload allows. */
import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  desiredSlots,
  explain,
  FINISH_MS_MAX,
  findDrainBlocker,
  isReady,
  nextDueMs,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { type Action, actions, NAMES, specs, startCluster } from '../arbitrary.ts'
import { container, id, World } from '../fixtures.ts'

const stopFirst = { parallelism: 3, order: 'stop-first' } as const
const onePerNode = { strategy: 'spread', constraints: [], spread: [], maxPerNode: 1 } as const

const readyCount = (world: World, name = 'web'): number =>
  new Set(world.running(name).flatMap(pod => (isReady(pod) && isUp(world, pod.node) ? [pod.slot] : []))).size

const isUp = ({ state }: World, node: string): boolean =>
  [...state.nodes.values()].some(one => one.id === node && one.state === 'alive')

/** Runs for two minutes, and returns the lowest number of ready slots. */
const leastReady = (world: World): number => {
  let least = Number.POSITIVE_INFINITY
  for (let round = 0; round < 240; round++) {
    world.step()
    least = Math.min(least, readyCount(world))
    world.obey()
    world.wait(500)
  }
  return least
}

const reasonsOf = (world: World): readonly string[] =>
  world.state.workloads.get('web')!.pending.map(({ reason }) => reason)

test('an update respects maxUnavailable, whatever its parallelism', () => {
  const facts: Partial<WorkloadSpec> = { count: 4, update: stopFirst, maxUnavailable: 1 }
  const world = new World().init('ash', 'birch').apply(facts).settle().apply(facts, { image: 'new' })
  assert.is(leastReady(world), 3)
  assert.ok(world.running().every(({ generation }) => generation === 2))
  assert.equal(reasonsOf(world), [])
  const half = { ...facts, maxUnavailablePercent: 50 }
  assert.is(leastReady(world.apply(half, { image: 'newest' })), 2)
})

test('a pod that is lost with its node counts against the budget', () => {
  const update = { ...stopFirst, progressDeadlineMs: null }
  const facts: Partial<WorkloadSpec> = { count: 3, update, maxUnavailable: 1, place: onePerNode }
  const world = new World().init('ash', 'birch', 'cedar').apply(facts).settle()
  world.verdict('ash', 'dead').settle().apply(facts, { image: 'new' }).settle()
  assert.is(readyCount(world), 2)
  assert.match(reasonsOf(world)[1]!, /^it waits, because only 1 pod of web may be unavailable at a time/)
  world.verdict('ash', 'alive')
  assert.is(leastReady(world), 2)
  assert.ok(world.running().every(({ generation }) => generation === 2))
})

test('without a budget, an update proceeds even while a slot is unschedulable', () => {
  const world = new World().init('ash', 'birch').apply({ place: onePerNode }).settle()
  world.apply({ place: onePerNode }, { image: 'new' })
  assert.is(leastReady(world), 1)
  assert.ok(world.running().every(({ generation }) => generation === 2))
})

test('a pod that is not ready may always be stopped', () => {
  const facts: Partial<WorkloadSpec> = { count: 2, maxUnavailable: 0, place: onePerNode }
  const world = new World().init('ash', 'birch').apply(facts).settle()
  world.report(world.slot('web.2'), { health: 'unhealthy' }).apply(facts, { image: 'new' })
  assert.equal(
    world.step()!.changes.flatMap(change => (change.type === 'stop' ? [change.pod] : [])),
    [world.slot('web.2').id],
  )
})

test('with a budget of 0, a pod stops only after its replacement is ready', () => {
  const facts: Partial<WorkloadSpec> = { update: stopFirst, maxUnavailable: 0 }
  const world = new World().init('ash', 'birch').apply(facts).settle()
  assert.is(leastReady(world.apply(facts, { image: 'new' })), 3)
  assert.ok(world.running().every(({ generation }) => generation === 2))
  assert.is(leastReady(world.ok({ type: 'node/Drain', id: id('ash') })), 3)
  assert.is(world.spread().ash, 0)
})

test('a drain waits when the budget is 0, and gives the reason', () => {
  const facts: Partial<WorkloadSpec> = { count: 2, maxUnavailable: 0, place: onePerNode }
  const world = new World().init('ash', 'birch').apply(facts).settle()
  assert.is(leastReady(world.ok({ type: 'node/Drain', id: id('ash') })), 2)
  assert.match(
    reasonsOf(world)[0]!,
    /^no node fits: .+; it waits, because no pod of web may be unavailable at a time \(maxUnavailable\)$/,
  )
  const { slot } = world.state.workloads.get('web')!.pending[0]!
  const sentences = explain(world.state, `web.${slot}`, world.nowMs)!.sentences.join(' ')
  assert.match(
    sentences,
    /web\.\d is to be replaced, but not yet: no node fits: .+ no pod of web may be unavailable/,
  )
  assert.is(leastReady(world.join('cedar')), 2)
  assert.equal(world.spread(), { ash: 0, birch: 1, cedar: 1 })
})

test('stops that users request ignore the budget', () => {
  const world = new World().init('ash', 'birch').apply({ count: 4, maxUnavailable: 0 }).settle()
  world.ok({ type: 'workload/Scale', name: 'web', count: 2 }).settle()
  assert.is(world.running().length, 2)
  world.ok({ type: 'pod/Remove', id: world.running()[0]!.id })
  assert.is(readyCount(world), 1)
  world.settle().ok({ type: 'workload/Stop', name: 'web' }).settle()
  assert.is(world.live().length, 0)
})

test('a drain stops overdue batch pods all at once, unless the batch has a budget', () => {
  const batch = { name: 'web', kind: 'batch', count: 4 } as const
  const free = new World().init('ash', 'birch').apply(batch).settle()
  free.ok({ type: 'node/Drain', id: id('ash') }).step()
  free.wait(FINISH_MS_MAX)
  free.step()
  assert.is(free.running().length, 2)
  const kept = new World()
    .init('ash', 'birch')
    .apply({ ...batch, maxUnavailable: 1 })
    .settle()
  kept.ok({ type: 'node/Drain', id: id('ash') }).step()
  kept.wait(FINISH_MS_MAX)
  assert.is(leastReady(kept), 3)
  assert.equal(kept.spread(), { ash: 0, birch: 4 })
})

test('a node is not drainable if a pod must stop first and its budget forbids that', () => {
  const world = new World()
    .init('ash', 'birch')
    .apply({ kind: 'batch', count: 2, maxUnavailable: 0 })
    .settle()
  assert.match(
    findDrainBlocker(world.state, id('ash'), world.nowMs) ?? '',
    /no pod of web may be unavailable/,
  )
})

const budgets: fc.Arbitrary<Partial<WorkloadSpec>> = fc.constantFrom<Partial<WorkloadSpec>>(
  {},
  { maxUnavailable: 0 },
  { maxUnavailable: 1 },
  { maxUnavailable: 2 },
  { maxUnavailablePercent: 40 },
)

const budgeted: fc.Arbitrary<Action> = fc.tuple(specs, budgets).map(([one, budget]) => {
  const name = `apply ${JSON.stringify({ ...one, ...budget })}`
  const run = (w: World): void =>
    void w.do({ type: 'workload/Apply', spec: { ...one, ...budget }, checkIndex: null })
  return { name, run, toString: () => name }
})

/** Returns how many pods may be unavailable. Null if the workload has no budget or is not a service. */
const maxOf = ({ kind, count, maxUnavailable, maxUnavailablePercent }: WorkloadSpec): number | null => {
  if (kind !== 'service') return null
  return maxUnavailablePercent === undefined
    ? (maxUnavailable ?? null)
    : Math.ceil((count * maxUnavailablePercent) / 100)
}

const unavailableCount = (world: World, name: string): number => {
  const workload = world.state.workloads.get(name)
  if (workload === undefined || workload.stopped) return 0
  const ready = world.running(name).filter(pod => isReady(pod) && isUp(world, pod.node))
  return desiredSlots(workload).filter(slot => !ready.some(pod => pod.slot === slot)).length
}

/** Counts the pods that the last plan preempted. */
const preemptedCount = (world: World, name: string): number =>
  world.live(name).filter(pod => pod.gaveWayTo !== undefined && pod.modifiedIndex === world.state.index)
    .length

test('no plan exceeds a disruption budget, and all updates eventually complete', () => {
  const runs = fc.array(fc.oneof({ weight: 2, arbitrary: budgeted }, { weight: 7, arbitrary: actions }), {
    minLength: 20,
    maxLength: 80,
  })
  fc.assert(
    fc.property(runs, list => {
      const world = startCluster(new World())
      const plan = (): boolean => {
        const before = [...world.state.workloads.values()].map(({ spec }) => ({
          spec,
          count: unavailableCount(world, spec.name),
        }))
        const isPlanned = world.step() !== null
        for (const { spec, count } of before) {
          const max = maxOf(spec)
          // A budget does not protect a pod from preemption if no other victim exists.
          const after = unavailableCount(world, spec.name) - preemptedCount(world, spec.name)
          assert.ok(
            max === null || after <= Math.max(count, max),
            `${after} pods of ${spec.name} are unavailable`,
          )
        }
        return isPlanned
      }
      for (const { name, run } of list)
        if (name === 'plan') plan()
        else run(world)
      for (const name of NAMES) {
        world.do({ type: 'node/Verdict', id: id(name), state: 'alive', reason: 'test' })
        world.do({ type: 'node/Activate', id: id(name) })
      }
      for (const { spec } of [...world.state.workloads.values()]) {
        const { maxUnavailable: _max, maxUnavailablePercent: _share, ...rest } = spec
        const pod = { labels: {}, containers: [container({ image: 'last' })] }
        const fitting = { place: { ...spec.place, constraints: [], maxPerNode: null }, pod }
        // Pods of a batch never overlap, so a budget of 0 would block their update forever.
        const last = spec.kind === 'batch' ? { ...rest, ...fitting } : { ...spec, ...fitting }
        world.ok({ type: 'workload/Apply', spec: last, checkIndex: null })
      }
      for (let round = 0; round < 500; round++) {
        const isPlanned = plan()
        if (world.obey() || isPlanned) continue
        const dueMs = nextDueMs(world.state, world.nowMs)
        if (dueMs === null) break
        world.nowMs = Math.max(dueMs, world.nowMs + 1)
      }
      for (const { spec, generation, pending } of world.state.workloads.values()) {
        assert.equal(pending, [])
        for (const pod of world.live(spec.name)) assert.is(pod.generation, generation)
      }
    }),
    { numRuns: 80, seed: 5 },
  )
})

test.run()
