import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { nearest } from '../../../../node/api/manifests/nearest.ts'

test('a mistyped name matches the most similar one, and an unrelated name matches none', () => {
  assert.is(nearest('wbe', ['web', 'db']), 'web')
  assert.is(nearest('brich', ['ash', 'birch', 'cedar']), 'birch')
  assert.is(nearest('zzzzzz', ['web', 'db']), null)
  assert.is(nearest('web', []), null)
})

test('a prefix matches the full name', () => {
  assert.is(nearest('checkout', ['checkout-service']), 'checkout-service')
})

test('a name matches itself, also with one letter missing', () => {
  fc.assert(
    fc.property(fc.stringMatching(/^[a-z]{4,12}$/), fc.nat(11), (name, at) => {
      assert.is(nearest(name, [name]), name)
      const cut = at % name.length
      assert.is(nearest(name.slice(0, cut) + name.slice(cut + 1), [name]), name)
    }),
  )
})

test('a very long word is not compared', () => {
  assert.is(nearest('x'.repeat(1_000_000), ['web']), null)
})

test.run()
