/** The part of the simulation that `npm test` runs. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { runSeed } from './run-seed.ts'

for (const seed of [1, 2, 3])
  test(`all checkers pass seed ${seed}`, async () => {
    const { failed, acknowledgedCount } = await runSeed(seed)
    assert.is(failed, null, `npm run simulate -- ${seed}: ${failed?.checker}: ${failed?.what}`)
    assert.ok(acknowledgedCount > 0, 'the cluster has acknowledged writes')
  })

test.run()
