/** Renaming a workload changes its name and nothing else. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { restoreState, type State, snapshotOf, type Workload } from '../../../../scheduler/index.ts'
import { World } from '../fixtures.ts'

const rename = (name: string, to: string) => ({ type: 'workload/Rename', name, to }) as const
const row = (world: World, name: string): Workload => world.state.workloads.get(name)!

/** The order in which rows are iterated. */
const orderOf = ({ workloads, pods, podsByWorkload, podsBySlot, podsByNode }: State): unknown => [
  [...workloads.keys()],
  [...pods.keys()],
  new Map([...podsBySlot].map(([name, slots]) => [name, new Map(slots)])),
  ...[podsByWorkload, podsByNode].map(
    index =>
      new Map([...(index as ReadonlyMap<string, ReadonlySet<string>>)].map(([key, ids]) => [key, [...ids]])),
  ),
]

test('a renamed workload keeps its pods, its history and its identity', () => {
  const world = new World().init('ash', 'birch').apply({}, { image: 'one' }).settle()
  world.apply({}, { image: 'two' }).settle()
  const before = row(world, 'web')
  const pods = world.running('web').map(({ id }) => id)
  world.ok(rename('web', 'shop')).settle()
  assert.equal(
    world.running('shop').map(({ id }) => id),
    pods,
    'no pod is replaced',
  )
  assert.is(row(world, 'web'), undefined)
  const { createdIndex, createdAtMs, generation, versions, spec } = row(world, 'shop')
  assert.equal(
    { createdIndex, createdAtMs, generation, versions, spec },
    {
      createdIndex: before.createdIndex,
      createdAtMs: before.createdAtMs,
      generation: before.generation,
      versions: before.versions,
      spec: { ...before.spec, name: 'shop' },
    },
  )
  world.ok({ type: 'workload/Rollback', name: 'shop', version: null }).settle()
  assert.is(row(world, 'shop').spec.name, 'shop', 'a rollback does not restore the old name')
  assert.is(row(world, 'shop').spec.pod.containers[0]!.image, 'one')
  assert.equal(world.eventVerbs('workload/shop').slice(0, 1), ['renamed'])
})

test('the old name is free at once, as docker-compose expects when it replaces a container', () => {
  const world = new World().init('ash').apply({ count: 1 }).settle()
  const [old] = world.running('web')
  world.ok(rename('web', 'old_web')).apply({ count: 1 }).settle()
  world.ok({ type: 'workload/Remove', name: 'old_web' }).settle()
  assert.is(world.running('web').length, 1)
  assert.is.not(world.running('web')[0]!.id, old!.id)
})

test('after a rename, tables have the same order as a restored snapshot', () => {
  const world = new World().init('ash', 'birch')
  for (const name of ['b', 'a', 'c']) world.apply({ name, count: 4 })
  world.settle().ok(rename('b', 'z')).ok(rename('c', '0')).settle()
  assert.equal(orderOf(restoreState(snapshotOf(world.state))), orderOf(world.state))
})

test('a name in use is rejected, even while only the stopping pods of a removed workload use it', () => {
  const world = new World().init('ash').apply().apply({ name: 'shop' }).settle()
  world.refused(rename('nobody', 'other'), 'E_NOT_FOUND')
  world.refused(rename('web', 'a b'), 'E_INVALID')
  world.refused(rename('web', 'shop'), 'E_CONFLICT')
  world.ok({ type: 'workload/Remove', name: 'shop' })
  world.refused(rename('web', 'shop'), 'E_CONFLICT')
  world.settle().ok(rename('web', 'shop'))
})

test('a plan for the old name is stale', () => {
  const world = new World().init('ash').apply()
  const plan = world.nextPlan()!
  world.ok(rename('web', 'shop')).refused({ type: 'plan/Apply', plan }, 'E_STALE_PLAN')
})

test.run()
