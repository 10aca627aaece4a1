import type { IncomingMessage, ServerResponse } from 'node:http'
import { Readable } from 'node:stream'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { bodyReaders, readJson } from '../../../../node/api/http/body.ts'
import { plainConnection } from '../../../../node/api/http/client-connection.ts'
import { systemClock } from '../../../../node/async/clock.ts'
import { type ErrorCode, failureOf } from '../../../../node/diagnostics/errors.ts'
import { virtualClock } from '../../../harness/virtual-clock.ts'

const read = (text: string): Promise<unknown> =>
  readJson({ lengthBytes: null, bytes: Readable.from([Buffer.from(text)]) }, systemClock())

test('numbers in string fields keep their source text, and other numbers are parsed', async () => {
  const container = '{"env":{"A":1.10,"B":12345678901234567890,"C":7,"D":true},"command":["x",1e3,-0]}'
  assert.equal(await read(`{"count":1.0,"pod":{"labels":{"v":2.50},"containers":[${container}]}}`), {
    count: 1,
    pod: {
      labels: { v: '2.50' },
      containers: [
        { env: { A: '1.10', B: '12345678901234567890', C: 7, D: true }, command: ['x', '1e3', '-0'] },
      ],
    },
  })
})

test('an empty body is undefined, and a malformed or deeply nested one is rejected', async () => {
  assert.is(await read(' '), undefined)
  for (const [text, pattern] of [
    ['{"a":1.10', /not valid JSON/],
    ['['.repeat(10_000), /more than 64 levels/],
  ] as const)
    await read(text).then(
      () => assert.unreachable(text),
      (thrown: Error) => assert.match(thrown.message, pattern),
    )
})

test('a small body that has arrived in several chunks is taken whole', async () => {
  const message = Object.assign(new Readable({ read() {} }), { headers: { 'content-length': '7' } })
  for (const chunk of ['{"a"', ':1}', null]) message.push(chunk)
  // A flowing stream returns one chunk for each `read()`, as every stream does since Node.js 26.
  message.resume()
  const client = plainConnection(message as IncomingMessage, {} as ServerResponse, { expectsContinue: false })
  assert.equal(await readJson(client.body, systemClock()), { a: 1 })
})

/** Sends one byte after each pause. Returns the number of bytes read, or the error code. */
const readSlowly = async (
  reader: 'body' | 'bytes',
  pausesMs: readonly number[],
): Promise<number | ErrorCode> => {
  const clock = virtualClock()
  async function* send(): AsyncGenerator<Uint8Array> {
    for (const pauseMs of pausesMs) {
      await new Promise<void>(resolve => {
        clock.after(pauseMs, resolve)
        setImmediate(() => clock.advance(pauseMs))
      })
      yield Buffer.from('1')
    }
  }
  const request = bodyReaders({ lengthBytes: null, bytes: { [Symbol.asyncIterator]: send } }, clock)
  try {
    if (reader === 'body') return String(await request.body()).length
    let count = 0
    for await (const chunk of request.bytes()) count += chunk.byteLength
    return count
  } catch (thrown) {
    return failureOf(thrown).code
  }
}

test('an upload has an idle timeout, but no total timeout', async () => {
  assert.is(await readSlowly('bytes', [20_000, 20_000, 20_000, 20_000]), 4)
  assert.is(await readSlowly('bytes', [20_000, 31_000]), 'E_REQUEST_TIMEOUT')
})

test('a JSON body has a total timeout of 30 s', async () => {
  assert.is(await readSlowly('body', [14_000, 14_000]), 2)
  assert.is(await readSlowly('body', [20_000, 20_000]), 'E_REQUEST_TIMEOUT')
})

test.run()
