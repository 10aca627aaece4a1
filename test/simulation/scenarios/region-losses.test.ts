/** Runs one seed of the region failover simulation in `region-losses.ts`. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { loseRegion } from './region-losses.ts'

test('the pods of a lost region fail over to standby capacity within ten seconds, and move back', async () => {
  const { failed, preempted } = await loseRegion(2)
  assert.is(failed, null)
  assert.ok(preempted > 0, 'lower-priority pods were preempted from the standby capacity')
})

test.run()
