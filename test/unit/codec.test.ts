import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Failure } from '../../node/diagnostics/errors.ts'
import { decode, encode, encodeSteps } from '../../node/encoding/codec.ts'

const isRefused = (bytes: Uint8Array): boolean => {
  try {
    decode(bytes)
    return false
  } catch (thrown) {
    return thrown instanceof Failure && thrown.code === 'E_INVALID'
  }
}

test('plain data is decoded as it was encoded', () => {
  const value = { text: 'ü', list: [1, -1, 2 ** 40, 0.5, null, true], nested: { empty: {} } }
  assert.equal(decode(encode(value)), value)
})

test('a record with long lists is encoded in steps to the same bytes', () => {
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

test('bytes that are not msgpack are refused', () => {
  const cutOff = new Uint8Array([0x92, 0x01])
  const withMore = new Uint8Array([0x01, 0x01])
  for (const bytes of [cutOff, withMore, new Uint8Array(0)]) assert.ok(isRefused(bytes), `${bytes}`)
})

test('a message gets no more memory than its bytes can fill', () => {
  const before = process.resourceUsage().maxRSS
  // Arrays and maps of 32 million items, then byte arrays and texts of 4 GB.
  for (const type of [0xdd, 0xdf])
    assert.ok(isRefused(Uint8Array.of(type, 0x01, 0xff, 0xff, 0xff)), `${type}`)
  for (const type of [0xc6, 0xdb])
    assert.ok(isRefused(Uint8Array.of(type, 0xff, 0xff, 0xff, 0xff)), `${type}`)
  // Arrays in arrays, each of which claims all bytes that are left.
  const nested = new Uint8Array(2 ** 20)
  for (let at = 0; at + 5 <= 5_000; at += 5) new DataView(nested.buffer, at).setUint8(0, 0xdd)
  for (let at = 0; at + 5 <= 5_000; at += 5) new DataView(nested.buffer, at + 1).setUint32(0, 2 ** 20 - 5_000)
  assert.ok(isRefused(nested), 'nested arrays')
  const grownMB = (process.resourceUsage().maxRSS - before) / 1024
  assert.ok(grownMB < 64, `${grownMB.toFixed(0)} MB more`)
})

test('nesting that is too deep is refused', () => {
  assert.ok(isRefused(Buffer.alloc(200_000, 0x91)), 'arrays')
  assert.ok(isRefused(Buffer.alloc(200_000, Buffer.of(0x81, 0xa0))), 'objects')
})

test('a long text leaves no large buffer behind', () => {
  const text = 'x'.repeat(1_000_000)
  const [large, small] = [encode(text), encode('small')]
  assert.equal([decode(large), decode(small)], [text, 'small'])
  for (const { buffer } of [large, small])
    assert.ok(buffer.byteLength < 2_000_000, `${buffer.byteLength} bytes are kept`)
})

test.run()
