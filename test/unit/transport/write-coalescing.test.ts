import type { ConnectionEncrypter, MessageStream } from '@libp2p/interface'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { coalesceWrites, WINDOW_UPDATE_BYTES_MAX } from '../../../node/transport/write-coalescing.ts'

type Fake = MessageStream & { readonly sent: string[]; isClosed: boolean }

const fake = (onSend: (bytes: Uint8Array) => void = () => undefined): Fake => {
  const sent: string[] = []
  const stream = {
    sent,
    isClosed: false,
    status: 'open',
    writableNeedsDrain: false,
    send(data: Uint8Array) {
      sent.push(Buffer.from(data).toString('latin1'))
      onSend(data)
      return true
    },
    close() {
      stream.isClosed = true
      return Promise.resolve()
    },
  }
  return stream as unknown as Fake
}

/** Opens a secured connection with no-op encryption over a raw connection. */
const open = async (parts: object = {}): Promise<{ readonly secured: Fake; readonly raw: Fake }> => {
  const raw = fake()
  const secured = Object.assign(
    fake(bytes => raw.send(bytes)),
    parts,
  )
  const encrypter = {
    protocol: '/plain',
    secureInbound: async () => ({ connection: secured }),
    secureOutbound: async () => ({ connection: secured }),
  } as unknown as ConnectionEncrypter
  await coalesceWrites(encrypter).secureOutbound(raw)
  return { secured, raw }
}

const frame = (text: string): Uint8Array => Buffer.from(text, 'latin1')

const windowUpdate = (bytes: number, flags = 0): Uint8Array => {
  const header = Buffer.from([0, 1, 0, flags, 0, 0, 0, 3, 0, 0, 0, 0])
  header.writeUInt32BE(bytes, 8)
  return header
}

const turn = (): Promise<void> => new Promise(resolve => setImmediate(resolve))

test('all frames of one event loop iteration, including its microtasks, are sent in one write', async () => {
  const { secured, raw } = await open()
  secured.send(frame('a'))
  queueMicrotask(() => queueMicrotask(() => secured.send(frame('b'))))
  assert.equal(raw.sent, [])
  await turn()
  assert.equal(raw.sent, ['ab'])
  secured.send(frame('c'))
  await turn()
  assert.equal(raw.sent, ['ab', 'c'])
})

test('a window update is held until another frame is sent, and keeps its order', async () => {
  const { secured, raw } = await open()
  secured.send(windowUpdate(100))
  await turn()
  assert.equal(raw.sent, [])
  secured.send(frame('a'))
  await turn()
  assert.equal(raw.sent, [`${Buffer.from(windowUpdate(100)).toString('latin1')}a`])
})

test('held window updates are flushed before the sender would block', async () => {
  const { secured, raw } = await open()
  for (let sum = 0; sum < WINDOW_UPDATE_BYTES_MAX; sum += WINDOW_UPDATE_BYTES_MAX / 4)
    secured.send(windowUpdate(WINDOW_UPDATE_BYTES_MAX / 4))
  await turn()
  assert.equal(raw.sent, [])
  secured.send(windowUpdate(1))
  await turn()
  assert.is(raw.sent.length, 1)
  assert.is(raw.sent[0]?.length, 5 * 12)
})

test('a window update that opens or ends a stream is sent at once', async () => {
  const { secured, raw } = await open()
  secured.send(windowUpdate(0, 1))
  await turn()
  assert.is(raw.sent.length, 1)
})

test('waiting frames are sent before the connection closes', async () => {
  const { secured, raw } = await open()
  secured.send(frame('last words'))
  await raw.close()
  assert.equal(raw.sent, ['last words'])
  assert.ok(raw.isClosed)
})

test('send returns false under backpressure, and nothing is sent after an abort', async () => {
  const { secured, raw } = await open()
  secured.writableNeedsDrain = true
  assert.is(secured.send(frame('a')), false)
  secured.status = 'aborted'
  await turn()
  assert.equal(raw.sent, [])
})

test('the length of a record is decoded only once it has arrived', async () => {
  const lengthDecoder = (bytes: Buffer): number => bytes.readUInt16BE(0)
  const decoder = { lengthDecoder }
  await open({ decoder })
  const lengths = [[], [1], [1, 2]].map(bytes => decoder.lengthDecoder(Buffer.from(bytes)))
  assert.equal(lengths, [0, 0, 258])
})

test.run()
