/** Pod affinity, anti-affinity and topology spread. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  explain,
  type PlacePolicy,
  type PodAffinity,
  validateSpec,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { constraint, container, id, spec, World } from '../fixtures.ts'

const affinity = (facts: Partial<PodAffinity>): PodAffinity => ({
  selector: 'self',
  topologyKey: 'node.name',
  hard: true,
  weight: 1,
  ...facts,
})

const placed = (...podAffinity: readonly PodAffinity[]): PlacePolicy => ({
  strategy: 'spread',
  constraints: [],
  spread: [],
  maxPerNode: null,
  podAffinity,
})

const near = (name: string): PodAffinity =>
  affinity({ selector: [constraint('pod.workload', '==', name)], atLeast: 1 })

/** Two zones with two nodes each, and the node `ash` without a zone. */
const zones = (): World => {
  const world = new World().init('ash')
  world.join('birch', { labels: { zone: 'eu' } }).join('cedar', { labels: { zone: 'eu' } })
  return world.join('elm', { labels: { zone: 'us' } }).join('fir', { labels: { zone: 'us' } })
}

const apply = (world: World, facts: Partial<WorkloadSpec>, image = 'nginx'): World =>
  world.apply({ pod: { labels: { app: facts.name! }, containers: [container({ image })] }, ...facts })

const nodesOf = (world: World, name: string): readonly string[] =>
  world
    .running(name)
    .map(({ node }) => world.state.nodes.get(node)!.name)
    .sort()
const zonesOf = (world: World, name: string): readonly (string | undefined)[] =>
  world
    .running(name)
    .map(({ node }) => world.state.nodes.get(node)!.labels.zone)
    .sort()
const pendingReasonOf = (world: World, name: string): string | undefined =>
  world.state.workloads.get(name)?.pending[0]?.reason

test('affinity places a pod beside pods selected by workload, label or image', () => {
  const selectors = [
    constraint('pod.workload', '==', 'db'),
    constraint('app', '==', 'db'),
    constraint('pod.image', '==', 'shop/postgres'),
    constraint('pod.image', 'regex', 'postgres:1[67]$'),
  ]
  for (const selector of selectors) {
    const world = apply(zones(), { name: 'db', count: 1 }, 'shop/postgres:17').settle()
    apply(world, {
      name: 'app',
      count: 3,
      place: placed(affinity({ selector: [selector], atLeast: 1 })),
    }).settle()
    assert.equal(nodesOf(world, 'app'), Array(3).fill(nodesOf(world, 'db')[0]))
  }
})

test('one plan places both a pod and its affinity target, in any order', () => {
  const world = apply(zones(), { name: 'app', count: 2, place: placed(near('web')) })
  apply(world, { name: 'web', count: 1 })
  world.step()
  assert.is(world.live().length, 3)
  assert.is(world.nextPlan(), null)
  world.settle()
  assert.equal(nodesOf(world, 'app'), Array(2).fill(nodesOf(world, 'web')[0]))
})

test('affinity to a workload without pods is ignored, and affinity to an unmatched label is pending with a reason', () => {
  const world = apply(zones(), { name: 'app', count: 1, place: placed(near('db')) }).settle()
  assert.is(world.running('app').length, 1)
  const place = placed(
    affinity({ selector: [constraint('app', '==', 'db')], topologyKey: 'zone', atLeast: 1 }),
  )
  apply(world, { name: 'other', count: 1, place }).settle()
  assert.is(pendingReasonOf(world, 'other'), 'no node fits: 5 nodes have no pod with app=db in its zone')
  const help = 'What would help: first start the pods that it has affinity to, or loosen place.podAffinity.'
  assert.ok(
    explain(world.state, 'other.1', world.nowMs)!.sentences.includes(help),
    'explain suggests the remedy',
  )
  apply(world, {
    name: 'db',
    count: 1,
    place: { ...placed(), constraints: [constraint('zone', '==', 'us')] },
  })
  assert.equal(zonesOf(world.settle(), 'other'), ['us'])
})

test('self-affinity keeps pods in one zone', () => {
  const world = zones()
  apply(world, {
    count: 4,
    name: 'web',
    place: placed(affinity({ topologyKey: 'zone', atLeast: 1 })),
  }).settle()
  assert.is(new Set(zonesOf(world, 'web')).size, 1)
  assert.is(world.running('web').length, 4)
})

test('self-anti-affinity limits the pods per zone', () => {
  const world = zones()
  apply(world, {
    count: 3,
    name: 'web',
    place: placed(affinity({ topologyKey: 'zone', atMost: 0 })),
  }).settle()
  assert.equal(zonesOf(world, 'web'), ['eu', undefined, 'us'].sort())
  apply(world, {
    count: 4,
    name: 'web',
    place: placed(affinity({ topologyKey: 'zone', atMost: 1 })),
  }).settle()
  assert.is(world.running('web').length, 4)
})

test('anti-affinity is symmetric', () => {
  const apart = placed(affinity({ selector: [constraint('app', '==', 'noisy')], atMost: 0 }))
  const world = apply(new World().init('ash', 'birch'), { name: 'db', count: 1, place: apart }).settle()
  apply(world, { name: 'noisy', count: 3 }).settle()
  assert.is(nodesOf(world, 'noisy').length, 3)
  assert.not.ok(
    nodesOf(world, 'noisy').includes(nodesOf(world, 'db')[0]!),
    'no noisy pod shares a node with db',
  )
  world.ok({ type: 'node/Drain', id: world.running('noisy')[0]!.node })
  apply(world, { name: 'noisy', count: 4 }).settle()
  assert.match(pendingReasonOf(world, 'noisy') ?? '', /1 node has a pod of db, which has anti-affinity to it/)
})

test('maxSkew spreads pods over their eligible zones', () => {
  const world = zones()
  const place = placed(affinity({ topologyKey: 'zone', maxSkew: 1 }))
  apply(world, { name: 'web', count: 7, place: { ...place, strategy: 'binpack' } }).settle()
  const counts = [...Map.groupBy(zonesOf(world, 'web'), zone => zone).values()].map(({ length }) => length)
  assert.equal(counts.sort(), [3, 4])
  const only = { ...place, constraints: [constraint('zone', '==', 'eu')] }
  apply(world, { name: 'local', count: 4, place: only }).settle()
  assert.equal(zonesOf(world, 'local'), Array(4).fill('eu'))
})

test('preferred affinity is followed where possible', () => {
  const world = apply(zones(), { name: 'db', count: 1 }).settle()
  const home = nodesOf(world, 'db')[0]
  const soft = { ...near('db'), hard: false, weight: 80 }
  apply(world, { name: 'app', count: 2, place: placed(soft) }).settle()
  assert.equal(nodesOf(world, 'app'), [home, home])
  world.ok({ type: 'node/Drain', id: id(home!) })
  apply(world, { name: 'app', count: 3, place: { ...placed(soft), maxPerNode: 1 } }).settle()
  assert.is(world.running('app').length, 3)
})

test('retained containers of a stopped workload count for affinity', () => {
  const kept = { labels: {}, containers: [container()], keepContainers: true } as const
  const world = zones().apply({ name: 'data', count: 1, pod: kept }).settle()
  const { node } = world.running('data')[0]!
  world.ok({ type: 'workload/Stop', name: 'data' }).settle()
  apply(world, { name: 'app', count: 2, place: placed(near('data')) }).settle()
  assert.equal(
    world.running('app').map(pod => pod.node),
    [node, node],
  )
})

test('a plan that violates anti-affinity is rejected as stale', () => {
  const world = apply(new World().init('ash', 'birch'), { name: 'db', count: 1 })
  const apart = placed(affinity({ selector: [constraint('app', '==', 'db')], atMost: 0 }))
  apply(world, { name: 'web', count: 1, place: apart })
  const plan = world.nextPlan()!
  const starts = plan.changes.filter(change => change.type === 'start')
  const [first] = starts
  const crowded = starts.map(change => ({ ...change, pod: { ...change.pod, node: first!.pod.node } }))
  world.refused({ type: 'plan/Apply', plan: { ...plan, changes: crowded } }, 'E_STALE_PLAN')
  world.ok({ type: 'plan/Apply', plan })
})

test('an affinity requires atLeast, atMost or maxSkew, and valid values', () => {
  const problems = (...rules: readonly PodAffinity[]): readonly string[] =>
    validateSpec(spec({ place: placed(...rules) })).map(({ path, message }) => `${path}: ${message}`)
  assert.equal(problems(near('db')), [])
  assert.equal(problems(affinity({})), ['place.podAffinity[0]: needs atLeast, atMost or maxSkew'])
  assert.equal(problems(affinity({ atMost: -1, topologyKey: 'a b' })), [
    'place.podAffinity[0].topologyKey: "a b" is not a valid label key or node attribute',
    'place.podAffinity[0].atMost: must be an integer from 0 to 100000',
  ])
})

test.run()
