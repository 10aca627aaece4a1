import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { withSignalOf } from '../../../node/api/requests/lazy-signal.ts'

test("a request's signal is created only when it is read, and a spread copy has it too", () => {
  const { signal } = new AbortController()
  let readCount = 0
  const source = {
    get signal() {
      readCount++
      return signal
    },
  }
  const call = withSignalOf(withSignalOf(source, { path: '/' }), { requestId: 'r' })
  const other = withSignalOf(new AbortController(), {})
  assert.is(readCount, 0)
  assert.is(call.signal, signal)
  assert.is({ ...call }.signal, signal)
  assert.is.not(other.signal, signal)
})

test.run()
