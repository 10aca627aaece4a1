import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { UNHEALTHY_BELOW } from '../../../../node/control/health/auto-drain.ts'
import { type HealthFacts, nodeHealthOf } from '../../../../node/control/health/health.ts'

const HEALTHY: HealthFacts = { losses: 0, diskMs: 2, skewMs: 0, startFailures: [] }
const score = (facts: Partial<HealthFacts>): number => nodeHealthOf({ ...HEALTHY, ...facts }).score

test('a machine without known problems has a score of 100', () => {
  assert.equal(nodeHealthOf(HEALTHY), { score: 100, ailments: [] })
  assert.is(score({ diskMs: null, skewMs: null }), 100)
  assert.is(score({ losses: 1 }), 100, 'one loss may be a restart')
})

test('a growing problem never raises the score', () => {
  const rows: readonly (readonly Partial<HealthFacts>[])[] = [
    [0, 1, 2, 3, 5, 50].map(losses => ({ losses })),
    [1, 32, 64, 256, 1_024, 65_536].map(diskMs => ({ diskMs })),
    [0, 512, 1_024, 65_536].map(skewMs => ({ skewMs: -skewMs })),
    [0, 1, 2, 3, 9].map(count => ({ startFailures: Array.from({ length: count }, (_, at) => `w${at}`) })),
  ]
  for (const row of rows) {
    const scores = row.map(score)
    assert.equal(
      scores,
      scores.toSorted((left, right) => right - left),
    )
    assert.ok(
      (scores.at(-1) ?? 100) < UNHEALTHY_BELOW,
      'each kind of problem at its worst makes the node unhealthy',
    )
    assert.ok((scores.at(-1) ?? 0) > 0, 'one kind of problem alone never lowers the score to 0')
  }
})

test('a node with one small problem is healthy, one with several is not', () => {
  const slight: readonly Partial<HealthFacts>[] = [{ losses: 3 }, { diskMs: 128 }, { skewMs: 2_048 }]
  for (const facts of slight) assert.ok(score(facts) >= UNHEALTHY_BELOW, JSON.stringify(facts))
  assert.ok(score(Object.assign({}, ...slight)) < UNHEALTHY_BELOW, 'three small problems add up')
})

test('problems are listed, the worst first', () => {
  const { ailments } = nodeHealthOf({
    losses: 2,
    diskMs: 1_024,
    skewMs: -2_048,
    startFailures: ['web', 'db', 'feed', 'cache', 'cron'],
  })
  assert.equal(ailments, [
    'its disk takes 1024 ms for a write',
    'pods of web, db, feed and 2 more fail to start here but run elsewhere',
    'its clock is about 2 s behind',
    'it was lost 2 times recently',
  ])
})

test.run()
