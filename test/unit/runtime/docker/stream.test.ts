import { Readable } from 'node:stream'
import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { framesOf, linesOf, type RecordEnd, recordsOfTail } from '../../../../node/runtime/docker/stream.ts'

const frame = (stream: 1 | 2, text: string): Buffer => {
  const payload = Buffer.from(text)
  const header = Buffer.alloc(8)
  header[0] = stream
  header.writeUInt32BE(payload.length, 4)
  return Buffer.concat([header, payload])
}

const cut = (bytes: Buffer, sizes: readonly number[]): Buffer[] => {
  const pieces: Buffer[] = []
  let at = 0
  for (let n = 0; at < bytes.length; n++) {
    const size = sizes[n % sizes.length] ?? 1
    pieces.push(bytes.subarray(at, at + size))
    at += size
  }
  return pieces
}

test('frames are reassembled, however the bytes are chunked', async () => {
  const message = fc.record({
    stream: fc.constantFrom(1 as const, 2 as const),
    text: fc.string({ maxLength: 40 }),
  })
  const property = fc.asyncProperty(
    fc.array(message, { maxLength: 12 }),
    fc.array(fc.integer({ min: 1, max: 30 }), { minLength: 1, maxLength: 5 }),
    async (messages, sizes) => {
      const bytes = Buffer.concat(messages.map(({ stream, text }) => frame(stream, text)))
      const seen: string[] = []
      for await (const { stream, payload } of framesOf(Readable.from(cut(bytes, sizes))))
        seen.push(`${stream} ${payload}`)
      assert.equal(
        seen,
        messages.map(({ stream, text }) => `${stream === 2 ? 'stderr' : 'stdout'} ${text}`),
      )
    },
  )
  await fc.assert(property, { numRuns: 100 })
})

test('a split line is joined with the timestamp of its first part, separately for each stream', async () => {
  const bytes = [
    frame(1, '2026-01-01T00:00:01.5Z one\n'),
    frame(1, '2026-01-01T00:00:02Z tw'),
    frame(2, '2026-01-01T00:00:03.123456789Z err\n'),
    frame(1, '2026-01-01T00:00:03Z o\n'),
    frame(1, '2026-01-01T00:00:04+00:00 \n'),
    frame(1, '2026-01-01T00:00:05Z open'),
  ]
  const seen: [number, string, string][] = []
  for await (const { atMs, stream, line } of linesOf(Readable.from(bytes)))
    seen.push([atMs - Date.parse('2026-01-01T00:00:00Z'), stream, line])
  assert.equal(seen, [
    [1_500, 'stdout', 'one'],
    [3_123, 'stderr', 'err'],
    [2_000, 'stdout', 'two'],
    [4_000, 'stdout', ''],
    [5_000, 'stdout', 'open'],
  ])
})

test('records before a given timestamp are skipped', async () => {
  const bytes = [1, 2, 3].map(second => frame(1, `2026-01-01T00:00:0${second}.000000000Z ${second}\n`))
  const seen: string[] = []
  for await (const { line } of linesOf(Readable.from(bytes), '2026-01-01T00:00:02.000000000Z '))
    seen.push(line)
  assert.equal(seen, ['2', '3'])
})

test('recordsOfTail finds the records of the last lines, or returns null if it needs more', () => {
  const records = (text: string): RecordEnd[] =>
    text
      .split(' ')
      .map(record => ({ stream: record[0] === 'o' ? 'stdout' : 'stderr', isEnd: record[1] === '.' }))
  const all = records('o. o- e. o- o. o. e-')
  const isAll = true
  assert.equal(recordsOfTail(all, 1, isAll), { count: 1, surplus: 0 }, 'an unterminated line counts')
  assert.equal(recordsOfTail(all, 2, isAll), { count: 2, surplus: 0 })
  assert.equal(recordsOfTail(all, 3, isAll), { count: 6, surplus: 1 }, 'another line ended within this one')
  assert.equal(recordsOfTail(all, 4, isAll), { count: 6, surplus: 0 })
  assert.equal(recordsOfTail(all, 9, isAll), { count: null, surplus: 0 })
  assert.is(recordsOfTail(all, 9, false), null)
  assert.is(recordsOfTail(records('o- o- o.'), 1, false), null, 'the start of the line is unknown')
  const many = Array<RecordEnd>(200).fill({ stream: 'stdout', isEnd: true })
  assert.equal(recordsOfTail(many, 5, false), { count: 5, surplus: 0 })
})

test('the stream is closed when its reader stops', async () => {
  const source = Readable.from([frame(1, 'a'), frame(1, 'b')])
  for await (const _ of framesOf(source)) break
  assert.ok(source.destroyed)
})

test.run()
