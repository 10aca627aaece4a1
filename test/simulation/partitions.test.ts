/** A short run of the fencing simulation in `partitions.ts`. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { runPartitions } from './partitions.ts'

test('two pods with a lease never run in one slot during partitions, freezes and kills', async () => {
  const { failed, moveCount } = await runPartitions(3, 8)
  assert.is(failed, null)
  assert.ok(moveCount > 0, 'at least one pod was rescheduled')
})

test.run()
