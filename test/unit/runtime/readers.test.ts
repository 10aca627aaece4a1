import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Session } from '../../../node/runtime/session.ts'
import { createReaders } from '../../../node/runtime/sessions/readers.ts'
import { scriptedSession } from '../../../node/runtime/sessions/scripted-session.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const { signal } = new AbortController()

const output = async (): Promise<Session> =>
  scriptedSession(async function* () {
    yield { type: 'exit', code: 0 }
  }, signal)

/** Whether it resolves without any time passing. */
const isSettled = async (settled: Promise<void>): Promise<boolean> => {
  let is = false
  void settled.then(() => {
    is = true
  })
  await new Promise(setImmediate)
  return is
}

test('removal of a container waits until its output is read or the client disconnects', async () => {
  const readers = createReaders(virtualClock())
  assert.ok(await isSettled(readers.settled('db')), 'there is no reader')
  const [first, second] = [await readers.add('db', output), await readers.add('db', output)]
  const settled = readers.settled('db')
  for await (const _ of first.frames);
  assert.not(await isSettled(settled), 'the second one still reads')
  second.close()
  assert.ok(await isSettled(settled))
})

test('neither a session that fails to open nor a stalled client blocks removal forever', async () => {
  const clock = virtualClock()
  const readers = createReaders(clock)
  await readers.add('db', () => Promise.reject(new Error('no such container'))).catch(() => undefined)
  assert.ok(await isSettled(readers.settled('db')))
  await readers.add('db', output)
  const settled = readers.settled('db')
  assert.not(await isSettled(settled))
  clock.advance(60_000)
  assert.ok(await isSettled(settled))
})

test.run()
