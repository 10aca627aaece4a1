// Malformed, mutated and false input. Nothing throws, and only allowed changes happen.
import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { isMessage, isRumor, lan, type Member, type Message, Swim } from '../../../gossip/index.ts'
import { isRunning } from '../../../gossip/member.ts'
import { decode, encode } from '../../../node/encoding/codec.ts'
import { Cluster, member, seededRandom } from './cluster.ts'

const PEERS = ['b', 'c', 'd']

const started = (): Swim => {
  const swim = new Swim(member('a'), lan(4), seededRandom(3))
  swim.step({ type: 'join', nowMs: 0, members: PEERS.map(id => member(id)) })
  swim.step({ type: 'start', nowMs: 0 })
  return swim
}

const recorded: readonly Message[] = (() => {
  const sent: Message[] = []
  const cluster = new Cluster(1, lan(4))
  cluster.onSend = (_from, _to, message) => sent.push(message)
  cluster.startAll(['a', ...PEERS])
  cluster.run(3_000)
  cluster.kill('c')
  cluster.run(4_000)
  return sent
})()

const ids = fc.constantFrom('a', 'b', 'c', 'd', 'ghost')
const claim = fc.record({
  id: ids,
  incarnation: fc.oneof(fc.nat(5), fc.nat(2 ** 30), fc.constant(2 ** 48 - 1)),
  state: fc.constantFrom('alive', 'suspect', 'dead', 'left'),
  addresses: fc.array(fc.string(), { maxLength: 3 }),
  metadata: fc.dictionary(fc.string(), fc.string(), { maxKeys: 3, noNullPrototype: true }),
})
const rumor = fc.record(
  { member: claim, by: ids, isRefused: fc.boolean() },
  { requiredKeys: ['member', 'by'] },
)
const rumors = fc.array(rumor, { maxLength: 5 })
/** One rumour for each member at most, so that each change comes from one claim. */
const single = fc.uniqueArray(rumor, { maxLength: 5, selector: ({ member: { id } }) => id })
const parts = fc.array(fc.tuple(fc.constantFrom('', '0', 'a', 'ff', '7c'), fc.nat()), { maxLength: 40 })
/** Well-formed messages with arbitrary content. */
const hostileWith = (rumors: fc.Arbitrary<unknown>): fc.Arbitrary<Message> =>
  fc.oneof(
    fc.record({ type: fc.constantFrom('ping', 'ack', 'nack'), sequence: fc.nat(), rumors }),
    fc.record({ type: fc.constant('ping-request'), sequence: fc.nat(), target: ids, rumors }),
    fc.record({ type: fc.constant('gossip'), rumors }),
    fc.record(
      { type: fc.constant('sync'), wantsReply: fc.boolean(), rumors, parts, told: parts },
      { requiredKeys: ['type', 'wantsReply', 'rumors'] },
    ),
  ) as fc.Arbitrary<Message>
const hostile = hostileWith(rumors)

/** A recorded message with one changed byte. */
const damaged = fc
  .tuple(fc.nat(recorded.length - 1), fc.nat(), fc.integer({ min: 1, max: 255 }))
  .map(([which, where, change]) => {
    const bytes = Uint8Array.from(encode(recorded[which]))
    const at = where % bytes.length
    bytes[at] = (bytes[at] as number) ^ change
    try {
      return decode(bytes)
    } catch {
      return undefined
    }
  })

/** Validates a message before delivering it, as the actor does. */
const receive = (swim: Swim, from: string, value: unknown, nowMs: number): boolean => {
  if (!isMessage(value)) return false
  swim.step({ type: 'receive', nowMs, from, message: value })
  return true
}

test('no message from a peer makes the core throw or stop responding', () => {
  fc.assert(
    fc.property(fc.array(fc.tuple(ids, fc.oneof(hostile, damaged)), { maxLength: 30 }), sent => {
      const swim = started()
      for (const [position, [from, value]] of sent.entries()) {
        receive(swim, from, value, 10 + position)
        if (isRumor(value)) swim.step({ type: 'rumorReceived', nowMs: 10 + position, from, rumor: value })
      }
      const ping: Message = { type: 'ping', sequence: 7, rumors: [] }
      const { send } = swim.step({ type: 'receive', nowMs: 100, from: 'b', message: ping })
      assert.ok(
        send.some(({ to, message }) => to === 'b' && message.type === 'ack' && message.sequence === 7),
      )
    }),
    { numRuns: 300 },
  )
})

test('only a member itself can end its membership at once, and no peer adds or moves another', () => {
  fc.assert(
    fc.property(fc.array(fc.tuple(ids, hostileWith(single)), { maxLength: 30 }), sent => {
      const swim = started()
      for (const [from, message] of sent) {
        const before = new Map(swim.members().map(known => [known.id, known]))
        receive(swim, from, message, 10)
        assert.equal(
          swim.members().map(({ id }) => id),
          ['a', ...PEERS],
        )
        for (const now of swim.members()) assertAllowed(before.get(now.id) as Member, now, from)
      }
    }),
    { numRuns: 300 },
  )
})

/** Checks the change of one member by one message. */
const assertAllowed = (before: Member, now: Member, from: string): void => {
  if (before === now) return
  assert.ok(now.incarnation >= before.incarnation, 'an incarnation never decreases')
  if (now.id === 'a') {
    assert.is(now.state, 'alive')
    assert.equal(now.addresses, before.addresses)
    return
  }
  assert.ok(PEERS.includes(from), 'a non-member changes nothing')
  if (isRunning(before) && !isRunning(now)) assert.is(from, now.id, 'only the member itself leaves at once')
  const hasMoved = now.addresses.join() !== before.addresses.join()
  if (hasMoved && now.state !== 'alive') assert.ok(now.incarnation > before.incarnation || from === now.id)
}

test('malformed messages change nothing', () => {
  const anything = fc.oneof(fc.anything(), damaged)
  fc.assert(
    fc.property(fc.array(anything, { maxLength: 20 }), values => {
      const swim = started()
      const before = swim.members()
      const refused = values.filter(value => !isMessage(value))
      for (const value of refused) assert.not(receive(swim, 'b', value, 10))
      assert.equal(swim.members(), before)
    }),
    { numRuns: 200 },
  )
})

test('timers of any kind are harmless, in any order and at any time', () => {
  const timer = fc.record({
    type: fc.constantFrom(
      'probe-round',
      'direct-timeout',
      'probe-deadline',
      'relay-deadline',
      'gossip-round',
    ),
    token: fc.nat(),
    sequence: fc.nat(),
    dueMs: fc.nat(10_000),
  })
  fc.assert(
    fc.property(fc.array(timer, { maxLength: 30 }), timers => {
      const swim = started()
      for (const fired of timers) swim.step({ type: 'timerFired', nowMs: 5_000, timer: fired })
      assert.ok(swim.members().every(isRunning))
    }),
  )
})

test.run()
