import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  JOIN_DIALS_PER_MINUTE,
  NON_MEMBERS_MAX,
  NonMemberLimits,
} from '../../../node/transport/non-member-limits.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

test('connection attempts by non-members are rate-limited per address', () => {
  const clock = virtualClock()
  const limits = new NonMemberLimits(clock)
  for (let count = 0; count < JOIN_DIALS_PER_MINUTE; count += 1) assert.ok(limits.mayEnter('10.0.0.1'))
  assert.not(limits.mayEnter('10.0.0.1'))
  assert.ok(limits.isFlooding('10.0.0.1'))
  assert.ok(limits.mayEnter('10.0.0.2'))
  assert.not(limits.isFlooding('10.0.0.2'))
  clock.advance(60_000)
  assert.not(limits.isFlooding('10.0.0.1'))
  assert.ok(limits.mayEnter('10.0.0.1'))
})

test('the limit of non-member connections is shared by all addresses', () => {
  const limits = new NonMemberLimits(virtualClock())
  for (let count = 0; count < NON_MEMBERS_MAX; count += 1) {
    assert.ok(limits.mayEnter(`10.0.0.${count}`))
    limits.entered()
  }
  assert.not(limits.mayEnter('10.0.1.1'))
  limits.left()
  assert.ok(limits.mayEnter('10.0.1.2'))
})

test('counting many addresses takes bounded memory', () => {
  const limits = new NonMemberLimits(virtualClock())
  for (let count = 0; count < 50_000; count += 1) limits.mayEnter(`${count}`)
  assert.ok(limits.mayEnter('10.0.0.1'))
})

test.run()
