import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { canonicalQuantity } from '../../../../node/dialects/kubernetes/validation/decode.ts'

test('a canonical quantity uses the largest unit that needs no fraction', () => {
  for (const [sent, expected] of [
    [0.5, '500m'],
    ['1.5', '1500m'],
    ['1000', '1k'],
    ['1024Mi', '1Gi'],
    ['1.5Gi', '1536Mi'],
    ['0.5Ki', '512'],
    ['12E6', '12e6'],
    ['-2', '-2'],
    ['0m', '0'],
    ['0.1n', '1n'],
  ] as const)
    assert.is(canonicalQuantity(sent), expected, String(sent))
})

test('invalid quantities are rejected', () => {
  for (const text of ['', 'x', '1 Gi', '1gi', '.', '1e', null, {}]) assert.is(canonicalQuantity(text), null)
})

test.run()
