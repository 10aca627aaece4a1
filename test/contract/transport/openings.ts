/** The transport contract for pipes, which are bidirectional streams. */
import * as assert from 'uvu/assert'
import { Failure } from '../../../node/diagnostics/errors.ts'
import type { Pipe } from '../../../node/transport/transport.ts'
import { CALL, mesh, type Story, until } from './world.ts'

type End = { readonly received: string[]; isClosed: boolean; drainCount: number }

const use = (pipe: Pipe, onText: (text: string) => void = () => {}): End => {
  const end: End = { received: [], isClosed: false, drainCount: 0 }
  pipe.attach({
    onFrame(payload) {
      const text = Buffer.from(payload).toString()
      end.received.push(text)
      onText(text)
    },
    onDrain: () => void end.drainCount++,
    onClose() {
      end.isClosed = true
    },
  })
  return end
}

const bytes = (text: string): Uint8Array => Buffer.from(text)

const codeOf = (opening: Promise<Pipe>): Promise<string> =>
  opening.then(
    () => 'opened',
    (thrown: Failure) => thrown.code,
  )

/** Adds the tests for pipes. */
export const openings = (story: Story): void => {
  story('an open pipe carries frames in both directions at the same time', async ({ open }) => {
    const [ash, oak] = [await open('ash'), await open('oak')]
    oak.onOpen(async ({ from, request }) => pipe => {
      pipe.send(bytes(`${from === ash.self} ${request}`))
      use(pipe, text => pipe.send(bytes(`re ${text}`)))
    })
    await mesh(ash, oak)
    const pipe = await ash.open(oak.self, 'hello', CALL)
    const end = use(pipe)
    for (const text of ['one', 'two']) pipe.send(bytes(text))
    await until('the replies', () => end.received.length === 3)
    assert.equal(end.received, ['true hello', 're one', 're two'])
    assert.not.ok(end.isClosed, 'the pipe stays open')
  })

  story('a rejected open fails with the acceptor’s code and message', async ({ open }) => {
    const [ash, oak] = [await open('ash'), await open('oak')]
    oak.onOpen(async () => {
      throw new Failure('E_NOT_FOUND', { message: 'no such pod', try: 'tutti ps' })
    })
    oak.onOpen(async () => pipe => pipe.end(), 'files')
    await mesh(ash, oak)
    assert.is(
      await codeOf(ash.open(oak.self, { service: 'files' }, CALL)),
      'opened',
      'a service has its own acceptor',
    )
    const failure = await ash.open(oak.self, null, CALL).then(
      () => null,
      (thrown: Failure) => thrown,
    )
    assert.equal([failure?.code, failure?.message, failure?.hint], ['E_NOT_FOUND', 'no such pod', 'tutti ps'])
  })

  story('an open fails at its deadline, when aborted, and without an acceptor', async ({ open }) => {
    const [ash, oak] = [await open('ash'), await open('oak')]
    await mesh(ash, oak)
    assert.is(await codeOf(ash.open(oak.self, null, CALL)), 'E_UNREACHABLE')
    const aborted: string[] = []
    oak.onOpen(
      ({ request, signal }) =>
        new Promise(() => signal.addEventListener('abort', () => aborted.push(String(request)))),
    )
    // The request must reach the acceptor before the deadline.
    assert.is(await codeOf(ash.open(oak.self, 'late', CALL)), 'E_TIMEOUT')
    const controller = new AbortController()
    const opening = codeOf(ash.open(oak.self, 'cancelled', { ...CALL, signal: controller.signal }))
    controller.abort()
    assert.is(await opening, 'E_UNREACHABLE')
    await until('the acceptor to be aborted at the deadline', () => aborted.includes('late'))
  })

  story('closing one end of a pipe closes the other, and so does a dead node', async ({ open }) => {
    const [ash, oak] = [await open('ash'), await open('oak')]
    const ends: End[] = []
    const pipes: Pipe[] = []
    oak.onOpen(async () => pipe => {
      ends.push(use(pipe))
      pipes.push(pipe)
    })
    await mesh(ash, oak)
    const [first, second, third] = await Promise.all([1, 2, 3].map(n => ash.open(oak.self, n, CALL)))
    const own = [first, second, third].map(pipe => use(pipe as Pipe))
    await until('all pipes to be accepted', () => ends.length === 3)
    first?.abort()
    await until('the acceptor’s end to close', () => ends.filter(({ isClosed }) => isClosed).length === 1)
    pipes[ends.findIndex(({ isClosed }) => !isClosed)]?.abort()
    await until('the opener’s end to close', () => own.filter(({ isClosed }) => isClosed).length === 2)
    await oak.stop()
    await until('the last pipe to close with its node', () => own.every(({ isClosed }) => isClosed))
  })

  story('a paused reader applies backpressure to the sender, and receives every frame', async ({ open }) => {
    const [ash, oak] = [await open('ash'), await open('oak')]
    const chunk = 'x'.repeat(64 * 1024)
    const count = 200
    let sent = 0
    oak.onOpen(async () => pipe => {
      const sendOn = () => {
        while (sent < count) {
          sent += 1
          if (!pipe.send(bytes(chunk))) return
        }
      }
      pipe.attach({ onFrame() {}, onDrain: sendOn, onClose() {} })
      sendOn()
    })
    await mesh(ash, oak)
    const pipe = await ash.open(oak.self, null, CALL)
    // No frames flow until the reader attaches.
    await new Promise(resolve => setTimeout(resolve, 300))
    assert.ok(sent < count / 2, `${sent} of ${count} chunks were sent to a reader that reads none`)
    // Attaching resumes the pipe, and this reader pauses it again at the first frame that was buffered.
    let isSlow = true
    const end = use(pipe, () => isSlow && pipe.pause())
    await until('the first chunk', () => end.received.length > 0)
    await new Promise(resolve => setTimeout(resolve, 300))
    assert.ok(sent < count / 2, `${sent} of ${count} chunks were sent to a reader that has paused again`)
    isSlow = false
    pipe.resume()
    await until('all chunks', () => end.received.length === count)
    assert.ok(
      end.received.every(text => text === chunk),
      'every chunk is intact',
    )
  })
}
