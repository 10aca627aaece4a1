import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { member } from './cluster.ts'
import { Driver } from './driver.ts'

/** The node has declared c dead without an accusation by b. */
const alone = (): Driver => {
  const driver = new Driver(['b', 'c'])
  driver.receivesClaim('b', member('c', { state: 'suspect' }), 'other')
  driver.wait(20_000)
  assert.is(driver.stateOf('c'), 'dead')
  assert.not.ok(driver.confirmedBy('c').includes('b'))
  driver.clearEffects()
  return driver
}

test('an accuser that reports a dead member later still counts, once', () => {
  for (const state of ['suspect', 'dead'] as const) {
    const driver = alone()
    driver.receivesClaim('b', member('c', { state }))
    driver.receivesClaim('b', member('c', { state }))
    assert.ok(driver.confirmedBy('c').includes('b'))
    assert.is(driver.fact('suspicion-confirmed').length, 1)
    assert.is(driver.stateOf('c'), 'dead')
  }
})

test('an accusation that is relayed or has an old incarnation does not count', () => {
  const driver = alone()
  driver.receivesClaim('b', member('c', { state: 'dead' }), 'other')
  driver.receivesClaim('b', member('c', { state: 'suspect', incarnation: 0 }))
  assert.not.ok(driver.confirmedBy('c').includes('b'))
})

test.run()
