// Anti-entropy: two nodes compare their views, and send only what differs.
import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { HashTree, pathOf } from '../../../gossip/hash-tree.ts'
import { lan, type Member, type Message, type Rumor, Swim } from '../../../gossip/index.ts'
import { encode } from '../../../node/encoding/codec.ts'
import { member, seededRandom } from './cluster.ts'
import { Driver } from './driver.ts'

type Sync = Message & { readonly type: 'sync' }

const named = (count: number): string[] => Array.from({ length: count }, (_, i) => `n${i}`)

/** Two nodes of one cluster, each with the members that it knows. Both have joined. */
class Pair {
  readonly nodes: ReadonlyMap<string, Swim>
  /** All messages between the two, in order. */
  readonly sent: Sync[] = []

  constructor(one: readonly Member[], other: readonly Member[]) {
    this.nodes = new Map([
      ['one', started('one', [member('other'), ...one])],
      ['other', started('other', [member('one'), ...other])],
    ])
  }

  /** `one` connects to `other`, which was dead in its view. So it compares views, until there are no more messages. */
  compare(): void {
    const parts = [['', 0]] as const
    this.#deliver('one', 'other', { type: 'sync', wantsReply: true, rumors: [], parts })
  }

  members(id: string): readonly Member[] {
    return this.nodes.get(id)!.members()
  }

  get bytes(): number {
    return this.sent.reduce((sum, message) => sum + encode(message).byteLength, 0)
  }

  #deliver(from: string, to: string, message: Sync): void {
    const { send } = this.nodes.get(to)!.step({ type: 'receive', nowMs: 10, from, message })
    for (const sent of send) {
      if (sent.message.type !== 'sync' || sent.to !== from) continue
      this.sent.push(sent.message)
      assert.ok(this.sent.length < 20, 'the comparison terminates')
      this.#deliver(to, from, sent.message)
    }
  }
}

const started = (id: string, members: readonly Member[]): Swim => {
  const swim = new Swim(member(id), lan(members.length), seededRandom(1))
  swim.step({ type: 'join', nowMs: 0, members })
  swim.step({ type: 'start', nowMs: 0 })
  const joined: Sync = { type: 'sync', wantsReply: false, rumors: [] }
  swim.step({ type: 'receive', nowMs: 1, from: members[0]!.id, message: joined })
  return swim
}

const incarnations = fc.array(fc.integer({ min: 1, max: 3 }), { minLength: 1, maxLength: 60 })

test('after one comparison both nodes know the newest claims about all members', () => {
  fc.assert(
    fc.property(incarnations, fc.infiniteStream(fc.integer({ min: 1, max: 3 })), (incarnations, others) => {
      const one = incarnations.map((incarnation, i) => member(`n${i}`, { incarnation }))
      const other = incarnations.map((_, i) =>
        member(`n${i}`, { incarnation: others.next().value as number }),
      )
      const pair = new Pair(one, other)
      pair.compare()
      const newest = one.map(({ incarnation }, i) => Math.max(incarnation, other[i]!.incarnation))
      for (const id of ['one', 'other'])
        assert.equal(
          one.map(known => pair.members(id).find(found => found.id === known.id)?.incarnation),
          newest,
        )
    }),
  )
})

test('one difference costs about the same with a thousand members as with a hundred', () => {
  const bytesAmong = (size: number): number => {
    const members = named(size).map(id => member(id))
    const pair = new Pair([member('n0', { incarnation: 2 }), ...members.slice(1)], members)
    pair.compare()
    assert.is(pair.members('other').find(({ id }) => id === 'n0')?.incarnation, 2)
    return pair.bytes
  }
  const [hundred, thousand] = [bytesAmong(100), bytesAmong(1_000)]
  assert.ok(thousand < 1.5 * hundred && thousand < 1_500, `${hundred} and ${thousand} bytes`)
})

test('a lasting difference does not cause endless messages', () => {
  // One of them knows a member that the roster of the other does not contain.
  const members = named(100).map(id => member(id))
  const pair = new Pair([member('unknown'), ...members], members)
  pair.compare()
  assert.ok(pair.sent.length <= 5)
  assert.is(
    pair.members('other').find(({ id }) => id === 'unknown'),
    undefined,
  )
})

test('a comparison starts with one hash, and a peer with an equal view sends no response', () => {
  const driver = new Driver(['b', 'c'])
  driver.step({ type: 'receive', from: 'b', message: { type: 'sync', wantsReply: false, rumors: [] } })
  driver.wait(6_000)
  driver.clearEffects()
  driver.step({ type: 'peerConnected', id: 'b' })
  const request = driver.sentOf('sync', 'b')[0]!
  assert.equal(
    request.parts?.map(([path]) => path),
    [''],
  )
  assert.equal(
    request.rumors.map(rumor => rumor.member.id),
    ['b', 'a'],
  )
  driver.clearEffects()
  driver.receives('b', { type: 'sync', wantsReply: true, rumors: [], parts: request.parts ?? [] })
  assert.equal(driver.sentOf('sync'), [])
})

test('an older node, which does not know parts, gets the whole view', () => {
  const driver = new Driver(['b', 'c'])
  driver.receives('b', { type: 'sync', wantsReply: true, rumors: [] })
  const reply = driver.sentOf('sync', 'b')[0]!
  assert.is(reply.parts, undefined)
  assert.equal(reply.rumors.map(rumor => rumor.member.id).sort(), ['a', 'b', 'c'])
})

test('a whole view is sent in messages of limited size', () => {
  const driver = new Driver(named(2_000))
  driver.receives('n0', { type: 'sync', wantsReply: true, rumors: [] })
  const replies = driver.sentOf('sync', 'n0')
  assert.ok(replies.length > 1)
  assert.is(new Set(replies.flatMap(({ rumors }) => rumors.map(rumor => rumor.member.id))).size, 2_001)
  for (const reply of replies) assert.ok(encode(reply).byteLength < 128 * 1_024)
})

const isNews = ({ member }: Rumor): boolean => member.incarnation > 1

/** The incarnations of `id` that were sent in rounds of gossip. */
const sentIncarnationsOf = (driver: Driver, id: string): number[] =>
  driver
    .sentOf('gossip')
    .flatMap(({ rumors }) => rumors)
    .filter(({ member }) => member.id === id)
    .map(({ member }) => member.incarnation)

test('a joining node does not gossip the view that it receives', () => {
  const driver = new Driver(['b', 'c', 'd'])
  const news = { member: member('c', { incarnation: 7 }), by: 'c' }
  driver.receives('b', { type: 'sync', wantsReply: false, rumors: [news] })
  assert.is(driver.member('c').incarnation, 7)
  driver.wait(300)
  assert.not(sentIncarnationsOf(driver, 'c').includes(7))
})

test('a published rumour is piggybacked on a few messages, without rounds of gossip', () => {
  const driver = new Driver(['b', 'c', 'd'])
  driver.step({
    type: 'rumorReceived',
    from: 'b',
    rumor: { member: member('b', { incarnation: 2 }), by: 'b' },
  })
  for (let sequence = 1; sequence <= 5; sequence++)
    driver.receives('c', { type: 'ping', sequence, rumors: [] })
  const carried = driver.sentOf('ack', 'c').map(({ rumors }) => rumors.some(isNews))
  assert.equal(carried, [true, true, true, false, false])
  driver.wait(300)
  assert.not(sentIncarnationsOf(driver, 'b').includes(2))
})

test('the hash depends on the claims, not on their order', () => {
  const claims = named(50).map(id => member(id))
  const [one, other] = [new HashTree(), new HashTree()]
  for (const claim of claims) one.add(claim)
  for (const claim of claims.toReversed()) other.add(claim)
  assert.is(one.hash(''), other.hash(''))
  other.remove(claims[7]!)
  other.add(member('n7', { state: 'suspect' }))
  assert.is.not(one.hash(''), other.hash(''))
  assert.is.not(one.hash(pathOf('n7')), other.hash(pathOf('n7')))
})

test('similar changes of many members do not cancel out in the hash', () => {
  const hashes = new Set<number>()
  for (let changed = 0; changed <= 500; changed++) {
    const digest = new HashTree()
    for (const [i, id] of named(500).entries()) digest.add(member(id, { incarnation: i < changed ? 2 : 1 }))
    hashes.add(digest.hash(''))
  }
  assert.is(hashes.size, 501)
})

test.run()
