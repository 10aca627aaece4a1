import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  REGION_LOSS_MS_DEFAULT,
  regionLossMsOf,
  ZONE_LOSS_MS_DEFAULT,
  zoneLossMsOf,
} from '../../../../scheduler/index.ts'
import { World } from '../fixtures.ts'

test('the delay before the pods of a lost zone are rescheduled is configurable', () => {
  const world = new World().init('ash')
  assert.is(zoneLossMsOf(world.state.cluster), ZONE_LOSS_MS_DEFAULT)
  world.ok({ type: 'cluster/SetZoneLoss', waitMs: 90_000 })
  assert.is(zoneLossMsOf(world.state.cluster), 90_000)
  assert.match(world.events.at(-1)?.text ?? '', /are rescheduled after 90 s/)
  world.ok({ type: 'cluster/SetZoneLoss', waitMs: null })
  assert.is(zoneLossMsOf(world.state.cluster), null)
  assert.match(world.events.at(-1)?.text ?? '', /are not rescheduled/)
  const eventCount = world.events.length
  world.ok({ type: 'cluster/SetZoneLoss', waitMs: null })
  assert.is(world.events.length, eventCount, 'nothing has changed')
})

test('a lost region has a separate delay', () => {
  const world = new World().init('ash')
  assert.is(regionLossMsOf(world.state.cluster), REGION_LOSS_MS_DEFAULT)
  world.ok({ type: 'cluster/SetRegionLoss', waitMs: null })
  assert.is(regionLossMsOf(world.state.cluster), null)
  assert.is(zoneLossMsOf(world.state.cluster), ZONE_LOSS_MS_DEFAULT)
})

test('invalid delays are rejected', () => {
  const world = new World().init('ash')
  for (const waitMs of [-1, 1.5, Number.NaN, 25 * 3_600_000])
    for (const type of ['cluster/SetZoneLoss', 'cluster/SetRegionLoss'] as const)
      world.refused({ type, waitMs }, 'E_INVALID')
})

test.run()
