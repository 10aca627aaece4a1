import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { formatConsistency, parseConsistency } from '../../../../node/api/gateway/consistency.ts'
import { createFreshness } from '../../../../node/api/gateway/freshness.ts'

test('there are three forms of consistency, and other texts are refused', () => {
  assert.is(parseConsistency('local'), 'local')
  assert.is(parseConsistency('linear'), 'linear')
  assert.equal(parseConsistency('bounded:500ms'), { ageMsMax: 500 })
  assert.equal(parseConsistency('bounded:1.5s'), { ageMsMax: 1_500 })
  assert.equal(parseConsistency('bounded:0'), { ageMsMax: 0 })
  for (const text of [
    '',
    'LOCAL',
    'bounded',
    'bounded:',
    'bounded:-1s',
    'bounded:soon',
    'bounded:1e9d',
    'stale',
  ])
    assert.is(parseConsistency(text), null, text)
})

test('a consistency is written as it is parsed', () => {
  for (const text of ['local', 'linear', 'bounded:500ms'])
    assert.is(formatConsistency(parseConsistency(text)!), text)
})

/** Barriers that are answered when the test says so, on clocks that it moves. */
const scene = () => {
  const waiting: { resolve(index: number): void; reject(thrown: Error): void }[] = []
  const at = { monotonicMs: 0, wallMs: 1_000_000 }
  const freshness = createFreshness(
    {
      barrier: () =>
        new Promise<number>((resolve, reject) => {
          waiting.push({ resolve, reject })
        }),
    },
    { monotonicMs: () => at.monotonicMs, wallMs: () => at.wallMs },
  )
  const pass = (ms: number): void => {
    at.monotonicMs += ms
    at.wallMs += ms
  }
  return { freshness, waiting, at, pass }
}

test('the age of a confirmed state counts from the request, not from the answer', async () => {
  const { freshness, waiting, pass } = scene()
  assert.is(freshness.provenAgeMs(), null)
  const renewed = freshness.renew(1_000)
  pass(300)
  assert.is(freshness.provenAgeMs(), null, 'nothing is proven before the answer')
  waiting[0]!.resolve(7)
  await renewed
  assert.is(freshness.provenAgeMs(), 300)
})

test('a late answer does not replace a newer one, and a failure confirms nothing', async () => {
  const { freshness, waiting, pass } = scene()
  const first = freshness.renew(1_000)
  pass(100)
  const second = freshness.renew(1_000)
  waiting[1]!.resolve(8)
  await second
  waiting[0]!.resolve(7)
  await first
  assert.is(freshness.provenAgeMs(), 0)
  pass(50)
  const third = freshness.renew(1_000)
  waiting[2]!.reject(new Error('no leader'))
  await third.catch(() => undefined)
  assert.is(freshness.provenAgeMs(), 50)
})

test('the time of a suspend counts, even if the monotonic clock omits it', async () => {
  const { freshness, waiting, at } = scene()
  const renewed = freshness.renew(1_000)
  waiting[0]!.resolve(7)
  await renewed
  at.wallMs += 3_600_000
  assert.is(freshness.provenAgeMs(), 3_600_000)
  at.wallMs -= 7_200_000
  at.monotonicMs += 20
  assert.is(freshness.provenAgeMs(), 20, 'a wall clock that was set back proves nothing')
})

test.run()
