/** The DNS wire format: parsing queries, and encoding and truncating responses. */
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
const encodeQuery = (name: string, type = 'A'): Buffer =>
  packet.encode({ type: 'query', id: 77, flags: RECURSION, questions: [{ name, type }] })

/** Encodes a query with an EDNS record that advertises the UDP payload size. */
const encodeEdnsQuery = (name: string, udpPayloadSize: number): Buffer => {
  const question = encodeQuery(name)
  question.writeUInt16BE(1, 10)
  return Buffer.concat([question, packet.answer.encode({ name: '.', type: 'OPT', udpPayloadSize })])
}

const parseQuery = (bytes: Buffer): Query => {
  const query = readQuery(bytes)
  if (query === null || Buffer.isBuffer(query)) throw new Error('the message is not a valid query')
  return query
}

const addresses = (count: number): DnsRecord[] =>
  Array.from({ length: count }, (_, i) => ({ type: 'A', name: 'Web.shop', ttl: 5, data: `10.80.1.${i}` }))

const own = { result: RCODE.fine, isOwn: true }

test('a response echoes the id and the question, and contains the records', () => {
  const query = parseQuery(encodeQuery('Web.shop'))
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

test('an oversized response is truncated and has the TC flag', () => {
  const count = (bytes: Buffer, sizeMax?: number): readonly [number, boolean] => {
    const query = parseQuery(bytes)
    const written = writeAnswer(query, { ...own, records: addresses(100) }, sizeMax ?? query.sizeMax)
    assert.ok(written.length <= (sizeMax ?? query.sizeMax), `${written.length} bytes`)
    const { answers, flags } = packet.decode(written)
    return [answers.length, (flags & 0x200) !== 0]
  }
  assert.equal(count(encodeQuery('Web.shop')), [30, true], 'in 512 bytes')
  assert.equal(count(encodeEdnsQuery('Web.shop', 900)), [53, true])
  assert.equal(
    count(encodeEdnsQuery('Web.shop', 65_535)),
    [74, true],
    'the size is capped, because larger datagrams get lost',
  )
  assert.equal(count(encodeEdnsQuery('Web.shop', 100)), [29, true], 'every client accepts 512 bytes')
  assert.equal(count(encodeQuery('Web.shop'), STREAM_SIZE_MAX), [100, false])
})

test('a response without records has an SOA record for negative caching', () => {
  const query = parseQuery(encodeEdnsQuery('no.shop.tutti', 1_000))
  const written = writeAnswer(query, { ...own, result: RCODE.unknown, records: [] }, 512)
  assert.is(written.readUInt16BE(2) & 15, 3)
  assert.is(written.readUInt16BE(8), 1, 'an SOA record')
  assert.equal(packet.decode(written).answers, [])
})

test('responses are ignored, and malformed queries are rejected', () => {
  const answer = encodeQuery('web')
  answer.writeUInt16BE(0x8100, 2)
  assert.is(readQuery(answer), null)
  assert.is(readQuery(Buffer.alloc(11)), null)
  const resultOf = (bytes: Buffer): number | null => {
    const refusal = readQuery(bytes)
    return Buffer.isBuffer(refusal) ? refusal.readUInt16BE(2) & 15 : null
  }
  const without = encodeQuery('web')
  without.writeUInt16BE(0, 4)
  assert.is(resultOf(without), RCODE.malformed, 'no question')
  assert.is(resultOf(encodeQuery('web').subarray(0, 15)), RCODE.malformed, 'half a question')
  const update = encodeQuery('web')
  update.writeUInt16BE(5 << 11, 2)
  assert.is(resultOf(update), RCODE.notDone)
})

test.run()
