/** Compares the fast path for pods with preferences with its slow twin, the ranking of all nodes. */
import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type Constraint,
  type PodAffinity,
  place,
  reconcile,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { constraint, id, spec, World } from '../fixtures.ts'

const rarely = fc.nat(7).map(number => number === 7)
const weights = fc.constantFrom(1, 5, 25, 50, 51, 100)

/** Few distinct values, so that many nodes tie. */
const machines = fc.record({
  labels: fc.record(
    {
      zone: fc.constantFrom('a', 'b', 'c'),
      rack: fc.nat(7).map(String),
      region: fc.constantFrom('eu', 'us'),
    },
    { requiredKeys: ['region'], noNullPrototype: true },
  ),
  cpuMillis: fc.constantFrom(1_000, 2_000, 8_000),
  hasHostLabel: rarely.map(isRare => !isRare),
  isAvoided: rarely,
  isCordoned: rarely,
  isOnProbation: rarely,
})
type Machine = typeof machines extends fc.Arbitrary<infer Value> ? Value : never

const affinities: fc.Arbitrary<PodAffinity> = fc
  .tuple(
    fc.record({
      selector: fc.constantFrom<PodAffinity['selector']>(
        'self',
        [constraint('pod.workload', '==', 'w0')],
        [constraint('pod.image', '==', 'nginx')],
      ),
      topologyKey: fc.constantFrom('node.name', 'host', 'zone', 'rack'),
      hard: fc.nat(3).map(number => number === 3),
      weight: weights,
    }),
    fc.constantFrom(
      { atMost: 0 },
      { atMost: 2 },
      { atLeast: 1 },
      { atLeast: 3 },
      { maxSkew: 1 },
      { maxSkew: 2 },
    ),
  )
  .map(([rule, limit]) => ({ ...rule, ...limit }))

const softConstraints: fc.Arbitrary<Constraint> = fc
  .tuple(fc.constantFrom(constraint('zone', '==', 'a'), constraint('rack', '<', '3')), weights)
  .map(([one, weight]) => ({ ...one, hard: false, weight }))

const workloads = fc.record({
  count: fc.integer({ min: 1, max: 40 }),
  cpuMillis: fc.constantFrom(0, 100, 700),
  place: fc.record(
    {
      strategy: fc.constantFrom('spread', 'binpack'),
      constraints: fc.array(softConstraints, { maxLength: 1 }),
      spread: fc.constantFrom<readonly string[]>([], [], ['zone'], ['zone', 'rack']),
      maxPerNode: fc.constantFrom(null, null, 3),
      podAffinity: fc.array(affinities, { minLength: 1, maxLength: 4 }),
      regions: fc.constant(['us', 'eu']),
    },
    {
      requiredKeys: ['strategy', 'constraints', 'spread', 'maxPerNode', 'podAffinity'],
      noNullPrototype: true,
    },
  ),
})

const join = (world: World, name: string, { labels, cpuMillis, ...machine }: Machine): void => {
  world.join(name, {
    labels: machine.hasHostLabel ? { ...labels, host: name } : labels,
    capacity: { cpuMillis, memoryBytes: 2 ** 30 },
  })
  const taints = machine.isAvoided ? [{ key: 'old', value: '', effect: 'prefer-no-schedule' } as const] : []
  world.ok({ type: 'node/Set', id: id(name), taints, cordoned: machine.isCordoned })
  for (let loss = 0; machine.isOnProbation && loss < 2; loss++)
    world
      .ok({ type: 'node/Verdict', id: id(name), state: 'dead', reason: 'test', counted: true })
      .verdict(name, 'alive')
}

const placeAll = ({ state, nowMs }: World, seed: number, rankedRowsMax?: number) => {
  const starts = reconcile(state, nowMs).filter(action => action.type === 'start')
  const options = { seed, nowMs, ...(rankedRowsMax === undefined ? {} : { rankedRowsMax }) }
  const { placed, unplaced, isPartial } = place(state, starts, options)
  return {
    placed: placed.map(({ action, node }) => `${action.workload}.${action.slot} on ${node}`),
    unplaced: unplaced.map(({ action, reason }) => `${action.workload}.${action.slot}: ${reason}`),
    isPartial,
  }
}

test('finalists give the same nodes and the same reasons as ranking all nodes', () => {
  const compared = { placed: 0, unplaced: 0 }
  fc.assert(
    fc.property(
      fc.array(machines, { minLength: 1, maxLength: 30, size: 'max' }),
      fc.array(workloads, { minLength: 1, maxLength: 3 }),
      fc.nat(1_000),
      (nodes, applied, seed) => {
        const world = new World().init()
        for (const [number, machine] of nodes.entries()) join(world, `n${number}`, machine)
        // Uneven loads give the strategy's keys a range.
        const random = { ...spec().place, strategy: 'random' } as const
        world.apply(
          { name: 'load', count: nodes.length, place: random },
          { resources: { cpuMillis: 300, memoryBytes: 0 } },
        )
        world.step()
        for (const [number, { cpuMillis, ...facts }] of applied.entries())
          world.apply({ name: `w${number}`, ...facts }, { resources: { cpuMillis, memoryBytes: 0 } })
        const slow = placeAll(world, seed, Number.POSITIVE_INFINITY)
        assert.equal(placeAll(world, seed, 0), slow)
        compared.placed += slow.placed.length
        compared.unplaced += slow.unplaced.length
      },
    ),
    { numRuns: 150, seed: 46 },
  )
  assert.ok(compared.placed > 2_000 && compared.unplaced > 300, `compared only ${JSON.stringify(compared)}`)
})

const soft = (facts: Partial<PodAffinity>): PodAffinity => ({
  selector: 'self',
  topologyKey: 'node.name',
  hard: false,
  weight: 1,
  ...facts,
})

const POLICIES: Readonly<Record<string, Partial<WorkloadSpec['place']>>> = {
  'a soft constraint': { constraints: [{ ...constraint('zone', '==', '0'), hard: false }] },
  'preferred affinity': { podAffinity: [soft({ topologyKey: 'zone', atLeast: 1 })] },
  'preferred anti-affinity': { podAffinity: [soft({ atMost: 0 })] },
  'preferred spread over zones and nodes': {
    podAffinity: [soft({ topologyKey: 'zone', maxSkew: 1 }), soft({ maxSkew: 1 })],
  },
}

for (const [name, policy] of Object.entries(POLICIES))
  test(`the work budget of one plan covers 500 pods with ${name} on 300 nodes`, () => {
    const world = new World().init()
    for (let number = 1; number < 300; number++)
      world.join(`n${number}`, { labels: { zone: String(number % 3) } })
    world.apply({ count: 500, place: { ...spec().place, ...policy } })
    assert.is(placeAll(world, 1).placed.length, 500)
  })

test.run()
