import { PassThrough } from 'node:stream'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createStreamGuard } from '../../../../node/runtime/engine/stream-guard.ts'

const explain = (thrown: unknown): Error => new Error(`explained: ${(thrown as Error).message}`)

const read = async (stream: AsyncIterable<Buffer>): Promise<string> => {
  let text = ''
  for await (const chunk of stream) text += chunk
  return text
}

const messageFrom = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'no failure',
    thrown => thrown.message,
  )

test('a stream fails when its engine stops responding', async () => {
  let isHanging = false
  let pings = 0
  const guard = createStreamGuard(async () => {
    pings++
    if (isHanging) throw new Error('no answer')
  }, 5)
  const stream = guard.watched(new PassThrough(), explain)
  const keepAlive = setInterval(() => {
    isHanging = pings > 1
  }, 5)
  assert.is(await messageFrom(read(stream)), 'no answer')
  clearInterval(keepAlive)
})

test('bytes, the end and errors of a stream pass through', async () => {
  const guard = createStreamGuard(async () => {})
  const whole = new PassThrough()
  whole.end('all of it')
  assert.is(await read(guard.watched(whole, explain)), 'all of it')
  const broken = new PassThrough()
  const heard = messageFrom(read(guard.watched(broken, explain)))
  broken.destroy(new Error('cut off'))
  assert.is(await heard, 'explained: cut off')
})

test('a reader that stops closes the stream of the engine', async () => {
  const guard = createStreamGuard(async () => {})
  const source = new PassThrough()
  const closed = new Promise(resolve => source.once('close', resolve))
  guard.watched(source, explain).destroy()
  await closed
})

test.run()
