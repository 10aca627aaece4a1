import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { formatConsistency, parseConsistency } from '../../../../node/api/gateway/consistency.ts'
import { createFreshness } from '../../../../node/api/gateway/freshness.ts'

test('the consistency levels local, linear and bounded are parsed, and other strings are rejected', () => {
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

test('a consistency level round-trips through parse and format', () => {
  for (const text of ['local', 'linear', 'bounded:500ms'])
    assert.is(formatConsistency(parseConsistency(text)!), text)
})

/** Sets up read barriers that the test resolves, and clocks that it advances. */
const setUp = () => {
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

test('staleness is measured from the barrier request, not from its response', async () => {
  const { freshness, waiting, pass } = setUp()
  assert.is(freshness.provenAgeMs(), null)
  const renewed = freshness.renew(1_000)
  pass(300)
  assert.is(freshness.provenAgeMs(), null, 'the age is unknown before the response')
  waiting[0]!.resolve(7)
  await renewed
  assert.is(freshness.provenAgeMs(), 300)
})

test('a late response does not override a newer one, and a failed barrier does not reset the age', async () => {
  const { freshness, waiting, pass } = setUp()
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

test('staleness includes a system suspend, even if the monotonic clock omits it', async () => {
  const { freshness, waiting, at } = setUp()
  const renewed = freshness.renew(1_000)
  waiting[0]!.resolve(7)
  await renewed
  at.wallMs += 3_600_000
  assert.is(freshness.provenAgeMs(), 3_600_000)
  at.wallMs -= 7_200_000
  at.monotonicMs += 20
  assert.is(freshness.provenAgeMs(), 20, 'setting the wall clock back does not reduce the age')
})

test.run()
