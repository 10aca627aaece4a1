import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { watchAdvance } from '../../../cli/commands/volume/move.ts'

const follow = (megabytes: readonly number[]): readonly boolean[] => {
  const isAdvancing = watchAdvance()
  return megabytes.map(each => isAdvancing({ error: 'interrupted', receivedBytes: each * 1e6 }))
}

test('a retry that receives data advances, even below the total of the failed attempt', () => {
  assert.equal(follow([900, 900, 0, 100, 200, 200]), [true, false, false, true, true, false])
})

test('retries that fail at the same early point do not advance', () => {
  assert.equal(follow([1, 0, 1, 0, 1]), [true, false, false, false, false])
})

test.run()
