import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { without } from '../../../../scheduler/primitives/without.ts'

type Row = { readonly a?: number; readonly b?: number | undefined; readonly c?: number; readonly d?: number }

test('removing fields keeps the order of the others, and does not change the input', () => {
  const row: Row = Object.freeze({ d: 4, a: 1, b: undefined, c: 3 })
  assert.equal(Object.keys(without(row, ['a', 'b'])), ['d', 'c'])
})

test('a value without the fields is not copied', () => {
  const row: Row = { a: 1 }
  assert.is(without(row, ['b', 'c']), row)
})

test.run()
