import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { watchClocks } from '../../../node/peers/clock-watch.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

/** The peers in `aheadMs` respond at once. Requests to all other peers fail. */
const watched = (aheadMs: Readonly<Record<string, number>>, connected: readonly string[]) => {
  const clock = virtualClock(1_000_000)
  const polled: string[] = []
  const watch = watchClocks({
    peers: {
      wallMs: async ({ id }) => {
        polled.push(id)
        const ahead = aheadMs[id]
        if (ahead === undefined) throw new Error('it does not answer')
        return clock.wallMs() + ahead
      },
    },
    connected: () => new Set(connected),
    clock,
    random: () => 0.5,
  })
  const pass = async (ms: number): Promise<void> => {
    clock.advance(ms)
    await new Promise(resolve => setImmediate(resolve))
  }
  return { watch, polled, pass }
}

test('connected peers are polled periodically, and the skew is the median', async () => {
  const { watch, polled, pass } = watched({ b: -2_000, c: -2_000, d: 0 }, ['b', 'c', 'd'])
  assert.is(watch.skewMs(), null)
  await pass(2_000)
  assert.equal(polled.sort(), ['b', 'c', 'd'])
  assert.is(watch.skewMs(), 2_000)
  await pass(60_000)
  assert.is(polled.length, 6)
})

test('in a large cluster at most five peers are polled per round', async () => {
  const names = Array.from({ length: 40 }, (_, at) => `n${at}`)
  const { polled, pass } = watched(Object.fromEntries(names.map(name => [name, 0])), names)
  await pass(2_000)
  assert.is(polled.length, 5)
})

test('an unresponsive peer is ignored, and no peer is polled after stop', async () => {
  const { watch, polled, pass } = watched({ b: 500 }, ['b', 'mute'])
  await pass(2_000)
  assert.is(watch.skewMs(), -500)
  watch.stop()
  await pass(300_000)
  assert.is(polled.length, 2)
  assert.is(watch.skewMs(), null, 'old samples expire')
})

test.run()
