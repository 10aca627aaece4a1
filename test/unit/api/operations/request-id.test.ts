/** Request ids, by which the log deduplicates requests. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { writeOf } from '../../../../node/api/operations/operation.ts'
import { encodeRequest, parseRequest } from '../../../../node/consensus/request.ts'

const caller = { name: 'ann', from: null } as unknown as Parameters<typeof writeOf>[0]['caller']

test('a request id of any length maps to a valid, stable and distinct id', () => {
  const { signal } = new AbortController()
  const idOf = (requestId: string) => String(writeOf({ caller, signal, requestId }).requestId)
  const long = `launch.${'name'.repeat(100)}`
  const command = { type: 'object/Remove', atMs: 1 } as unknown as Parameters<
    typeof encodeRequest
  >[0]['command']
  assert.ok(parseRequest(encodeRequest({ requestId: idOf(long), command })), 'the log accepts the id')
  assert.is(idOf(long), idOf(long))
  assert.is.not(idOf(long), idOf(`${long}2`))
  assert.is(idOf('short'), 'short')
})

test.run()
