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

test('a container is removed after its output is read, or when the client goes away', async () => {
  const readers = createReaders(virtualClock())
  assert.ok(await isSettled(readers.settled('db')), 'nobody reads')
  const [first, second] = [await readers.add('db', output), await readers.add('db', output)]
  const settled = readers.settled('db')
  for await (const _ of first.frames);
  assert.not(await isSettled(settled), 'the second one still reads')
  second.close()
  assert.ok(await isSettled(settled))
})

test('a session that does not open, and a client that never reads, hold no container for ever', async () => {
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
