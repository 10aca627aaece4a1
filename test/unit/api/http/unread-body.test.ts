/**
 * A small body that no route reads is drained before the response, so that the client does not write to a closed
 * connection.
 */
import { PassThrough } from 'node:stream'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { ClientConnection } from '../../../../node/api/http/client-connection.ts'
import { drainBody } from '../../../../node/api/http/unread-body.ts'
import { virtualClock } from '../../../harness/virtual-clock.ts'

const begin = (lengthBytes: number | null, headers: Readonly<Record<string, string>> = {}) => {
  const message = Object.assign(new PassThrough(), { headers })
  const clock = virtualClock()
  let isDrained = false
  const client = { message, body: { lengthBytes }, isReusable: () => false } as unknown as ClientConnection
  const drained = drainBody(client, clock).then(() => {
    isDrained = true
  })
  return { message, clock, drained, isDrained: () => isDrained }
}

const nextTick = () => new Promise(resolve => setImmediate(resolve))

test('the response waits until a small body is drained, chunked or not', async () => {
  for (const { message, drained, isDrained } of [begin(4), begin(null, { 'transfer-encoding': 'chunked' })]) {
    message.write('bo')
    await nextTick()
    assert.not(isDrained())
    message.end('dy')
    await drained
  }
})

test('draining times out, and is skipped for a large body or Expect: 100-continue', async () => {
  const slow = begin(4)
  await nextTick()
  assert.not(slow.isDrained())
  slow.clock.advance(300)
  await slow.drained
  await begin(1024 * 1024).drained
  await begin(null).drained
  await begin(4, { expect: '100-continue' }).drained
})

test.run()
