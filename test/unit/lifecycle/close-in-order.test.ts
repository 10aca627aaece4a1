import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { CLOSE_WITHIN_MS, closeAll } from '../../../node/lifecycle/close-in-order.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

test('resources are closed in reverse order, and a failed close does not block the rest', async () => {
  const closed: string[] = []
  const opened = [
    () => closed.push('first'),
    () => Promise.reject(new Error('broken')),
    async () => closed.push('last'),
  ]
  await closeAll(opened, { clock: virtualClock(), log: silentLog })
  assert.equal(closed, ['last', 'first'])
  assert.is(opened.length, 0)
})

test('a close that hangs is abandoned after a timeout', async () => {
  const clock = virtualClock()
  let isFirstClosed = false
  const opened = [
    () => {
      isFirstClosed = true
    },
    () => new Promise(() => {}),
  ]
  const closing = closeAll(opened, { clock, log: silentLog })
  await new Promise(resolve => setImmediate(resolve))
  assert.not.ok(isFirstClosed)
  clock.advance(CLOSE_WITHIN_MS)
  await closing
  assert.ok(isFirstClosed)
})

test.run()
