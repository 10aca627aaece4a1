import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { decode, encode, encodeSteps } from '../../../node/encoding/codec.ts'

const isRejected = (bytes: Uint8Array): boolean => {
  try {
    decode(bytes)
    return false
  } catch (thrown) {
    return thrown instanceof Failure && thrown.code === 'E_INVALID'
  }
}

test('plain data survives a round trip', () => {
  const value = { text: 'ü', list: [1, -1, 2 ** 40, 0.5, null, true], nested: { empty: {} } }
  assert.equal(decode(encode(value)), value)
})

test('incremental encoding of a record with long arrays yields the same bytes as encode', () => {
  const listOf = (length: number) => Array.from({ length }, (_, number) => ({ number, name: `é${number}` }))
  const lists = [0, 1, 15, 16, 100, 101, 70_000].map(length => [`list ${length}`, listOf(length)])
  const record = { text: 'ü', none: null, ...Object.fromEntries(lists), nested: { list: listOf(3) } }
  const steps = encodeSteps(record)
  let stepCount = 0
  let last: IteratorResult<undefined, Uint8Array> = steps.next()
  for (; !last.done; last = steps.next()) stepCount++
  assert.ok(stepCount > 700)
  assert.is(Buffer.compare(last.value, encode(record)), 0)
})

test('decoded byte arrays share the memory of the message', () => {
  const bytes = new Uint8Array(encode({ data: new Uint8Array([1, 2, 3]) }))
  const { data } = decode(bytes) as { data: Uint8Array }
  assert.equal([...data], [1, 2, 3])
  assert.is(data.buffer, bytes.buffer)
})

test('invalid msgpack is rejected', () => {
  const cutOff = new Uint8Array([0x92, 0x01])
  const withMore = new Uint8Array([0x01, 0x01])
  for (const bytes of [cutOff, withMore, new Uint8Array(0)]) assert.ok(isRejected(bytes), `${bytes}`)
})

test('a forged length prefix cannot allocate more memory than the message can fill', () => {
  const before = process.resourceUsage().maxRSS
  // Arrays and maps of 32 million items, then byte arrays and strings of 4 GB.
  for (const type of [0xdd, 0xdf])
    assert.ok(isRejected(Uint8Array.of(type, 0x01, 0xff, 0xff, 0xff)), `${type}`)
  for (const type of [0xc6, 0xdb])
    assert.ok(isRejected(Uint8Array.of(type, 0xff, 0xff, 0xff, 0xff)), `${type}`)
  // Nested arrays, each of which claims all remaining bytes.
  const nested = new Uint8Array(2 ** 20)
  for (let at = 0; at + 5 <= 5_000; at += 5) new DataView(nested.buffer, at).setUint8(0, 0xdd)
  for (let at = 0; at + 5 <= 5_000; at += 5) new DataView(nested.buffer, at + 1).setUint32(0, 2 ** 20 - 5_000)
  assert.ok(isRejected(nested), 'nested arrays')
  const grownMB = (process.resourceUsage().maxRSS - before) / 1024
  assert.ok(grownMB < 64, `memory grew by ${grownMB.toFixed(0)} MB`)
})

test('excessive nesting is rejected', () => {
  assert.ok(isRejected(Buffer.alloc(200_000, 0x91)), 'arrays')
  assert.ok(isRejected(Buffer.alloc(200_000, Buffer.of(0x81, 0xa0))), 'objects')
})

test('encoding a long string retains no oversized buffer', () => {
  const text = 'x'.repeat(1_000_000)
  const [large, small] = [encode(text), encode('small')]
  assert.equal([decode(large), decode(small)], [text, 'small'])
  for (const { buffer } of [large, small])
    assert.ok(buffer.byteLength < 2_000_000, `${buffer.byteLength} bytes are retained`)
})

test.run()
