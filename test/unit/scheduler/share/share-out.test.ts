import assert from 'node:assert/strict'
import { test } from 'uvu'
import {
  type Consumer,
  type NodeId,
  type Resources,
  type Share,
  shareOut,
  shareSteps,
} from '../../../../scheduler/index.ts'

const GIB = 1024 ** 3
const of = (cores: number, gib: number): Resources => ({ cpuMillis: cores * 1000, memoryBytes: gib * GIB })
const NONE = of(0, 0)
const framework = (id: string, tenant = id): Consumer => ({ id, tenant, used: NONE })
const nodesOf = (count: number, free: Resources): { id: NodeId; free: Resources }[] =>
  Array.from({ length: count }, (_, index) => ({ id: `n${index}` as NodeId, free }))
const sumOf = (shares: readonly Share[], consumer: string): Resources => ({
  cpuMillis: shares.reduce(
    (sum, share) => sum + (share.consumer === consumer ? share.resources.cpuMillis : 0),
    0,
  ),
  memoryBytes: shares.reduce(
    (sum, share) => sum + (share.consumer === consumer ? share.resources.memoryBytes : 0),
    0,
  ),
})

test('two frameworks get half of an empty cluster each', () => {
  const shares = shareOut({
    total: of(40, 40),
    nodes: nodesOf(10, of(4, 4)),
    tenants: [],
    consumers: [framework('a'), framework('b')],
    seed: 1,
  })
  assert.deepEqual(sumOf(shares, 'a'), of(20, 20))
  assert.deepEqual(sumOf(shares, 'b'), of(20, 20))
})

test('a tenant with weight 2 gets twice as much', () => {
  const shares = shareOut({
    total: of(30, 30),
    nodes: nodesOf(30, of(1, 1)),
    tenants: [{ name: 'a', weight: 2, used: NONE }],
    consumers: [framework('a'), framework('b')],
    seed: 1,
  })
  assert.deepEqual(sumOf(shares, 'a'), of(20, 20))
  assert.deepEqual(sumOf(shares, 'b'), of(10, 10))
})

test('two frameworks share the only node', () => {
  const shares = shareOut({
    total: of(4, 4),
    nodes: nodesOf(1, of(4, 4)),
    tenants: [],
    consumers: [framework('a'), framework('b')],
    seed: 1,
  })
  assert.deepEqual(sumOf(shares, 'a'), of(2, 2))
  assert.deepEqual(sumOf(shares, 'b'), of(2, 2))
})

test('a guarantee takes precedence over lower shares, and no tenant exceeds its limit', () => {
  const shares = shareOut({
    total: of(10, 10),
    nodes: nodesOf(4, of(1, 1)),
    tenants: [
      { name: 'a', weight: 1, used: of(3, 3), guarantee: of(6, 6) },
      { name: 'b', weight: 1, used: of(0, 0), limit: of(0.5, 0.5) },
    ],
    consumers: [framework('a'), framework('b')],
    seed: 1,
  })
  assert.deepEqual(sumOf(shares, 'a'), of(3.5, 3.5))
  assert.deepEqual(sumOf(shares, 'b'), of(0.5, 0.5))
})

test('a tenant at its CPU limit is offered memory once, and allocation terminates', () => {
  const limit = { cpuMillis: 500, memoryBytes: Number.POSITIVE_INFINITY }
  const input = {
    total: of(4, 4),
    nodes: nodesOf(2, of(2, 2)),
    tenants: [{ name: 'a', weight: 1, used: NONE, limit }],
    consumers: [framework('a')],
    seed: 1,
  }
  const steps = shareSteps(input)
  let step = steps.next()
  for (let count = 0; !step.done && count < 100; count++) step = steps.next()
  assert.ok(step.done, 'allocation terminates within 100 steps')
  assert.equal(sumOf(step.value, 'a').cpuMillis, 500)
})

test('nested tenants share what their parent gets', () => {
  const shares = shareOut({
    total: of(8, 8),
    nodes: nodesOf(8, of(1, 1)),
    tenants: [],
    consumers: [framework('x', 'eng/dev'), framework('y', 'eng/qa'), framework('z', 'ops')],
    seed: 1,
  })
  assert.deepEqual(
    ['x', 'y', 'z'].map(consumer => sumOf(shares, consumer).cpuMillis),
    [2000, 2000, 4000],
  )
})

test('pending pods are allocated one by one, and a declined node goes to other consumers', () => {
  const shares = shareOut({
    total: of(8, 8),
    nodes: nodesOf(2, of(2, 2)),
    tenants: [],
    consumers: [
      {
        id: 'pods',
        tenant: 'a',
        used: NONE,
        waiting: [of(1, 1), of(0.5, 1)],
        refuses: node => node === 'n0',
      },
      { ...framework('b'), refuses: node => node === 'n1' },
    ],
    seed: 1,
  })
  assert.deepEqual(sumOf(shares, 'pods'), of(1.5, 2))
  assert.deepEqual(sumOf(shares, 'b'), of(2, 2))
  assert.equal(shares.find(share => share.consumer === 'pods')?.node, 'n1')
})

test('a pod that does not fit yet holds the node where it will fit first, so small tasks cannot starve it', () => {
  const [a, b, c] = ['a', 'b', 'c'] as unknown as NodeId[]
  const input = {
    total: of(12, 12),
    nodes: [
      { id: a!, free: of(1, 1), freeLater: of(4, 4) },
      { id: b!, free: of(2, 2), freeLater: of(4, 4) },
      { id: c!, free: of(2.5, 2.5), freeLater: of(2.5, 2.5) },
    ],
    tenants: [{ name: 'small', weight: 1, used: of(6, 6) }],
    consumers: [{ id: 'large', tenant: 'large', used: NONE, waiting: [of(4, 4)] }, framework('small')],
  }
  for (let seed = 0; seed < 5; seed++) {
    const shares = shareOut({ ...input, seed })
    const [awaited = [], given = []] = [true, false].map(isAwaited =>
      shares.filter(share => (share.isAwaited ?? false) === isAwaited),
    )
    assert.deepEqual(given.map(({ node }) => node).sort(), [a, c])
    assert.deepEqual(sumOf(given, 'large'), NONE)
    assert.deepEqual(
      awaited.map(({ consumer, node }) => ({ consumer, node })),
      [{ consumer: 'large', node: b }],
    )
  }
})

test('a CPU-only guarantee does not restrict memory', () => {
  const shares = shareOut({
    total: of(8, 8),
    nodes: nodesOf(1, of(2, 6)),
    tenants: [{ name: 'a', weight: 1, used: of(4, 1), guarantee: of(6, 0) }],
    consumers: [framework('a'), framework('b')],
    seed: 1,
  })
  assert.deepEqual(sumOf(shares, 'a'), of(2, 6))
})

test('offers below 10 CPU millis and 32 MiB are not made', () => {
  const crumbs = { cpuMillis: 9, memoryBytes: 31 * 1024 ** 2 }
  const input = { total: of(8, 8), tenants: [], consumers: [framework('a')], seed: 1 }
  assert.deepEqual(shareOut({ ...input, nodes: nodesOf(3, crumbs) }), [])
  assert.equal(shareOut({ ...input, nodes: nodesOf(3, { ...crumbs, cpuMillis: 10 }) }).length, 3)
})

test('frameworks that decline everything do not starve the others', () => {
  let checkCount = 0
  const refuses = (): boolean => ++checkCount > 0
  const idle = Array.from({ length: 300 }, (_, index) => ({ ...framework(`idle${index}`), refuses }))
  const nodes = nodesOf(2000, of(1, 1))
  const input = { total: of(4000, 4000), nodes, tenants: [], seed: 1 }
  const tenants = [{ name: 'busy', weight: 1, used: of(2000, 2000) }]
  const shares = shareOut({ ...input, tenants, consumers: [...idle, framework('busy')] })
  assert.deepEqual(sumOf(shares, 'busy'), of(2000, 2000))
  assert.ok(checkCount < 50_000, `the decline filters were checked ${checkCount} times`)
})

test('pods that do not fit do not block smaller ones behind them', () => {
  const shares = shareOut({
    total: of(4, 4),
    nodes: nodesOf(1, of(2, 2)),
    tenants: [],
    consumers: [
      {
        id: 'pods',
        tenant: 'a',
        used: NONE,
        waiting: [of(1, 1), of(0, 0), of(9, 9), of(1, 1), of(1, 1), of(0, 0)],
      },
    ],
    seed: 1,
  })
  assert.deepEqual(
    shares.map(({ pod }) => pod),
    [0, 1, 3, 5],
  )
})

test('a framework that has declined a part of a node is offered more', () => {
  const refuses = (_: NodeId, { cpuMillis }: Resources): boolean => cpuMillis <= 2000
  const shares = shareOut({
    total: of(8, 8),
    nodes: nodesOf(1, of(8, 8)),
    tenants: [],
    consumers: [
      ...['b', 'c', 'd'].map(id => ({ ...framework(id), refuses: () => true })),
      { ...framework('a'), refuses },
    ],
    seed: 1,
  })
  assert.deepEqual(sumOf(shares, 'a'), of(8, 8))
})

test.run()
