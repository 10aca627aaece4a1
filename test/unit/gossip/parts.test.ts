import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Awareness } from '../../../gossip/awareness.ts'
import { FalseSuspicions } from '../../../gossip/false-suspicions.ts'
import { lan, local } from '../../../gossip/index.ts'
import { computeNeighbours } from '../../../gossip/neighbours.ts'
import { checkOptions } from '../../../gossip/options.ts'
import { Peers } from '../../../gossip/peers.ts'
import { Rumors } from '../../../gossip/rumors.ts'
import { suspicionTimeoutMs } from '../../../gossip/suspicion.ts'
import { member, seededRandom } from './cluster.ts'

const wide = { bytesMax: 1_000_000, repeatMax: 3 }

test('an unconfirmed suspicion lasts its maximum', () => {
  assert.is(suspicionTimeoutMs({ minMs: 800, maxMs: 2_400, expected: 2, confirmations: 0 }), 2_400)
})

test('each confirmation shortens a suspicion, the first most, down to the minimum', () => {
  const span = { minMs: 800, maxMs: 2_400, expected: 2 }
  const [none, one, two] = [0, 1, 2].map(confirmations => suspicionTimeoutMs({ ...span, confirmations }))
  assert.ok(none! - one! > one! - two!)
  assert.is(two, 800)
})

test('a suspicion timeout stays between its minimum and maximum for any number of confirmations', () => {
  fc.assert(
    fc.property(fc.nat(10), fc.nat(5), (confirmations, expected) => {
      const ms = suspicionTimeoutMs({ minMs: 800, maxMs: 2_400, expected, confirmations })
      assert.ok(ms >= 800 && ms <= 2_400)
    }),
  )
})

test('a suspicion that no other member could confirm lasts its minimum', () => {
  assert.is(suspicionTimeoutMs({ minMs: 800, maxMs: 2_400, expected: 0, confirmations: 0 }), 800)
})

test('a bad local health lengthens timeouts up to a limit, and recovers', () => {
  const awareness = new Awareness(2)
  for (let failure = 0; failure < 5; failure++) awareness.worsen()
  assert.is(awareness.scale(100), 300)
  for (let success = 0; success < 5; success++) awareness.improve()
  assert.is(awareness.scale(100), 100)
})

test('long round trips lengthen the timeouts for a peer, but a single late response does not', () => {
  const peers = new Peers('a', seededRandom(1))
  for (const id of ['b', 'c']) peers.set(member(id))
  peers.noteRoundTrip('b', 20)
  peers.noteRoundTrip('b', 220)
  assert.is(peers.extraMs('b'), 0)
  peers.noteRoundTrip('c', 400)
  peers.noteRoundTrip('c', 200)
  assert.is(peers.extraMs('c'), 150)
  for (let time = 0; time < 100; time++) peers.noteRoundTrip('c', 60_000)
  assert.is(peers.extraMs('c'), 1_000, 'the extra time is capped, so that a failure is still detected')
})

test('false suspicions lengthen timeouts for a while, by the share of members', () => {
  const falseSuspicions = new FalseSuspicions()
  const waitMs = (size: number, nowMs: number) => falseSuspicions.scale(100, size, nowMs)
  falseSuspicions.note('b', ['c'], 0)
  falseSuspicions.note('b', ['d'], 1_000)
  assert.is(waitMs(100, 1_000), 100, 'a single member that is suspected repeatedly is slow itself')
  for (const id of ['e', 'f', 'g', 'h', 'i']) falseSuspicions.note(id, ['c'], 2_000)
  assert.is(waitMs(100, 2_000), 120, 'a single accuser of all members is faulty itself')
  for (const id of ['e', 'f', 'g', 'h', 'i'])
    falseSuspicions.note(id, [id === 'e' ? 'f' : 'e', `${id}${id}`], 2_000)
  assert.is(waitMs(100, 2_000), 200)
  assert.is(waitMs(10, 2_000), 600)
  for (let id = 0; id < 1_000; id++) falseSuspicions.note(`n${id}`, [`m${id}`], 3_000)
  assert.is(waitMs(100, 3_000), 600, 'the scaling is capped')
  assert.is(waitMs(10, 13_000), 100)
})

test('a rumour is sent a limited number of times', () => {
  const rumors = new Rumors()
  rumors.add({ member: member('b'), by: 'b' }, true)
  const taken = Array.from({ length: 5 }, () => rumors.take('c', wide).length)
  assert.equal(taken, [1, 1, 1, 0, 0])
})

test('the rumour that was sent least often goes first, then the newest', () => {
  const rumors = new Rumors()
  const one = { bytesMax: 130, repeatMax: 3 }
  for (const id of ['b', 'c', 'd']) rumors.add({ member: member(id), by: id }, true)
  const taken = Array.from({ length: 4 }, () => rumors.take('x', one).map(rumor => rumor.member.id))
  assert.equal(taken, [['d'], ['c'], ['b'], ['d']])
})

test('the rumours piggybacked on one message respect the byte limit', () => {
  const rumors = new Rumors()
  for (let i = 0; i < 100; i++) rumors.add({ member: member(`node-${i}`), by: 'a' }, true)
  const taken = rumors.take('x', { bytesMax: 2_000, repeatMax: 3 })
  assert.ok(taken.length > 5 && JSON.stringify(taken).length < 4_000)
})

test('a newer rumour about a node replaces the older', () => {
  const rumors = new Rumors()
  rumors.add({ member: member('b'), by: 'b' }, true)
  rumors.add({ member: member('b', { state: 'suspect' }), by: 'a' }, true)
  assert.equal(
    rumors.take('c', wide).map(rumor => rumor.member.state),
    ['suspect'],
  )
})

test('a member gets no piggybacked rumours about itself', () => {
  const rumors = new Rumors()
  rumors.add({ member: member('b'), by: 'b' }, true)
  assert.equal(rumors.take('b', wide), [])
})

const INTERVAL_MS = 250

/**
 * Returns a function that advances time by one interval and returns the member that is probed then, or null. Every
 * member responds.
 */
const createProber = (peers: Peers): (() => string | null) => {
  let nowMs = 0
  return () => {
    nowMs += INTERVAL_MS
    const nextDue = peers.nextDue(INTERVAL_MS, nowMs)
    if (nextDue === null || nextDue.dueMs > nowMs) return null
    peers.hear(nextDue.id, nowMs)
    return nextDue.id
  }
}

test('each round of probes reaches every running member', () => {
  fc.assert(
    fc.property(fc.integer({ min: 1, max: 15 }), fc.nat(), (size, seed) => {
      const peers = new Peers('a', seededRandom(seed))
      const ids = Array.from({ length: size }, (_, i) => `n${i}`)
      for (const id of ids) peers.set(member(id))
      const probe = createProber(peers)
      // A member waits for a long round and a queue of all others at most.
      const lastProbed = new Map(ids.map(id => [id, 0]))
      for (let round = 1; round <= 10 * size; round++) {
        const id = probe()
        if (id !== null) lastProbed.set(id, round)
        for (const probedAt of lastProbed.values()) assert.ok(round - probedAt <= 3 * size)
      }
    }),
  )
})

test('in a large cluster only the neighbours are probed', () => {
  const peers = new Peers('a', seededRandom(3))
  for (let i = 0; i < 100; i++) peers.set(member(`n${i}`))
  const { size } = peers.neighbours
  assert.ok(size <= 14)
  const probe = createProber(peers)
  const probed = new Set(Array.from({ length: 3 * size }, probe))
  probed.delete(null)
  assert.equal([...probed].toSorted(), [...peers.neighbours].toSorted())
})

test('a message of a peer postpones its probe by about a round', () => {
  for (let seed = 0; seed < 20; seed++) {
    const peers = new Peers('a', seededRandom(seed))
    for (const id of ['b', 'c']) peers.set(member(id))
    peers.hear('b', 1_000)
    peers.hear('c', 2_000)
    peers.hear('c', 900)
    assert.is(peers.silentMs('c', 2_500), 500)
    const first = peers.nextDue(INTERVAL_MS, 2_000)
    assert.is(first?.id, 'b')
    const rounds = (Number(first?.dueMs) - 1_000) / (2 * INTERVAL_MS)
    assert.ok(rounds >= 0.75 && rounds <= 1.25)
    peers.postpone('b', 3_000)
    assert.is(peers.nextDue(INTERVAL_MS, 3_000)?.id, 'c')
    assert.is(peers.silentMs('b', 3_000), 2_000, 'a probe does not count as a message from the member')
  }
})

test('a dead neighbour is replaced by another member', () => {
  const peers = new Peers('a', seededRandom(3))
  for (let i = 0; i < 100; i++) peers.set(member(`n${i}`))
  for (let deaths = 0; deaths < 90; deaths++) {
    const [victim] = peers.neighbours
    peers.set(member(victim!, { state: 'dead' }))
    assert.not(peers.neighbours.has(victim!))
    assert.ok(peers.neighbours.size >= 2)
  }
  assert.ok(peers.isFullMesh)
})

test('helpers are neighbours of both nodes first, then of either', () => {
  const peers = new Peers('a', seededRandom(3))
  for (let i = 0; i < 100; i++) peers.set(member(`n${i}`))
  const [target] = peers.neighbours
  const theirs = computeNeighbours(
    target!,
    ['a', ...peers.all().map(({ id }) => id)].filter(id => id !== target),
  )
  const helpers = peers.pickHelpers(5, target!, 'all').map(({ id }) => id)
  assert.is(new Set(helpers).size, 5)
  assert.ok(helpers.filter(id => peers.neighbours.has(id)).length >= 3)
  assert.ok(helpers.filter(id => theirs.has(id)).length >= 2)
  assert.not(helpers.includes(target!))
  for (const { id } of peers.pickHelpers(5, target!, 'near')) assert.ok(peers.neighbours.has(id))
  const ofBoth = [...theirs].filter(id => peers.neighbours.has(id))
  assert.equal(new Set(ofBoth.filter(id => !helpers.includes(id))), new Set())
  // `few` uses no other helpers, or a single one if there is no neighbour of both.
  const few = peers.pickHelpers(5, target!, 'few').map(({ id }) => id)
  assert.is(few.length, Math.max(1, ofBoth.length))
  assert.ok(ofBoth.every(id => few.includes(id)))
})

test('members that are dead or have left are not probed', () => {
  const peers = new Peers('a', seededRandom(1))
  peers.set(member('b', { state: 'dead' }))
  peers.set(member('c', { state: 'left' }))
  assert.is(peers.nextDue(INTERVAL_MS, 0), null)
  peers.set(member('d', { state: 'suspect' }))
  assert.is(peers.nextDue(INTERVAL_MS, 0)?.id, 'd')
})

test('a random choice contains no member twice and only matching ones', () => {
  const peers = new Peers('a', seededRandom(2))
  for (let i = 0; i < 10; i++) peers.set(member(`n${i}`, { state: i < 4 ? 'alive' : 'dead' }))
  const ids = peers.pick(8, ({ state }) => state === 'alive').map(({ id }) => id)
  assert.equal(ids.sort(), ['n0', 'n1', 'n2', 'n3'])
})

test('every preset is valid, and suspicions grow slowly with the size of a cluster', () => {
  for (const options of [lan(1), lan(5), lan(1_000), local(3), local(100)]) checkOptions(options)
  assert.ok(lan(1_000).suspicionMinMs <= 1.6 * lan(5).suspicionMinMs)
})

test('a preset without time for helpers is rejected', () => {
  assert.throws(() => checkOptions({ ...lan(5), probeTimeoutMs: lan(5).probeDeadlineMs }), /helpers/)
})

test.run()
