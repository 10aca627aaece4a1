import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  KeepAlive,
  PING_TIMEOUT_MS,
  REPLY_WINDOW_MS,
  SILENT_MS_MAX,
} from '../../../node/transport/keep-alive.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const world = () => {
  const clock = virtualClock()
  const pings: { readonly peer: string; readonly answer: () => void; readonly fail: () => void }[] = []
  const disconnected: string[] = []
  const keepAlive = new KeepAlive({
    clock,
    ping: peer =>
      new Promise((resolve, reject) => {
        pings.push({ peer, answer: () => resolve(null), fail: () => reject(new Error('no answer')) })
      }),
    disconnect: peer => disconnected.push(peer),
  })
  return { clock, pings, disconnected, keepAlive }
}

/** Resolves after pending ping results have been handled. */
const settled = (): Promise<void> => new Promise(resolve => setImmediate(resolve))

test('an idle connection gets no ping', () => {
  const { clock, pings } = world()
  clock.advance(10 * SILENT_MS_MAX)
  assert.equal(pings, [])
})

test('a response cancels the keep-alive timer', () => {
  const clock = virtualClock()
  let timerCount = 0
  const counted: typeof clock.after = (delayMs, action) =>
    clock.after(delayMs, () => {
      timerCount++
      action()
    })
  const keepAlive = new KeepAlive({
    clock: { ...clock, after: counted },
    ping: () => Promise.resolve(),
    disconnect: () => undefined,
  })
  keepAlive.sent('a')
  keepAlive.received('a')
  clock.advance(10 * SILENT_MS_MAX)
  assert.is(timerCount, 0)
  keepAlive.sent('a')
  clock.advance(SILENT_MS_MAX)
  assert.is(timerCount, 1)
})

test('a peer that responds to each message gets no ping', () => {
  const { clock, pings, keepAlive } = world()
  for (let count = 0; count < 20; count++) {
    keepAlive.sent('a')
    clock.advance(SILENT_MS_MAX / 4)
    keepAlive.received('a')
  }
  clock.advance(10 * SILENT_MS_MAX)
  assert.equal(pings, [])
})

test('sending a reply does not start the keep-alive timer', () => {
  const { clock, pings, keepAlive } = world()
  keepAlive.received('a')
  clock.advance(REPLY_WINDOW_MS / 2)
  keepAlive.sent('a')
  clock.advance(10 * SILENT_MS_MAX)
  assert.equal(pings, [])
})

test('an unresponsive peer gets one ping, and is disconnected if the ping fails', async () => {
  const { clock, pings, disconnected, keepAlive } = world()
  for (let count = 0; count < 9; count++) {
    keepAlive.sent('a')
    clock.advance(SILENT_MS_MAX / 4)
  }
  assert.equal(
    pings.map(({ peer }) => peer),
    ['a'],
  )
  assert.equal(disconnected, [])
  pings[0]?.fail()
  await settled()
  assert.equal(disconnected, ['a'])
})

test('after a successful ping there is no further ping until the next message', async () => {
  const { clock, pings, disconnected, keepAlive } = world()
  keepAlive.sent('a')
  clock.advance(2 * SILENT_MS_MAX)
  pings[0]?.answer()
  await settled()
  clock.advance(2 * SILENT_MS_MAX)
  assert.is(pings.length, 1)
  keepAlive.sent('a')
  clock.advance(2 * SILENT_MS_MAX)
  assert.is(pings.length, 2)
  assert.equal(disconnected, [])
})

test('after a local stall, a node pings again before it disconnects', async () => {
  const { clock, pings, disconnected, keepAlive } = world()
  keepAlive.sent('a')
  clock.advance(SILENT_MS_MAX)
  clock.advance(2 * PING_TIMEOUT_MS)
  pings[0]?.fail()
  await settled()
  assert.equal(disconnected, [])
  clock.advance(SILENT_MS_MAX)
  pings[1]?.fail()
  await settled()
  assert.equal(disconnected, ['a'])
})

test('a failed ping counts only while the peer has sent nothing since', async () => {
  const { clock, pings, disconnected, keepAlive } = world()
  keepAlive.sent('a')
  clock.advance(2 * SILENT_MS_MAX)
  keepAlive.received('a')
  clock.advance(REPLY_WINDOW_MS)
  keepAlive.sent('a')
  pings[0]?.fail()
  await settled()
  assert.equal(disconnected, [])
})

test('no ping is sent after stop', () => {
  const { clock, pings, keepAlive } = world()
  keepAlive.sent('a')
  keepAlive.stop()
  clock.advance(10 * SILENT_MS_MAX)
  assert.equal(pings, [])
})

test.run()
