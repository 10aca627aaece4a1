import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { member } from './cluster.ts'
import { Table } from './table.ts'

/** The node has declared c dead without an accusation by b. */
const alone = (): Table => {
  const table = new Table(['b', 'c'])
  table.hears('b', member('c', { state: 'suspect' }), 'other')
  table.wait(20_000)
  assert.is(table.stateOf('c'), 'dead')
  assert.not.ok(table.confirmedBy('c').includes('b'))
  table.forget()
  return table
}

test('an accuser that reports a dead member later still counts, once', () => {
  for (const state of ['suspect', 'dead'] as const) {
    const table = alone()
    table.hears('b', member('c', { state }))
    table.hears('b', member('c', { state }))
    assert.ok(table.confirmedBy('c').includes('b'))
    assert.is(table.fact('suspicion-confirmed').length, 1)
    assert.is(table.stateOf('c'), 'dead')
  }
})

test('an accusation that is relayed or has an old incarnation does not count', () => {
  const table = alone()
  table.hears('b', member('c', { state: 'dead' }), 'other')
  table.hears('b', member('c', { state: 'suspect', incarnation: 0 }))
  assert.not.ok(table.confirmedBy('c').includes('b'))
})

test.run()
