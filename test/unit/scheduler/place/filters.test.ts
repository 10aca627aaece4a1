import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type Constraint,
  type ContainerSpec,
  explain,
  guessAttribute,
  type NodeRegistration,
  type PlacePolicy,
} from '../../../../scheduler/index.ts'
import { constraint, container, id, World } from '../fixtures.ts'

const policy = (facts: Partial<PlacePolicy> = {}): PlacePolicy => ({
  strategy: 'spread',
  constraints: [],
  spread: [],
  maxPerNode: null,
  ...facts,
})

/** Returns the names of the nodes that satisfy the constraints, found by placing one pod on every node that fits. */
const chosen = (
  constraints: readonly Constraint[],
  facts: readonly Partial<NodeRegistration>[] = ZONES,
): string[] => {
  const world = new World().init('ash')
  for (const [number, one] of facts.entries()) world.join(`n${number}`, one)
  world.ok({ type: 'node/Leave', id: id('ash') })
  world.apply({ count: 9, place: policy({ constraints, maxPerNode: 1 }) }).settle()
  const { n0, n1, n2 } = world.spread()
  return Object.entries({ n0, n1, n2 }).flatMap(([name, count]) => (count ? [name] : []))
}

const ZONES = [{ labels: { zone: 'eu-1' } }, { labels: { zone: 'us-1' } }, {}]

test('each operator selects the matching nodes; a missing label passes only != and notin', () => {
  assert.equal(chosen([]), ['n0', 'n1', 'n2'])
  assert.equal(chosen([constraint('zone', '==', 'eu-1')]), ['n0'])
  assert.equal(chosen([constraint('zone', '!=', 'eu-1')]), ['n1', 'n2'])
  assert.equal(chosen([constraint('zone', 'in', 'eu-1', 'us-1')]), ['n0', 'n1'])
  assert.equal(chosen([constraint('zone', 'notin', 'eu-1')]), ['n1', 'n2'])
  assert.equal(chosen([constraint('zone', 'exists')]), ['n0', 'n1'])
  assert.equal(chosen([constraint('zone', 'regex', '^(eu|as)-\\d$')]), ['n0'])
})

test('< and > compare numerically, and a non-numeric label passes neither', () => {
  const disks = [{ labels: { disk: '9' } }, { labels: { disk: '100' } }, { labels: { disk: 'large' } }]
  assert.equal(chosen([constraint('disk', '>', '9')], disks), ['n1'])
  assert.equal(chosen([constraint('disk', '<', '10')], disks), ['n0'])
})

test('anyOf requires one of its constraint lists to match', () => {
  const anyOf = [
    [constraint('zone', '==', 'eu-1'), constraint('gpu', 'exists')],
    [constraint('zone', '==', 'us-1')],
  ]
  const world = new World()
    .init('cedar')
    .join('ash', { labels: { zone: 'eu-1' } })
    .join('birch', { labels: { zone: 'us-1' } })
  world.apply({ count: 2, place: policy({ anyOf }) }).settle()
  assert.equal(world.spread(), { cedar: 0, ash: 0, birch: 2 })
  const nowhere = [[constraint('zone', '==', 'as-1')], [constraint('gpu', 'exists')]]
  world.apply({ name: 'api', count: 1, place: policy({ anyOf: nowhere }) }).settle()
  assert.match(world.state.workloads.get('api')!.pending[0]!.reason!, 'none of: zone=as-1, or gpu')
  const elsewhere = [
    [constraint('zone', '!=', 'eu-1'), constraint('gpu', 'exists')],
    [constraint('ssd', 'exists')],
  ]
  world.apply({ name: 'job', count: 1, place: policy({ anyOf: elsewhere }) }).settle()
  assert.match(
    explain(world.state, 'job.1', world.nowMs)!.sentences.join(' '),
    'start a node that meets one of: not zone=eu-1 and gpu, or ssd',
  )
})

test('constraints can match the name, id, address, runtime and architecture of a node', () => {
  assert.equal(chosen([constraint('node.name', '==', 'n1')]), ['n1'])
  assert.equal(chosen([constraint('node.id', 'in', 'id-n0', 'id-n2')]), ['n0', 'n2'])
  assert.equal(chosen([constraint('node.address', '==', '10.1.1.1')], [{ address: '10.1.1.1' }]), ['n0'])
  assert.equal(chosen([constraint('node.runtime', '==', 'docker')], [{ runtime: 'docker' }, {}]), ['n0'])
  const arm = { attributes: { 'node.arch': 'aarch64' } }
  assert.equal(chosen([constraint('node.arch', '==', 'aarch64')], [arm, {}]), ['n0'])
})

test('an unknown attribute gets a suggestion', () => {
  const { state } = new World().init('ash').join('n0', { labels: { host: 'rack-1' } })
  const cases: readonly (readonly [string, string | null])[] = [
    ['node', 'node.name'],
    ['node.hostname', 'node.name'],
    ['nodeName', 'node.name'],
    ['ip', 'node.address'],
    ['node.labels.zone', 'zone'],
    ['host', null],
    ['node.name', null],
    ['zone', null],
    ['constructor', null],
  ]
  for (const [attribute, guess] of cases)
    assert.is(guessAttribute(attribute, state.nodes.values()), guess, attribute)
})

const runnable = (...containers: ContainerSpec[]): string[] => {
  const world = new World().init('ash').join('n0', { runtime: 'docker' }).join('n1', { runtime: 'process' })
  world.ok({ type: 'node/Leave', id: id('ash') }).join('n2')
  world.apply({ count: 9, place: policy({ maxPerNode: 1 }), pod: { labels: {}, containers } }).settle()
  return world
    .running()
    .map(pod => world.state.nodes.get(pod.node)!.name)
    .sort()
}

test('images require an engine, commands the process runtime, and a mix of both the simulated runtime', () => {
  const command = container({ name: 'command', image: null, command: ['true'] })
  assert.equal(runnable(container()), ['n0', 'n2'])
  assert.equal(runnable(command), ['n1', 'n2'])
  assert.equal(runnable(container(), command), ['n2'])
})

test('a node with an engine runs commands only for users with host access', () => {
  const containers = [container({ image: null, command: ['true'] })]
  const world = new World()
    .init('ash')
    .join('oak', { runtime: 'docker', runsCommands: true })
    .join('elm', { runtime: 'docker', runsCommands: false })
    .ok({ type: 'node/Leave', id: id('ash') })
  world.apply({ count: 1, pod: { labels: {}, containers } }).settle()
  assert.is(
    world.state.workloads.get('web')!.pending[0]?.reason,
    'no node fits: 1 node runs commands only for users with host access, 1 node cannot run commands without an image',
  )
  const { generation } = world.state.workloads.get('web')!
  world.apply({ count: 1, pod: { labels: {}, containers, mayReachNode: true } }).settle()
  assert.is(world.spread().oak, 1)
  assert.is(world.state.workloads.get('web')!.generation, generation, 'granting host access replaces no pod')
  const images = { count: 2, name: 'images', place: policy({ maxPerNode: 1 }) }
  assert.is(world.apply(images).settle().running('images').length, 2, 'both run images')
})

test('resources stay reserved until a pod has terminated', () => {
  const half = { resources: { cpuMillis: 2_000, memoryBytes: 0 } }
  const world = new World().init('ash').apply({ count: 3 }, half).settle()
  assert.is(world.running().length, 2)
  world.ok({ type: 'workload/Remove', name: 'web' }).apply({ name: 'next', count: 1 }, half)
  world.step()
  assert.is(world.live('next').length, 0, 'the removed pods have not terminated')
  assert.is(world.settle().running('next').length, 1)
})

test('a fixed host port is allocated once per address and protocol', () => {
  const ports = [{ name: 'http', container: 80, host: 80, protocol: 'tcp' as const }]
  const world = new World().init('ash', 'birch').apply({ count: 3 }, { ports }).settle()
  assert.equal(world.spread(), { ash: 1, birch: 1 })
  world.apply({ name: 'dns', count: 2 }, { ports: [{ ...ports[0]!, protocol: 'udp' }] }).settle()
  assert.equal(world.spread('dns'), { ash: 1, birch: 1 })
})

const reasonFor = (prepare: (world: World) => World): string | undefined =>
  prepare(new World().init('ash', 'birch', 'cedar'))
    .settle()
    .state.workloads.get('web')!.pending[0]?.reason

test('the pending reason counts the nodes that each filter rejects', () => {
  const place = policy({ constraints: [constraint('zone', '==', 'eu')] })
  const reason = reasonFor(world =>
    world
      .join('elm', { labels: { zone: 'eu' }, capacity: { cpuMillis: 500, memoryBytes: 0 } })
      .verdict('ash', 'dead')
      .apply({ place }, { resources: { cpuMillis: 1_000, memoryBytes: 0 } }),
  )
  assert.is(reason, 'no node fits: 1 node is dead, 2 nodes lack label zone=eu, 1 node has 0.5 of 1 CPU free')
})

test('each filter gives its own reason', () => {
  const assertReason = (
    phrase: string,
    facts: Parameters<World['apply']>[0],
    one: Partial<ContainerSpec> = {},
  ): void =>
    assert.is(
      reasonFor(world => world.apply(facts, one)),
      `no node fits: 3 nodes ${phrase}`,
    )
  const constrained = (one: Constraint) => ({ place: policy({ constraints: [one] }) })
  assertReason('lack label zone in (a, b)', constrained(constraint('zone', 'in', 'a', 'b')))
  assertReason('lack label zone', constrained(constraint('zone', 'exists')))
  assertReason('lack label zone matching /^a/', constrained(constraint('zone', 'regex', '^a')))
  assertReason('have node.runtime=fake', constrained(constraint('node.runtime', '!=', 'fake')))
  assertReason('have node.runtime in (fake)', constrained(constraint('node.runtime', 'notin', 'fake')))
  assertReason(
    'have at most 4 GiB of 4.5 GiB of memory free',
    {},
    { resources: { cpuMillis: 0, memoryBytes: 4.5 * 2 ** 30 } },
  )
  assertReason('run 1 of at most 1 pods of web', { count: 4, place: policy({ maxPerNode: 1 }) })
  const ports = (count: number, host: number | null) =>
    [...Array(count).keys()].map(number => ({
      name: `p${number}`,
      container: number + 1,
      host,
      protocol: 'tcp' as const,
    }))
  assertReason('have port 80/tcp taken', { count: 4 }, { ports: ports(1, 80) })
  assertReason('have too few ports left in their range', { count: 4 }, { ports: ports(60, null) })
})

test('the reason names cordons and taints', () => {
  const taints = [{ key: 'gpu', value: 'yes', effect: 'no-schedule' }] as const
  const reason = reasonFor(world =>
    world
      .ok({ type: 'node/Set', id: id('ash'), cordoned: true })
      .ok({ type: 'node/Set', id: id('birch'), taints })
      .ok({ type: 'node/Set', id: id('cedar'), taints })
      .apply(),
  )
  assert.is(reason, 'no node fits: 1 node is cordoned, 2 nodes have taints such as gpu=yes:no-schedule')
})

test('the reason names nodes that lack the required runtime', () => {
  const world = new World()
    .init('ash')
    .join('oak', { runtime: 'docker' })
    .ok({ type: 'node/Leave', id: id('ash') })
  world.apply({}, { image: null, command: ['true'] }).settle()
  assert.is(
    world.state.workloads.get('web')!.pending[0]?.reason,
    'no node fits: 1 node cannot run commands without an image',
  )
})

test('the reason reports a cluster without nodes', () => {
  const world = new World()
    .init('ash')
    .ok({ type: 'node/Leave', id: id('ash') })
    .apply()
    .settle()
  assert.is(world.state.workloads.get('web')!.pending[0]?.reason, 'no node fits: there is no node')
})

test.run()
