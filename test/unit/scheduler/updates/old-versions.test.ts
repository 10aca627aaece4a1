/** While an update is halted, a slot that loses its old pod gets a replacement of the same version. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type ContainerSpec,
  type Rollout,
  type RolloutAction,
  revisionOf,
  servicesOf,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { id, spec, World } from '../fixtures.ts'

type Policy = Partial<WorkloadSpec['update']>

const web = (world: World, name = 'web') => world.state.workloads.get(name)!
const rollout = (world: World): Rollout => web(world).rollout!
const steer = (action: RolloutAction) => ({ type: 'workload/Rollout', name: 'web', action }) as const
const port = { ports: [{ name: 'http', container: 80, host: null, protocol: 'tcp' }] } as const

/** The image of each slot's pods: `old new old`, and `old+new` where both run. */
const versions = (world: World, name = 'web'): string => {
  const bySlot = Map.groupBy(
    world.running(name).toSorted((a, b) => a.slot - b.slot || a.generation - b.generation),
    ({ slot }) => slot,
  )
  return [...bySlot.values()]
    .map(pods =>
      pods
        .map(({ generation }) => revisionOf(web(world, name), generation)!.pod.containers[0]!.image)
        .join('+'),
    )
    .join(' ')
}

const change = (world: World, image: string, facts: Policy = {}, one: Partial<ContainerSpec> = {}): World =>
  world.apply({ count: 4, update: { ...spec().update, ...facts } }, { ...port, image, ...one })

const running = (facts: Policy = {}): World =>
  change(new World().init('ash', 'birch', 'cedar'), 'old', facts).settle()

/** Ways to halt an update. Each leaves the new version in at most one slot, and the old version in all others. */
const HALTED: Readonly<Record<string, () => World>> = {
  'is paused': () => change(running().ok(steer('pause')), 'new').settle(),
  'waits after its canary': () => change(running({ canary: 1 }), 'new', { canary: 1 }).settle(),
  'has failed': () => {
    const world = change(running({ onFailure: 'pause' }), 'new', { onFailure: 'pause' })
    while (rollout(world).state === 'running') {
      world.step()
      world.obey()
      const bad = world.running().find(({ generation }) => generation === 2)
      if (bad) world.report(bad, { health: 'unhealthy', failures: 9 })
    }
    return world.settle()
  },
  'leaves out slots up to its partition': () =>
    change(running({ partition: 3 }), 'new', { partition: 3 }).settle(),
}

for (const [state, begin] of Object.entries(HALTED)) {
  test(`an update that ${state} does not spread when nodes die or are drained`, () => {
    const world = begin()
    const before = versions(world)
    assert.match(before, 'old')
    for (const name of ['ash', 'birch', 'cedar']) {
      world.verdict(name, 'dead').settle()
      assert.is(versions(world), before, `after the loss of ${name}`)
      const others = Object.entries(world.spread()).filter(([other]) => other !== name)
      assert.equal(
        others.map(([, count]) => count),
        [2, 2],
        'pods that keep their version count for the spread',
      )
      world.verdict(name, 'alive').settle()
      world.ok({ type: 'node/Drain', id: id(name) }).settle()
      assert.is(versions(world), before, `after the drain of ${name}`)
      assert.is(world.spread()[name], 0, 'the drain completes')
      world.ok({ type: 'node/Activate', id: id(name) }).settle()
    }
  })
}

test('a resumed update reaches pods that were recreated with the old version', () => {
  for (const [state, action] of [
    ['is paused', 'resume'],
    ['waits after its canary', 'promote'],
  ] as const) {
    const world = HALTED[state]!().verdict('ash', 'dead').settle().ok(steer(action)).settle()
    assert.equal([versions(world), rollout(world).state], ['new new new new', 'done'])
    assert.equal(web(world).past, [], 'no template is kept without a pod')
  }
})

test('an aborted update keeps pods that were recreated with the old version', () => {
  const world = HALTED['waits after its canary']!().verdict('ash', 'dead').settle()
  const before = world.running().filter(({ generation }) => generation === 1)
  world.ok(steer('abort')).settle()
  assert.equal([versions(world), rollout(world).state], ['old old old old', 'done'])
  for (const { id: pod } of before) assert.is(world.state.pods.get(pod)!.desired, 'running')
})

test('slots added while an update is halted get the last version that became available', () => {
  for (const [state, begin] of Object.entries(HALTED)) {
    if (state.includes('partition')) continue
    const world = begin()
    const before = versions(world)
    world.ok({ type: 'workload/Scale', name: 'web', count: 6 }).settle()
    assert.is(versions(world), `${before} old old`, state)
  }
})

test('a slot keeps its version when all nodes are lost, and when the workload is renamed meanwhile', () => {
  const world = HALTED['waits after its canary']!()
  for (const name of ['ash', 'birch', 'cedar']) world.verdict(name, 'dead')
  world.settle()
  assert.equal([versions(world), web(world).past], ['', []])
  world.ok({ type: 'workload/Rename', name: 'web', to: 'shop' })
  for (const name of ['ash', 'birch', 'cedar']) world.verdict(name, 'alive')
  assert.is(versions(world.settle(), 'shop'), 'new old old old')
})

test('with several older versions, each slot keeps its own', () => {
  const world = HALTED['has failed']!()
  change(world.ok(steer('pause')), 'newer').settle()
  assert.is(versions(world), 'new old old old')
  for (const name of ['ash', 'birch']) world.verdict(name, 'dead').settle()
  assert.is(versions(world), 'new old old old')
  world.ok({ type: 'workload/Scale', name: 'web', count: 5 }).settle()
  assert.is(versions(world), 'new old old old old', 'a failed version gets no new slot')
})

test("a pod recreated with an older version has that version's resources, ports and volumes", () => {
  const small = {
    resources: { cpuMillis: 100, memoryBytes: 2 ** 20 },
    ports: [{ name: 'http', container: 80, host: 8_080, protocol: 'tcp' }],
    mounts: [{ path: '/data', source: { volume: 'data', perSlot: true } }],
  } as const
  const huge = { resources: { cpuMillis: 1e6, memoryBytes: 2 ** 20 }, ports: [], mounts: [] }
  const world = new World().init('ash', 'birch').apply({ count: 1 }, small).settle()
  world.ok(steer('pause')).apply({ count: 1 }, huge).settle()
  world.ok({ type: 'pod/Remove', id: world.slot('web.1').id }).settle()
  const { generation, resources, ports, volumes } = world.slot('web.1')
  assert.equal(
    { generation, resources, host: ports[0]?.host, volumes },
    { generation: 1, resources: small.resources, host: 8_080, volumes: ['data-web.1'] },
  )
})

test('while a blue-green update waits, lost old pods are recreated beside the new ones', () => {
  for (let seed = 1; seed <= 10; seed++) {
    const world = change(running({ blueGreen: true }), 'new', { blueGreen: true }).settle()
    // The seed determines where the pods of a slot are placed, and so which pods must leave a node.
    world.seed = seed
    const serving = (): number[] =>
      servicesOf(world.state)
        .find(({ name }) => name === 'web')!
        .members.map(({ pod }) => world.state.pods.get(pod)!.generation)
    world.verdict('ash', 'dead').settle()
    assert.equal(serving(), [1, 1, 1, 1])
    world.ok({ type: 'node/Drain', id: id('birch') }).settle()
    assert.equal([serving(), world.spread().birch], [[1, 1, 1, 1], 0])
    world.ok(steer('promote')).settle()
    assert.equal([versions(world), rollout(world).state], ['new new new new', 'done'])
  }
})

test.run()
