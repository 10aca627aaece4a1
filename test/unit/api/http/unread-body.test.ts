/** A small body that no route reads is taken in before the reply, so that its client does not write into a closed connection. */
import { PassThrough } from 'node:stream'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { ClientConnection } from '../../../../node/api/http/client-connection.ts'
import { drainBody } from '../../../../node/api/http/unread-body.ts'
import { virtualClock } from '../../../harness/virtual-clock.ts'

const begin = (lengthBytes: number | null, headers: Readonly<Record<string, string>> = {}) => {
  const message = Object.assign(new PassThrough(), { headers })
  const clock = virtualClock()
  let isTaken = false
  const client = { message, body: { lengthBytes }, isReusable: () => false } as unknown as ClientConnection
  const taken = drainBody(client, clock).then(() => {
    isTaken = true
  })
  return { message, clock, taken, isTaken: () => isTaken }
}

const turn = () => new Promise(resolve => setImmediate(resolve))

test('the reply waits for the end of a small body, also of one in chunks', async () => {
  for (const { message, taken, isTaken } of [begin(4), begin(null, { 'transfer-encoding': 'chunked' })]) {
    message.write('bo')
    await turn()
    assert.not(isTaken())
    message.end('dy')
    await taken
  }
})

test('it does not wait long, and not for a body that is large or not sent yet', async () => {
  const slow = begin(4)
  await turn()
  assert.not(slow.isTaken())
  slow.clock.advance(300)
  await slow.taken
  await begin(1024 * 1024).taken
  await begin(null).taken
  await begin(4, { expect: '100-continue' }).taken
})

test.run()
