/** DNS messages as bytes: what is asked, and what fits into an answer. */
import packet from 'dns-packet'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DnsRecord } from '../../../../node/network/dns/answer.ts'
import {
  type Query,
  RCODE,
  readQuery,
  STREAM_SIZE_MAX,
  writeAnswer,
} from '../../../../node/network/dns/message.ts'

const RECURSION = 0x100
const ask = (name: string, type = 'A'): Buffer =>
  packet.encode({ type: 'query', id: 77, flags: RECURSION, questions: [{ name, type }] })

/** With an EDNS record that tells the size. */
const askInSize = (name: string, udpPayloadSize: number): Buffer => {
  const question = ask(name)
  question.writeUInt16BE(1, 10)
  return Buffer.concat([question, packet.answer.encode({ name: '.', type: 'OPT', udpPayloadSize })])
}

const queryOf = (bytes: Buffer): Query => {
  const query = readQuery(bytes)
  if (query === null || Buffer.isBuffer(query)) throw new Error('it is no question')
  return query
}

const addresses = (count: number): DnsRecord[] =>
  Array.from({ length: count }, (_, i) => ({ type: 'A', name: 'Web.shop', ttl: 5, data: `10.80.1.${i}` }))

const own = { result: RCODE.fine, isOwn: true }

test('an answer repeats number and question, and holds the records', () => {
  const query = queryOf(ask('Web.shop'))
  assert.is(query.question.name, 'Web.shop')
  const records: DnsRecord[] = [
    { type: 'CNAME', name: 'Web.shop', ttl: 30, data: 'other.shop' },
    { type: 'A', name: 'other.shop', ttl: 5, data: '10.80.1.2' },
    { type: 'SRV', name: 'Web.shop', ttl: 5, data: { priority: 0, weight: 10, port: 80, target: 'a.b' } },
  ]
  const answer = packet.decode(writeAnswer(query, { ...own, records }, query.sizeMax))
  assert.is(answer.id, 77)
  assert.is(answer.questions[0]?.name, 'Web.shop')
  assert.equal(
    answer.answers.map(({ type, name, ttl, data }) => ({ type, name, ttl, data })),
    records,
  )
})

test('what does not fit is left out, and the client is told', () => {
  const count = (bytes: Buffer, sizeMax?: number): readonly [number, boolean] => {
    const query = queryOf(bytes)
    const written = writeAnswer(query, { ...own, records: addresses(100) }, sizeMax ?? query.sizeMax)
    assert.ok(written.length <= (sizeMax ?? query.sizeMax), `${written.length} bytes`)
    const { answers, flags } = packet.decode(written)
    return [answers.length, (flags & 0x200) !== 0]
  }
  assert.equal(count(ask('Web.shop')), [30, true], 'in 512 bytes')
  assert.equal(count(askInSize('Web.shop', 900)), [53, true])
  assert.equal(count(askInSize('Web.shop', 65_535)), [74, true], 'larger datagrams get lost')
  assert.equal(count(askInSize('Web.shop', 100)), [29, true], 'each client takes 512 bytes')
  assert.equal(count(ask('Web.shop'), STREAM_SIZE_MAX), [100, false])
})

test('an answer without records tells how long that holds', () => {
  const query = queryOf(askInSize('no.shop.tutti', 1_000))
  const written = writeAnswer(query, { ...own, result: RCODE.unknown, records: [] }, 512)
  assert.is(written.readUInt16BE(2) & 15, 3)
  assert.is(written.readUInt16BE(8), 1, 'an SOA record')
  assert.equal(packet.decode(written).answers, [])
})

test('answers are ignored, and malformed questions refused', () => {
  const answer = ask('web')
  answer.writeUInt16BE(0x8100, 2)
  assert.is(readQuery(answer), null)
  assert.is(readQuery(Buffer.alloc(11)), null)
  const resultOf = (bytes: Buffer): number | null => {
    const refusal = readQuery(bytes)
    return Buffer.isBuffer(refusal) ? refusal.readUInt16BE(2) & 15 : null
  }
  const without = ask('web')
  without.writeUInt16BE(0, 4)
  assert.is(resultOf(without), RCODE.malformed, 'no question')
  assert.is(resultOf(ask('web').subarray(0, 15)), RCODE.malformed, 'half a question')
  const update = ask('web')
  update.writeUInt16BE(5 << 11, 2)
  assert.is(resultOf(update), RCODE.notDone)
})

test.run()
