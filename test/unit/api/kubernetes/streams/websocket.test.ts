/** The frames of RFC 6455, and the streams that Kubernetes' clients put into them. */
import { duplexPair } from 'node:stream'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { handshake } from '../../../../../node/api/http/websocket/handshake.ts'
import { webSocketOn } from '../../../../../node/api/http/websocket/socket.ts'
import {
  type CHANNEL_PROTOCOLS,
  channelClient,
} from '../../../../../node/dialects/kubernetes/streams/websocket/client.ts'
import type { Frame } from '../../../../../node/runtime/session.ts'
import { until } from '../../../../harness/run-command.ts'

const WITHIN_MS = 10_000
const MASK = [0x37, 0xfa, 0x21, 0x3d]
const BINARY = 0x82
const TEXT = 0x81

/** As clients send it: masked. `head`: whether it is final, and its type. */
const frame = (head: number, content: string | Uint8Array): Uint8Array => {
  const bytes = Buffer.from(content)
  const { length } = bytes
  const size = length < 126 ? [length] : length < 65_536 ? [126, length >> 8, length & 255] : null
  const long = Buffer.alloc(9, 127)
  if (size === null) long.writeBigUInt64BE(BigInt(length), 1)
  const lengthBytes = size ?? [...long]
  lengthBytes[0]! |= 0x80
  return Buffer.concat([
    Uint8Array.of(head, ...lengthBytes, ...MASK),
    bytes.map((byte, at) => byte ^ MASK[at % 4]!),
  ])
}

const connect = () => {
  const [here, there] = duplexPair()
  const received: Buffer[] = []
  here.on('data', (chunk: Buffer) => received.push(chunk))
  return {
    here,
    socket: webSocketOn(there),
    /** What the server has sent, once it is as long. */
    received: (length: number) =>
      until(`${length} bytes`, WITHIN_MS, () => {
        const bytes = Buffer.concat(received)
        return bytes.length >= length ? bytes : null
      }),
  }
}

const ALL = { stdin: true, stdout: true, stderr: true, tty: false }

const inputOf = async (
  protocol: (typeof CHANNEL_PROTOCOLS)[number],
  messages: readonly Uint8Array[],
  wanted = ALL,
): Promise<readonly Frame[]> => {
  const { here, socket } = connect()
  const client = channelClient(socket, protocol, wanted)
  for (const message of messages) here.write(message)
  here.end()
  const frames: Frame[] = []
  for await (const each of client.input) frames.push(each)
  return frames
}

const textOf = (frames: readonly Frame[]): string =>
  Buffer.concat(frames.flatMap(each => (each.type === 'data' ? [each.bytes] : []))).toString()

test('messages of any length arrive whole, in one frame or several', async () => {
  for (const length of [0, 1, 125, 126, 65_535, 65_536, 200_000]) {
    const text = 'x'.repeat(length)
    const whole = await inputOf('v5.channel.k8s.io', [frame(BINARY, `\0${text}`)])
    assert.is(textOf(whole).length, length)
  }
  // A ping may come between the frames of one message.
  const parts = [
    frame(0x02, '\0one '),
    frame(0x89, 'are you there'),
    frame(0x00, 'two '),
    frame(0x80, 'three'),
  ]
  assert.is(textOf(await inputOf('v5.channel.k8s.io', parts)), 'one two three')
})

test('pings are answered, and a close ends the input', async () => {
  const { here, socket, received } = connect()
  here.write(frame(0x89, 'mark'))
  here.write(frame(0x88, Uint8Array.of(0x03, 0xe8)))
  for await (const _ of socket.parts) assert.unreachable('there is no message')
  assert.equal([...(await received(10))], [0x8a, 4, ...Buffer.from('mark'), 0x88, 2, 0x03, 0xe8])
})

test('frames without a mask and of unknown types end the input', async () => {
  for (const wrong of [Uint8Array.of(0x82, 1, 0), frame(0x83, '\0x'), frame(0x80, '\0x'), frame(0xc2, '\0x')])
    assert.equal(await inputOf('v5.channel.k8s.io', [wrong, frame(BINARY, '\0later')]), [])
})

test('version 5 can end the input, and older ones cannot', async () => {
  const messages = [frame(BINARY, '\0hi'), frame(BINARY, Uint8Array.of(255, 0))]
  const hi = { type: 'data', stream: 'stdin', bytes: Buffer.from('hi') } as const
  assert.equal(await inputOf('v5.channel.k8s.io', messages), [hi, { type: 'end', stream: 'stdin' }])
  assert.equal(await inputOf('v4.channel.k8s.io', messages), [hi])
})

test('sizes of the terminal are read, and what is none is left out', async () => {
  const messages = ['{"Width":100,"Height":40}', '{"Width":-1,"Height":40}', 'null', '{'].map(text =>
    frame(BINARY, `\u0004${text}`),
  )
  assert.equal(await inputOf('v5.channel.k8s.io', messages), [{ type: 'resize', columns: 100, rows: 40 }])
})

test('input that the client has not asked for is left out', async () => {
  assert.equal(await inputOf('v5.channel.k8s.io', [frame(BINARY, '\0hi')], { ...ALL, stdin: false }), [])
})

test('in base64, streams are digits, and a message may be cut anywhere', async () => {
  const text = Buffer.from('some longer input').toString('base64')
  const cut = [frame(0x01, `0${text.slice(0, 6)}`), frame(0x80, text.slice(6))]
  assert.is(textOf(await inputOf('v4.base64.channel.k8s.io', cut)), 'some longer input')
  const { socket, received } = connect()
  const client = channelClient(socket, 'base64.channel.k8s.io', ALL)
  await client.send('stderr', Buffer.from('oops'))
  await client.finish({ type: 'exit', code: 0 })
  const sent = [
    Uint8Array.of(TEXT, 1),
    '1',
    Uint8Array.of(TEXT, 9),
    '2b29wcw==',
    Uint8Array.of(0x88, 2, 0x03, 0xe8),
  ]
  const expected = Buffer.concat(sent.map(each => Buffer.from(each as string)))
  assert.equal(await received(expected.length), expected)
})

test('the client’s first known protocol is chosen', () => {
  const headers = {
    'sec-websocket-key': 'dGhlIHNhbXBsZSBub25jZQ==',
    'sec-websocket-version': '13',
    'sec-websocket-protocol': 'other, v4.channel.k8s.io, v5.channel.k8s.io',
  }
  const known = ['v5.channel.k8s.io', 'v4.channel.k8s.io', '']
  // The key and its answer are the example of the standard.
  assert.equal(handshake({ headers }, known), {
    protocol: 'v4.channel.k8s.io',
    headers: {
      'sec-websocket-accept': 's3pPLMBiTxaQ9kYGzzhZRbK+xOo=',
      'sec-websocket-protocol': 'v4.channel.k8s.io',
    },
  })
  const bare = { ...headers, 'sec-websocket-protocol': '' }
  assert.is(handshake({ headers: bare }, known).protocol, '')
  assert.throws(
    () => handshake({ headers: { ...headers, 'sec-websocket-protocol': 'v9' } }, known),
    /not supported/,
  )
  assert.throws(() => handshake({ headers: {} }, known), /Sec-WebSocket-Key/)
})

test.run()
