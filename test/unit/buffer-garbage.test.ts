import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { collectStreamBuffers } from '../../node/measures/buffer-garbage.ts'

test('bulk data triggers one minor collection for each mebibyte, and small messages trigger none', () => {
  const { gc } = globalThis
  const calls: unknown[] = []
  Object.assign(globalThis, { gc: ({ type }: { readonly type: string }) => calls.push(type) })
  try {
    for (let count = 0; count < 10_000; count++) collectStreamBuffers(1_000)
    assert.equal(calls, [])
    for (let count = 0; count < 32; count++) collectStreamBuffers(64 * 1024)
    assert.equal(calls, ['minor', 'minor'])
  } finally {
    Object.assign(globalThis, { gc })
  }
})

test.run()
