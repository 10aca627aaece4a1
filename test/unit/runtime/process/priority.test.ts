import { execFileSync } from 'node:child_process'
import { getPriority } from 'node:os'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { atDefaultPriority } from '../../../../node/runtime/process/priority.ts'

const setting = (value: number, { mayRaise = true } = {}) => ({
  read: () => value,
  write(next: number) {
    if (next < value && !mayRaise) throw new Error('EACCES')
    value = next
  },
})

test('a child is forked without the raised priorities, which the daemon then regains', () => {
  const settings = [setting(-10), setting(-900), setting(5)]
  const values = () => settings.map(({ read }) => read())
  assert.equal(atDefaultPriority(values, settings), [0, 0, 5])
  assert.equal(values(), [-10, -900, 5])
  const fail = (): never => {
    throw new Error('no fork')
  }
  assert.throws(() => atDefaultPriority(fail, settings), /no fork/)
  assert.equal(values(), [-10, -900, 5])
})

test('a child starts although the daemon may not regain its priority', () => {
  const settings = [setting(-10, { mayRaise: false }), setting(-900)]
  assert.is(
    atDefaultPriority(() => 'child', settings),
    'child',
  )
  assert.equal(
    settings.map(({ read }) => read()),
    [0, -900],
  )
})

test('a child starts although a setting is read-only', () => {
  const readOnly = {
    read: () => -900,
    write() {
      throw new Error('EACCES')
    },
  }
  const nice = setting(-10)
  assert.is(atDefaultPriority(nice.read, [readOnly, nice]), 0)
})

test('a real child has no negative nice value or OOM score', () => {
  const before = getPriority()
  const script = 'nice; cat /proc/self/oom_score_adj'
  const output = atDefaultPriority(() => execFileSync('/bin/sh', ['-c', script], { encoding: 'utf8' }))
  assert.match(output, /^\d+\n\d+\n$/)
  assert.is(getPriority(), before)
})

test.run()
