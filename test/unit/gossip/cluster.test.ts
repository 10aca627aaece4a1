import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { lan, type NodeId } from '../../../gossip/index.ts'
import { prng } from '../../harness/prng.ts'
import { Cluster } from './cluster.ts'

const named = (count: number): NodeId[] => Array.from({ length: count }, (_, i) => `n${i}`)

/** The members that were declared dead so far. */
const declaredDead = (cluster: Cluster): NodeId[] =>
  cluster.recordedFacts.flatMap(({ fact }) => (fact.type === 'member-dead' ? [fact.member.id] : []))

/** Compares the view of each live node with the truth. */
function assertTruthIsKnown(cluster: Cluster, seed: number): void {
  for (const { id: observer } of cluster.up())
    for (const { id: subject, isUp } of cluster.nodes.values()) {
      const state = cluster.stateOf(observer, subject)
      assert.is(state, isUp ? 'alive' : 'dead', `seed ${seed}: ${observer} sees ${subject} as ${state}`)
    }
}

test('after faults stop, all live nodes agree who is alive and who is dead', () => {
  fc.assert(
    fc.property(fc.nat(), fc.integer({ min: 2, max: 8 }), (seed, size) => {
      const cluster = new Cluster(seed, lan(size))
      const rng = prng(seed, 'faults')
      const ids = named(size)
      cluster.hasPubSub = rng.chance(0.5)
      cluster.startAll(ids)
      for (let round = 0; round < 12; round++) {
        const id = rng.pick(ids)
        const cut = rng.pick(ids)
        cluster.lossRate = rng.pick([0, 0.1, 0.4])
        cluster.mayPass = rng.chance(0.3) ? (from, to) => from < cut === to < cut : () => true
        const fault = rng.pick(['kill', 'crash', 'pause', 'none'])
        if (!cluster.node(id).isUp) cluster.restart(id)
        else if (fault === 'kill' || fault === 'crash') cluster[fault](id)
        else if (fault === 'pause' && cluster.node(id).pausedInputs === null)
          cluster.pause(id, rng.between(10, 4_000))
        cluster.run(rng.between(10, 3_000))
      }
      cluster.lossRate = 0
      cluster.mayPass = () => true
      if (cluster.up().length === 0) cluster.restart('n0')
      cluster.run(40_000)
      assertTruthIsKnown(cluster, seed)
    }),
    { numRuns: 40 },
  )
})

test('no member is declared dead while nothing fails', () => {
  fc.assert(
    fc.property(fc.nat(), fc.integer({ min: 1, max: 9 }), (seed, size) => {
      const cluster = new Cluster(seed, lan(size))
      cluster.startAll(named(size))
      cluster.run(20_000)
      assert.equal(cluster.facts('member-suspect'), [])
      assert.equal(declaredDead(cluster), [])
    }),
    { numRuns: 20 },
  )
})

test('lost messages between regions with a round trip of 200 ms cause no suspicion, and a death is noticed there too', () => {
  const region = (id: NodeId): number => Number(id.slice(1)) % 3
  for (let seed = 0; seed < 5; seed++) {
    const cluster = new Cluster(seed, lan(9))
    cluster.distanceMs = (from, to) => (region(from) === region(to) ? 0 : 100)
    cluster.startAll(named(9))
    cluster.run(20_000)
    cluster.lossRate = 0.01
    cluster.run(120_000)
    assert.equal(cluster.facts('member-suspect'), [], `seed ${seed}`)
    for (const id of ['n0', 'n3', 'n6']) cluster.kill(id)
    cluster.run(4_000)
    for (const { id } of cluster.up())
      for (const dead of ['n0', 'n3', 'n6']) assert.is(cluster.stateOf(id, dead), 'dead')
  }
})

test('no member is declared dead with 10 % message loss and stalls of 300 ms', () => {
  for (let seed = 0; seed < 10; seed++) {
    const cluster = new Cluster(seed, lan(5))
    const rng = prng(seed, 'load')
    cluster.lossRate = 0.1
    cluster.startAll(named(5))
    for (let round = 0; round < 60; round++) {
      for (const { id, pausedInputs } of cluster.up())
        if (pausedInputs === null && rng.chance(0.3)) cluster.pause(id, rng.between(1, 300))
      cluster.run(500)
    }
    assert.equal(declaredDead(cluster), [], `seed ${seed}`)
  }
})

/** When each survivor declared n1 dead, in ms after the failure, in ascending order. */
function deathTimes(seed: number, size: number, failure: 'kill' | 'crash'): number[] {
  const cluster = new Cluster(seed, lan(size))
  cluster.startAll(named(size))
  cluster.run(3_000)
  const failedMs = cluster.nowMs
  cluster[failure]('n1')
  cluster.run(8_000)
  assert.equal([...new Set(declaredDead(cluster))], ['n1'], `seed ${seed}`)
  return cluster
    .facts('member-dead')
    .map(({ atMs }) => atMs - failedMs)
    .sort((a, b) => a - b)
}

test('in a cluster of five, all members know a silent death within 2 s, and half of the time within 1.5 s', () => {
  const times = Array.from({ length: 40 }, (_, seed) => deathTimes(seed, 5, 'kill'))
  assert.ok(times.every(deaths => deaths.length === 4))
  const last = times.map(deaths => deaths[3]!).sort((a, b) => a - b)
  assert.ok(last[39]! < 2_000, `worst ${last[39]} ms`)
  assert.ok(last[20]! < 1_500, `median ${last[20]} ms`)
})

test('a crash with refused connections is known to all members within 100 ms, after the time to refute', () => {
  for (let seed = 0; seed < 20; seed++) {
    const deaths = deathTimes(seed, 5, 'crash')
    assert.is(deaths.length, 4)
    assert.ok(deaths[0]! >= lan(5).refusedSuspicionMs && deaths[3]! < 100, `seed ${seed}: ${deaths}`)
  }
})

test('detection is as fast with forty members as with five', () => {
  const first = Array.from({ length: 5 }, (_, seed) => deathTimes(seed, 40, 'kill')[0]!)
  assert.ok(Math.max(...first) < 2_000, `${first}`)
})

test('the death of a member has several accusers', () => {
  const cluster = new Cluster(3, lan(5))
  cluster.startAll(named(5))
  cluster.run(3_000)
  cluster.kill('n1')
  cluster.run(5_000)
  for (const { id, swim } of cluster.up())
    assert.ok(swim.status().suspicions[0]!.confirmedBy.length >= 3, `as ${id} sees it`)
})

test('a node whose link to one other is cut both ways keeps it alive through helpers', () => {
  const cluster = new Cluster(4, lan(5))
  cluster.startAll(named(5))
  cluster.mayPass = (from, to) => !(['n0', 'n1'].includes(from) && ['n0', 'n1'].includes(to))
  cluster.run(30_000)
  assert.equal(declaredDead(cluster), [])
})

test('a node without contact declares its peers dead only in its own view', () => {
  const cluster = new Cluster(5, lan(5))
  cluster.startAll(named(5))
  cluster.run(3_000)
  cluster.mayPass = (_from, to) => to !== 'n0'
  cluster.run(3_000)
  const followers = cluster
    .facts('member-dead')
    .filter(({ by, fact }) => by !== 'n0' && fact.type === 'member-dead' && fact.member.id !== 'n0')
  assert.equal(followers, [])
})

test('both sides of a healed partition see each other again within 10 s', () => {
  for (let seed = 0; seed < 10; seed++) {
    const cluster = new Cluster(seed, lan(5))
    cluster.startAll(named(5))
    cluster.run(2_000)
    cluster.mayPass = (from, to) => from < 'n2' === to < 'n2'
    cluster.run(15_000)
    assert.is(cluster.stateOf('n0', 'n3'), 'dead')
    assert.is(cluster.stateOf('n3', 'n0'), 'dead')
    cluster.mayPass = () => true
    cluster.run(10_000)
    assertTruthIsKnown(cluster, seed)
  }
})

test('a restarted node without its incarnation is alive for all members within 2 s', () => {
  for (let seed = 0; seed < 10; seed++) {
    const cluster = new Cluster(seed, lan(5))
    cluster.startAll(named(5))
    cluster.run(2_000)
    cluster.kill('n1')
    cluster.run(6_000)
    cluster.restart('n1')
    cluster.run(2_000)
    assertTruthIsKnown(cluster, seed)
  }
})

test('a node that was stalled for 10 s is alive again, and suspects no other member', () => {
  for (let seed = 0; seed < 10; seed++) {
    const cluster = new Cluster(seed, lan(5))
    cluster.startAll(named(5))
    cluster.run(2_000)
    cluster.pause('n1', 10_000)
    cluster.run(20_000)
    assert.equal([...new Set(declaredDead(cluster))], ['n1'], `seed ${seed}`)
    assertTruthIsKnown(cluster, seed)
  }
})

test('a joining node learns all members from a single one', () => {
  const cluster = new Cluster(6, lan(5))
  cluster.startAll(named(4))
  cluster.run(1_000)
  cluster.step('n2', { type: 'setAddresses', addresses: ['moved:1'] })
  cluster.run(3_000)
  for (const id of named(4)) cluster.step(id, { type: 'admit', id: 'n4', addresses: [], metadata: {} })
  cluster.add('n4')
  cluster.step('n4', { type: 'start' })
  cluster.step('n4', { type: 'join', members: cluster.node('n0').swim.members() })
  cluster.run(1_000)
  assertTruthIsKnown(cluster, 6)
  assert.equal(
    cluster
      .node('n4')
      .swim.members()
      .find(({ id }) => id === 'n2')?.addresses,
    ['moved:1'],
  )
})

test('the same seed gives the same messages', () => {
  const record = (): string => {
    const lines: string[] = []
    const cluster = new Cluster(9, lan(5))
    cluster.onSend = (from, to, message) =>
      lines.push(`${cluster.nowMs} ${from} ${to} ${JSON.stringify(message)}`)
    cluster.startAll(named(5))
    cluster.run(2_000)
    cluster.kill('n2')
    cluster.run(4_000)
    return lines.join('\n')
  }
  assert.is(record(), record())
})

test.run()
