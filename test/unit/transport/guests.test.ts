import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  JOIN_DIALS_PER_MINUTE,
  NON_MEMBERS_MAX,
  NonMemberLimits,
} from '../../../node/transport/non-member-limits.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

test('each address has its own limit of attempts a minute', () => {
  const clock = virtualClock()
  const book = new NonMemberLimits(clock)
  for (let count = 0; count < JOIN_DIALS_PER_MINUTE; count += 1) assert.ok(book.mayEnter('10.0.0.1'))
  assert.not(book.mayEnter('10.0.0.1'))
  assert.ok(book.isFlooding('10.0.0.1'))
  assert.ok(book.mayEnter('10.0.0.2'))
  assert.not(book.isFlooding('10.0.0.2'))
  clock.advance(60_000)
  assert.not(book.isFlooding('10.0.0.1'))
  assert.ok(book.mayEnter('10.0.0.1'))
})

test('the limit of connections counts all addresses together', () => {
  const book = new NonMemberLimits(virtualClock())
  for (let count = 0; count < NON_MEMBERS_MAX; count += 1) {
    assert.ok(book.mayEnter(`10.0.0.${count}`))
    book.entered()
  }
  assert.not(book.mayEnter('10.0.1.1'))
  book.left()
  assert.ok(book.mayEnter('10.0.1.2'))
})

test('counting many addresses takes bounded memory', () => {
  const book = new NonMemberLimits(virtualClock())
  for (let count = 0; count < 50_000; count += 1) book.mayEnter(`${count}`)
  assert.ok(book.mayEnter('10.0.0.1'))
})

test.run()
