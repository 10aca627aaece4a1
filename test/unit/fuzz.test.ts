/**
 * Malformed input neither crashes a node nor changes its state. This is a short run of `npm run chaos -- fuzz`, which
 * tries a million inputs.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { fuzz } from '../chaos/fuzz/fuzz.ts'

test('twenty thousand malformed frames, tokens, calls and rumours change nothing', async () => {
  const { count, countOf } = await fuzz({ count: 20_000, seed: 1 })
  assert.is(count, 20_000)
  assert.is(Object.keys(countOf).length, 8, 'every kind of input was generated')
})

test.run()
