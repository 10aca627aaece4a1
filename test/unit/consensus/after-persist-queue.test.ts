import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { AfterPersistQueue } from '../../../node/consensus/running-core.ts'
import type { Envelope } from '../../../raft/index.ts'

const envelope = (to: string, term = 1): Envelope => ({
  from: 'a',
  to,
  message: { type: 'timeoutNow', term },
})

const receivers = (envelopes: readonly Envelope[]): string => envelopes.map(({ to }) => to).join('')

test('a message is released at once when no write is in progress', () => {
  assert.is(receivers(new AfterPersistQueue().hold([envelope('x')])), 'x')
})

test('a message waits for its own write and all earlier ones', () => {
  const queue = new AfterPersistQueue()
  queue.handed(1)
  assert.is(receivers(queue.hold([envelope('p')])), '')
  queue.handed(2)
  assert.is(receivers(queue.hold([envelope('q')])), '')
  assert.is(receivers(queue.durable(1)), 'p')
  assert.is(receivers(queue.hold([envelope('r')])), '', 'r was queued after the second write')
  assert.is(receivers(queue.durable(2)), 'qr')
  assert.not(queue.isWriting)
})

test('an acknowledged write covers all writes before it', () => {
  const queue = new AfterPersistQueue()
  for (const sequence of [1, 2, 3]) {
    queue.handed(sequence)
    queue.hold([envelope(String(sequence))])
  }
  assert.is(receivers(queue.durable(3)), '123')
})

test('messages of an earlier term are dropped once a later term is being written', () => {
  const queue = new AfterPersistQueue()
  queue.handed(1, 3)
  queue.hold([envelope('p', 3)])
  queue.handed(2)
  queue.hold([envelope('q', 3)])
  assert.is(receivers(queue.durable(1)), 'p')
  queue.handed(3, 4)
  queue.hold([envelope('r', 4)])
  assert.is(receivers(queue.durable(2)), '')
  assert.is(receivers(queue.durable(3)), 'r')
})

test('writes are numbered without gaps', () => {
  const queue = new AfterPersistQueue()
  queue.handed(1)
  assert.throws(() => queue.handed(3))
  assert.throws(() => queue.durable(2))
})

test.run()
