/** Lingering close gives a slow client time to read what was sent. */
import { duplexPair } from 'node:stream'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { closeSoon, TAKEOVER_CLOSE_DELAY_MS } from '../../../../node/api/http/connections.ts'
import { virtualClock } from '../../../harness/virtual-clock.ts'

test('a hijacked connection stays open for a while, so a slow client can still write and read the rest', async () => {
  const clock = virtualClock()
  const [server, client] = duplexPair()
  server.write('exit')
  void closeSoon(server, clock, TAKEOVER_CLOSE_DELAY_MS)
  clock.advance(5_000)
  assert.not.ok(server.destroyed, 'the connection is still open for writes')
  client.write('late')
  assert.is(String(await client.toArray()), 'exit')
  clock.advance(TAKEOVER_CLOSE_DELAY_MS)
  assert.ok(server.destroyed, 'the connection is destroyed even if the client never closes it')
})

test.run()
