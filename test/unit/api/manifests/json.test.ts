import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type Json,
  type JsonMap,
  mapFields,
  mapItems,
  omitUnset,
} from '../../../../node/api/manifests/json.ts'

/** Drops 0, changes 1, and retains other values. */
const change = (value: Json): Json | undefined => (value === 0 ? undefined : value === 1 ? { a: 1 } : value)
const values = fc.nat(4)

test('mapFields and mapItems equal map and filter, and copy only after a change', () => {
  const keys = fc.constantFrom('a', 'b', 'c', '__proto__', 'constructor')
  fc.assert(
    fc.property(fc.array(fc.tuple(keys, values), { maxLength: 5 }), entries => {
      const map: JsonMap = Object.fromEntries(entries)
      const list = Object.values(map)
      const expected = Object.entries(map)
        .map(([name, value]) => [name, change(value)])
        .filter(([, value]) => value !== undefined)
      assert.equal(Object.entries(mapFields(map, change)), expected)
      assert.equal(
        mapItems(list, change),
        expected.map(([, value]) => value),
      )
      const isUnchanged = list.every(value => change(value) === value)
      assert.is(mapFields(map, change) === map, isUnchanged)
      assert.is(mapItems(list, change) === list, isUnchanged)
    }),
  )
})

test('a field named __proto__ stays a field', () => {
  const rest = omitUnset(JSON.parse('{"__proto__":{"a":1},"b":0}') as JsonMap)
  assert.is(JSON.stringify(rest), '{"__proto__":{"a":1}}')
  assert.is(Object.getPrototypeOf(rest), Object.prototype)
})

test.run()
